package multimaster

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// An arrival is a range that a group has received in part; see move.go. It is replicated state, and serves no request.
type arrival struct {
	data   *machine
	stored progress
	idle   int `inspect:"-"` // ticks at the leader since the last part
}

// abandonAfter is the time without a part after which a group drops an arrival. That is always safe, because the owner
// keeps the range until it is adopted.
const abandonAfter = time.Minute

// A waitingPart waits at the target's leader, first for its predecessor and then for its log entry.
type waitingPart struct {
	rangePart
	proposed bool
}

// receiving returns the name under which the parts that follow a progress wait.
func receiving(name string, from progress) string { return fmt.Sprintf("receive %q %#v", name, from) }

func (g *group) arrival(name string) *arrival {
	if i := slices.IndexFunc(g.arrivals, func(a *arrival) bool { return a.data.name == name }); i >= 0 {
		return g.arrivals[i]
	}
	return nil
}

func (g *group) dropArrival(name string) {
	g.arrivals = slices.DeleteFunc(g.arrivals, func(a *arrival) bool { return a.data.name == name })
}

// receipt returns the reply to a part: Adopted, or the progress of the copy that the part belongs to.
func (g *group) receipt(p *rangePart) any {
	if m := g.ranges[p.Range]; m != nil && m.epoch >= p.Epoch {
		return Adopted{Range: p.Range, Epoch: p.Epoch}
	}
	if a := g.arrival(p.Range); a != nil && a.stored.Group == p.From.Group && a.stored.End == p.From.End {
		return partsStored{a.stored}
	}
	return partsStored{progress{Group: p.From.Group, End: p.From.End}}
}

// askOffer accepts a move that has already started, or that fits in this node's quota.
func (g *group) askOffer(env nodes.Env, a replicated.Asker, o Offer) {
	g.lead.Confirm(env, a, func(env nodes.Env) any {
		if used := g.n.total((*group).Bytes); o.Bytes > g.n.quota-used && g.arrival(o.Range) == nil {
			why := fmt.Sprintf("%s: node %s holds %d bytes and range %s has %d, but quota-bytes is %d",
				replicated.QuotaExceeded, env.ID(), used, o.Range, o.Bytes, g.n.quota)
			return replicated.NotNow{Why: why}
		}
		return Ready{o.Group, o.Range, o.Epoch}
	})
}

// askReceive proposes the parts of a range in their order, whatever the order in which they arrive.
func (g *group) askReceive(env nodes.Env, a replicated.Asker, p rangePart) {
	receipt := g.receipt(&p)
	now, incomplete := receipt.(partsStored)
	obsolete := p.From != now.Progress && p.From.Parts <= now.Progress.Parts
	if !incomplete || obsolete || len(p.Data) == 0 {
		g.lead.Answer(env, a, receipt)
		return
	}
	g.lead.Wait(receiving(p.Range, p.From), a, &waitingPart{rangePart: p})
	for at := now.Progress; ; {
		waiters := g.lead.Waiters(receiving(p.Range, at))
		if len(waiters) == 0 {
			return
		}
		next := waiters[0].Request.(*waitingPart)
		if !next.proposed {
			next.proposed = true
			c := &command{Kind: receive, Epoch: next.Epoch, State: marshal(next.rangePart)}
			g.propose(env, replicated.Asker{}, p.Range, c)
		}
		at = next.To
	}
}

// receive applies a part, if it follows the last one that was stored.
func (g *group) receive(env nodes.Env, c *command) {
	var p rangePart
	unmarshal(c.State, &p)
	a := g.arrival(p.Range)
	superseded := a != nil && a.data.epoch > p.Epoch
	if !superseded && g.receipt(&p) == (partsStored{p.From}) {
		if p.From.Parts == 0 {
			g.dropArrival(p.Range)
			a = &arrival{data: newMachine(g.n.bug, g.n.layout, p.Range)}
			g.arrivals = append(g.arrivals, a)
		}
		a.data.load(p.Data, g.index)
		a.data.epoch = p.Epoch
		a.stored, a.idle = p.To, 0
		if p.To.Phase == copied {
			env.Reached("multi-master: a range was moved in parts")
			g.own(env, a.data, p.Epoch)
		}
	}
	if g.lead != nil {
		g.lead.Reply(env, receiving(p.Range, p.From), func(w *replicated.Waiter) any {
			return g.receipt(&w.Request.(*waitingPart).rangePart)
		})
	}
}

// arrivalTick proposes to drop the arrivals whose owners have stopped sending.
func (g *group) arrivalTick(env nodes.Env) {
	for _, a := range g.arrivals {
		a.idle++
		if a.idle%periods(abandonAfter, tick) == 0 {
			g.propose(env, replicated.Asker{}, a.data.name, &command{Kind: abandon})
		}
	}
}
