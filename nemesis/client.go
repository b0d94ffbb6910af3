package nemesis

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
)

// Client is the kind of fault that changes how some clients treat the fault's target nodes. It does not harm the nodes.
const Client = "client"

// The forms of [Client].
const (
	Sticky   = "sticky"   // the clients try no other node
	Patient  = "patient"  // they also wait for a reply until after the fault
	Pipeline = "pipeline" // they try no other node, and do not wait for replies
	Retry    = "retry"    // they miss the reply to a write, and repeat the write when the fault ends
	Conflict = "conflict" // they send conflicting requests at the same instant
)

// CutOff is the history.Op.ClientFault of the extra requests with which a course stage looks for stale reads at a node that
// was just cut off. It is not a form of [Client].
const CutOff = "cut-off"

// ClientForms lists all forms of [Client].
var ClientForms = []string{Sticky, Patient, Pipeline, Retry, Conflict}

// A behaviorChanger is a [Clients] that supports the kind [Client].
type behaviorChanger interface {
	// Behave makes some clients treat the targets as the form says.
	Behave(form string, targets []nodes.ID) (who []nodes.ID, heal func())
}

var client = Kind{
	Name:  Client,
	Code:  "W3",
	About: "some clients stay with one node, wait much longer, do not wait for replies, retry late, or send conflicting requests at once",
	Forms: ClientForms,
	Works: anywhere,
	Check: needNodes,
	Draw: func(r *rand.Rand, g Ground, form string) Fault {
		f := one(r, g)
		if len(f.Nodes) > 0 {
			f.Kind, f.Form = Client, cmp.Or(form, oneOrZero(r, g.ClientForms), Sticky)
		}
		return f
	},
	Inject: func(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		targets, why := t.aim(f)
		clients, able := t.Clients.(behaviorChanger)
		if why != "" || !able {
			return noHeal, Strike{Why: cmp.Or(why, "no client can be harmed here")}, nil
		}
		who, undo := clients.Behave(cmp.Or(f.Form, Sticky), targets)
		if len(who) == 0 {
			return noHeal, Strike{Why: "it needs two clients in the region of " + join(targets)}, nil
		}
		return func(context.Context) error { undo(); return nil }, Strike{Nodes: who, Took: true}, nil
	},
}

// clientRefused returns why the system's clients cannot have a form of [Client], or "" if they can.
func (g Ground) clientRefused(form string) string {
	switch {
	case len(g.ClientForms) == 0:
		return "the workload of this system does not support the fault"
	case !slices.Contains(g.ClientForms, cmp.Or(form, Sticky)):
		return "the workload of this system supports only these forms: " + strings.Join(g.ClientForms, ", ")
	}
	return ""
}

func (a *adversary) canContend() bool { return slices.Contains(a.g.ClientForms, Conflict) }

// contend is the round in which all clients send conflicting requests. Mild faults vary the order of their steps, and a
// node may crash as it handles them.
func (a *adversary) contend() {
	a.start(Fault{Kind: Client, Form: Conflict, Nodes: a.g.Topology.IDs()})
	if a.chance(50) {
		a.degradeAll(16 * time.Millisecond)
	}
	a.sleep(a.duration(2*time.Second, 4*time.Second))
	if a.row.crash != "" {
		a.awaitActor()
		a.restart(a.row.crash, a.group[0])
		a.sleep(a.short())
	}
	a.recover(4)
}

// WithClients returns s with [Client] faults beside its outages, one at a time. Each has the times, triggers and targets
// of its outage. A quarter of the schedules stay unchanged, because a client that waits adds no load.
func (s Schedule) WithClients(r *rand.Rand, g Ground) Schedule {
	forms := only(g.ClientForms, func(form string) bool { return form != Conflict }) // it has its own situation
	if len(s) == 0 || len(forms) == 0 || r.IntN(4) == 0 {
		return s
	}
	var all Schedule
	var free time.Duration // when the last client fault ends
	for _, f := range s {
		all = append(all, f)
		if f.At < free || !g.keepsClientsWaiting(f) {
			continue
		}
		beside := Fault{
			Kind: Client, Form: oneOf(r, forms), At: f.At, For: f.For,
			Nodes: f.Nodes, Role: f.Role, Wait: f.Wait, Step: f.Step, When: f.When, Until: f.Until,
		}
		// A node that is cut off still runs, and only a pipeline brings it enough requests to include the rare types.
		if f.cuts() && slices.Contains(g.ClientForms, Pipeline) && r.IntN(2) == 0 {
			beside.Form = Pipeline
		}
		if f.Assume != "" {
			beside.Assume = assumeSame
		}
		all = append(all, beside)
		free = f.At + f.For
	}
	return all
}

// keepsClientsWaiting reports whether f is an outage of certain nodes that may outlast a client's timeout.
func (g Ground) keepsClientsWaiting(f Fault) bool {
	outage := f.cuts() || slices.Contains([]string{kill.Name, powerLoss.Name, pause.Name}, f.asOutage().Kind)
	aimed := len(f.Nodes) > 0 || f.Role != ""
	if f.targetFromStep() {
		aimed = f.side() == Sender || f.side() == Receiver
	}
	long := f.For >= 500*time.Millisecond || len(f.Until) > 0
	return outage && aimed && long && !g.awaitsEvent(f)
}
