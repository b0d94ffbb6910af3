package multimaster

import (
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A way is how a request finds its group: to the range that a transaction is submitted to, or to the one that holds the key which an
// administrator names.
type way struct {
	n   *node
	txn *Txn // nil: it is an order
	key string
}

func (w *way) to() *Range {
	if w.txn != nil {
		return w.n.home(w.txn)
	}
	return w.n.layout.Find(w.key)
}

// Group implements replicated.Route.
func (w *way) Group() string { return w.to().Group }

// Heard implements replicated.Route.
func (w *way) Heard(env nodes.Env, answer any, _ bool) (any, replicated.Next) {
	b, moved := answer.(Moved)
	if !moved {
		return answer, replicated.End
	}
	if w.n.learn(b.Places...) {
		env.Reached("multi-master: a router followed a range")
	}
	return nil, replicated.Elsewhere
}

// home returns who is to see a transaction through.
func (n *node) home(t *Txn) *Range {
	if n.bug == oneLogForAll {
		return n.layout.Status[0]
	}
	return n.layout.Home(t)
}

// route sees a client's transaction through. It says nothing of one whose outcome it does not know.
func (n *node) route(env nodes.Env, client nodes.ID, t Txn) {
	if len(t.Ops) == 0 {
		env.Send(client, TxnOK{})
		return
	}
	tell := func(env nodes.Env, r Reply) {
		switch {
		case r.Abort != "":
			env.Send(client, TxnAborted{Reason: r.Abort}.WithCause())
		case r.Results == nil:
			env.Send(client, TxnOK{make([]Result, len(t.Ops))})
		default:
			env.Send(client, TxnOK{r.Results})
		}
	}
	if n.bug == readLocal || n.bug == leaseOnWallClock {
		if m := n.machine(n.home(&t).Name); m != nil && m.careless(env, t.Ops) {
			tell(env, m.show(t.Ops))
			return
		}
	}
	n.groups.Seek(env, &way{n: n, txn: &t}, t, func(env nodes.Env, answer any) {
		if e, done := answer.(Executed); done {
			tell(env, e.Reply)
		}
	})
}

// order sees what an administrator asks of a range through.
func (n *node) order(env nodes.Env, client nodes.ID, asked any, o Order) {
	w := &way{n: n, key: o.Key}
	n.groups.Seek(env, w, o, answering(client, func(env nodes.Env, answer any) {
		_, fence := asked.(Fence)
		switch a, answered := answer.(Ordered); {
		case !answered:
			env.Send(client, NotYet{Why: "range " + w.to().Name + " did not answer in time: perhaps no majority of its group is in reach"})
		case !a.Done:
			env.Send(client, NotYet{Why: a.Why})
		case fence:
			env.Send(client, Fenced{Range: a.Range, Epoch: a.Epoch})
		default:
			env.Send(client, Done{})
		}
	}))
}

// manage sees what an administrator asks of a group through.
func (n *node) manage(env nodes.Env, client nodes.ID, group string, asked any) {
	n.groups.Ask(env, group, asked, answering(client, func(env nodes.Env, answer any) {
		switch a := answer.(type) {
		case Done, NotYet:
			env.Send(client, a)
		case replicated.Refused:
			env.Send(client, NotYet{Why: a.Why})
		default:
			env.Send(client, NotYet{Why: "no leader of " + group + " has answered"})
		}
	}))
}
