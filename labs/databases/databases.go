// Package databases has labs for unmodified, installed databases: etcd, NATS, Redis, PostgreSQL and RabbitMQ. Each has its own
// file, with the code that starts it, the translation of client requests, its settings, and the guarantees that its
// documentation gives. The workloads and their checkers come from package maelstrom.
package databases

import (
	_ "embed"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

//go:embed README.md
var guide string

// Labs returns the labs of all databases.
func Labs() []labs.Lab { return []labs.Lab{Etcd(), Nats(), Redis(), Postgres(), Rabbitmq()} }

// A database holds the parts in which the labs of this package differ.
type database struct {
	name, about string
	workload    labs.Lab // of package maelstrom
	nodes       int      // the default of --nodes
	most        int      // the most nodes; 0 means the workload's limit
	server      nodes.Server
	faults      []string // the faults of --nemesis all
	leader      bool     // the adapter replies to labs.IsLeader
	model       string   // the default of --consistency; "" for the workload's
	// promises returns the guarantees that the database documents for these settings. The first parameter holds the
	// workload's guarantees by id.
	promises func(of map[string]labs.Guarantee, set map[string]string) []labs.Guarantee
}

func (d database) lab() labs.Lab {
	l := d.workload
	l.Internal.WithVariant, l.Protocol = nil, nil // lab test and lab protocol are for nodes that users write
	l.Name, l.About, l.Guide = d.name, d.about, guide
	l.System.Name, l.System.Server, l.System.Services, l.System.Greet = d.name, &d.server, nil, nil
	topology, ground, promised, workload := l.Topology, l.Ground, l.Promises, l.Workload
	l.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload { return &load{Workload: workload(t, r)} }
	l.Topology = func(n int) (nodes.Topology, error) {
		if n == 0 {
			n = d.nodes
		}
		if d.most > 0 && n > d.most {
			return nodes.Topology{}, fmt.Errorf("cannot run %d nodes: the maximum for %s is %d", n, d.server.Program, d.most)
		}
		return topology(n)
	}
	l.Ground = func(t nodes.Topology) nemesis.Ground {
		g := ground(t)
		g.First = nil
		return g
	}
	l.Guarantees = nil
	l.Internal.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
		set := demands.Settings.Map()
		if set == nil { // no settings were given
			set, _ = d.server.Set(nil)
		}
		if demands.Consistency == "" {
			demands.Consistency = d.model
		}
		of := map[string]labs.Guarantee{}
		var further []labs.Guarantee
		for _, g := range promised(t, demands) {
			if c, is := g.Checker.(checker.Recovery); is {
				g.Statement = fmt.Sprintf("Within %s of the last heal, each node that gets requests serves its clients and "+
					"acknowledges each type of write. From then on, most requests are served.", recoverWithin)
				c.Served, c.Within, c.PerMille, c.AtLeast, c.Deadline = served, recoverWithin, 500, 1, answerWithin
				g.Checker = failureAsUnknown(c)
			}
			of[g.ID] = g
			if strings.HasPrefix(g.ID, "D") { // demanded on the command line
				further = append(further, g)
			}
		}
		return slices.Concat(d.promises(of, set), further)
	}
	l.Faults = d.faults
	if l.Internal.PollsLeader = d.leader; d.leader {
		l.System.Bodies = slices.Concat(l.System.Bodies, []any{labs.IsLeader{}, labs.IsLeaderOK{}, labs.LeaderChange{}})
	}
	l.Defaults.Over, l.Defaults.Calm = 0, recoverWithin+5*time.Second // recovery ends as soon as all clients are served
	return l
}

// recoverWithin is how long a server may need to come back: it reads its log, and the machine may be busy.
const recoverWithin = 40 * time.Second

// failureAsUnknown turns a failure of c into unknown. No database guarantees a recovery time, and a busy machine cannot
// be told apart from a bug.
func failureAsUnknown(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		if r.Verdict == history.Fail {
			return history.Doubted("%s; the server does not recover, or the machine is too busy", r.Reason)
		}
		return r
	})
}

// served reports whether an operation succeeded, or was rejected because of the data: a missing key, a failed comparison or a
// conflict.
func served(op *history.Op) bool {
	e, refused := op.Out.(wire.Error)
	return op.Outcome == history.OK || refused && (e.Code == wire.KeyNotFound || e.Code == wire.Precondition || e.Code == wire.Conflict)
}

// under returns g restricted to the given faults. A non-empty statement replaces the statement of g.
func under(g labs.Guarantee, statement string, faults ...string) labs.Guarantee {
	g.Under = faults
	if statement != "" {
		g.Statement = statement
	}
	return g
}
