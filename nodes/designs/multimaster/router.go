package multimaster

import (
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// A way routes a request to its group. A transaction goes to its home range, and an admin request to the range that holds its
// key.
type way struct {
	n   *node
	txn *Txn // nil for an admin request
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
func (w *way) Heard(env nodes.Env, answer any, unsure bool) (any, replicated.Next) {
	if refusal, is := answer.(replicated.Refused); is && w.txn != nil {
		e := wire.Error{Code: wire.Precondition, Text: refusal.Why}
		if unsure {
			e.Code = wire.Timeout
		}
		return e, replicated.End
	}
	// An earlier attempt may have committed: its outcome is forgotten (see machine.verdict), or another leader got it.
	if refusal, is := answer.(replicated.NotNow); is && w.txn != nil && (unsure || !exceedsQuota(answer)) {
		return wire.Error{Code: wire.Timeout, Text: refusal.Why}, replicated.End
	}
	b, moved := answer.(Moved)
	if !moved {
		return answer, replicated.End
	}
	if w.n.learn(b.Places...) {
		env.Reached("multi-master: a router followed a range")
	}
	return nil, replicated.Elsewhere
}

// home returns the range or status group that runs a transaction.
func (n *node) home(t *Txn) *Range {
	if n.bug == oneLogForAll {
		return n.layout.Status[0]
	}
	return n.layout.Home(t)
}

// route forwards a client's transaction and relays the outcome. It sends no reply after a timeout.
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
	relay := func(env nodes.Env, answer any) {
		switch e := answer.(type) {
		case Executed:
			tell(env, e.Reply)
		case wire.Error:
			env.Send(client, e)
		case replicated.NotNow:
			if exceedsQuota(e) {
				env.Send(client, e)
			}
		}
	}
	if n.bug == readLocalOnTimeout && readOnly(t.Ops) {
		relay = n.withFallback(env, &t, relay)
	}
	n.groups.Seek(env, &way{n: n, txn: &t}, t, relay)
}

// fallbackAfter is how long a read waits for the leader under the bug readLocalOnTimeout.
const fallbackAfter = 400 * time.Millisecond

// withFallback wraps the callback of a read. If no reply comes in time, relay gets the result from this node's replica.
func (n *node) withFallback(env nodes.Env, read *Txn, relay func(nodes.Env, any)) func(nodes.Env, any) {
	if n.fallbacks == nil {
		n.fallbacks = map[string]func(nodes.Env){}
	}
	n.reads++
	timer := fmt.Sprint("read timeout ", n.reads)
	answered := false
	n.fallbacks[timer] = func(env nodes.Env) {
		m := n.machine(n.home(read).Name)
		if m != nil && m.stage == owned && m.holdsAll(read.Ops) && !m.blocked(read.Ops) {
			answered = true
			relay(env, Executed{Range: m.name, Reply: m.show(read.Ops)})
		}
	}
	env.After(fallbackAfter, timer)
	return func(env nodes.Env, answer any) {
		env.After(-1, timer)
		delete(n.fallbacks, timer)
		if !answered {
			relay(env, answer)
		}
	}
}

// order forwards an admin request about a range and relays the reply.
func (n *node) order(env nodes.Env, client nodes.ID, asked any, o Order) {
	w := &way{n: n, key: o.Key}
	n.groups.Seek(env, w, o, answering(client, func(env nodes.Env, answer any) {
		_, fence := asked.(Fence)
		_, refused := answer.(replicated.Refused)
		switch a, answered := answer.(Ordered); {
		case refused, exceedsQuota(answer):
			env.Send(client, answer)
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

// manage forwards an admin request about a group and relays the reply.
func (n *node) manage(env nodes.Env, client nodes.ID, group string, asked any) {
	n.groups.Ask(env, group, asked, answering(client, func(env nodes.Env, answer any) {
		switch a := answer.(type) {
		case Done, NotYet, replicated.Refused:
			env.Send(client, a)
		default:
			env.Send(client, NotYet{Why: "no leader of " + group + " has answered"})
		}
	}))
}
