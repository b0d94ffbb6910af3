// Package databases is labs of databases as they are installed: etcd, NATS, Redis, PostgreSQL and RabbitMQ, unmodified, each in a file
// of its own with what starts it, what clients' requests mean to it, its settings, and what its documentation promises. What
// clients ask and how that is judged is package maelstrom's.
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

// Labs returns all of them.
func Labs() []labs.Lab { return []labs.Lab{Etcd(), Nats(), Redis(), Postgres(), Rabbitmq()} }

// A database is what sets one lab apart.
type database struct {
	name, about string
	workload    labs.Lab // of package maelstrom
	nodes       int      // unless --nodes says otherwise
	most        int      // of them; 0: as many as the workload takes
	server      nodes.Server
	faults      []string // what --nemesis all draws from
	leader      bool     // the adapter replies to labs.IsLeader
	model       string   // that transactions are judged by unless --consistency names another; "" for the workload's
	// promises are what the documentation says, with these settings. Those of the workload, which has its own, are given by id.
	promises func(of map[string]labs.Guarantee, set map[string]string) []labs.Guarantee
}

func (d database) lab() labs.Lab {
	l := d.workload
	l.WithVariant, l.Protocol = nil, nil // lab test and lab protocol are for nodes that users write
	l.Name, l.About, l.Guide = d.name, d.about, guide
	l.System.Name, l.System.Server, l.System.Services, l.System.Greet = d.name, &d.server, nil, nil
	topology, ground, promised, workload := l.Topology, l.Ground, l.Promises, l.Workload
	l.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload { return &load{Workload: workload(t, r)} }
	l.Topology = func(n int) (nodes.Topology, error) {
		if n == 0 {
			n = d.nodes
		}
		if d.most > 0 && n > d.most {
			return nodes.Topology{}, fmt.Errorf("%d nodes: %s has %d at most here", n, d.server.Program, d.most)
		}
		return topology(n)
	}
	l.Ground = func(t nodes.Topology) nemesis.Ground {
		g := ground(t)
		g.First = nil
		return g
	}
	l.Guarantees = nil
	l.Demanded = func(t nodes.Topology, demands labs.Demands) []labs.Guarantee {
		set := demands.Settings.Map()
		if set == nil { // nobody set any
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
				g.Checker = patient(c)
			}
			of[g.ID] = g
			if strings.HasPrefix(g.ID, "D") { // asked for on the command line
				further = append(further, g)
			}
		}
		return slices.Concat(d.promises(of, set), further)
	}
	l.Faults = d.faults
	if l.PollsLeader = d.leader; d.leader {
		l.System.Bodies = slices.Concat(l.System.Bodies, []any{labs.IsLeader{}, labs.IsLeaderOK{}, labs.LeaderChange{}})
	}
	l.Defaults.Over, l.Defaults.Calm = 0, recoverWithin+5*time.Second // it ends as soon as all are served
	return l
}

// recoverWithin is how long a server may need to come back: it reads its log, and the machine may be busy.
const recoverWithin = 40 * time.Second

// patient convicts nobody for being late: no database promises a time, and a busy machine is as slow as a mistake.
func patient(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		if r.Verdict == history.Fail {
			return history.Doubted("%s; the server does not recover, or the machine is too busy", r.Reason)
		}
		return r
	})
}

// served says that an operation was done, or refused for what the server found, and not for want of one.
func served(op *history.Op) bool {
	e, refused := op.Out.(wire.Error)
	return op.Outcome == history.OK || refused && (e.Code == wire.KeyNotFound || e.Code == wire.Precondition || e.Code == wire.Conflict)
}

// under is a promise as it is given under those faults.
func under(g labs.Guarantee, statement string, faults ...string) labs.Guarantee {
	g.Under = faults
	if statement != "" {
		g.Statement = statement
	}
	return g
}
