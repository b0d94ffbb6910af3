package labs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	askAgain  = 200 * time.Millisecond // after a reply that an operation is not yet done
	askWait   = 500 * time.Millisecond // for a reply
	undoUntil = 30 * time.Second       // after all faults nobody waits longer for what one changed to be as it was
	lateMost  = time.Second            // an operation may be done so long after its time: there is more calm between faults
)

// A wish is an operation that the system is being asked for.
type wish struct {
	fault nemesis.Fault
	until time.Duration
	over  func(done bool) // what follows, if the time of its fault was over first

	timedOut bool // an attempt got no reply, so it may still take effect after a later attempt has succeeded
}

// A sequel is what became of an operation after the time of its fault.
type sequel struct {
	fault  nemesis.Fault
	healed time.Duration // when that time was over
	done   time.Duration // when it was done all the same; 0: it was done in time, or never
	undone time.Duration // when all was as it had been; 0: it is not yet
}

// amend corrects the windows of operations. One that was done late lasted until it began to be undone. A change of members may
// take effect though nobody was told so, and is felt until it is known to be undone.
func (e *engine) amend() {
	for _, s := range e.sequels {
		for i := range e.h.Windows {
			w := &e.h.Windows[i]
			if w.End != s.healed || w.Kind != s.fault.Kind || w.Form != s.fault.Form || !slices.Equal(w.Nodes, names(s.fault.Nodes)) {
				continue
			}
			if s.done > 0 && !w.Took {
				w.Took, w.Why, w.End, w.Healing = true, "", s.done, 0
			}
			if undone := cmp.Or(s.undone, e.cluster.Now()); w.Kind == "membership" && undone > w.End {
				w.Undone = undone
			}
			break
		}
	}
}

// operate asks the system for an operation, as an administrator, until it is done or its time is over. One that is not
// done when its fault is over is asked for a little longer, since it may be under way, and only then undone; and that is asked
// for once more a little later, since it may have been under way still.
func (e *engine) operate(f nemesis.Fault, undo bool, done func(why string)) {
	at := slices.IndexFunc(e.lab.Operations, func(o Operation) bool { return o.Kind == f.Kind && o.Name == f.Form })
	if at < 0 {
		done("this system has no operation " + f.Form)
		return
	}
	o, aim, key := e.lab.Operations[at], nemesis.Aim{Group: f.Group, Nodes: f.Nodes}, f.Form+" "+f.Group
	if f.Kind == "membership" { // who is to be a member says nothing of the others
		key += fmt.Sprint(" ", f.Nodes)
	} else if o.Undo != nil { // operations that different requests undo, such as drains of two machines, are independent
		key += fmt.Sprint(" ", o.Undo(aim))
	}
	if !undo {
		e.ask(o, aim, f, key, false, done)
		return
	}
	s := &sequel{fault: f, healed: e.cluster.Now()}
	e.sequels = append(e.sequels, s)
	var begin func(sure bool)
	begin = func(sure bool) { // that nothing of the operation is under way any more
		var w *wish
		w = e.ask(o, aim, f, key, true, func(why string) {
			s.undone = e.cluster.Now()
			done(why)
			if w != nil && !sure {
				e.cluster.After(lateMost, func() {
					if e.wishes[key] == w {
						begin(true)
					}
				})
			}
		})
	}
	w := e.doing[key]
	if w != nil && w.fault.At == f.At && !e.healing {
		w.until, w.over = s.healed+lateMost, func(late bool) {
			if late {
				s.done = e.cluster.Now()
			}
			begin(late && !w.timedOut)
		}
		return
	}
	last := e.wishes[key]
	begin(w == nil && (last == nil || !last.timedOut))
}

// ask asks for an operation, or for its end, until the system says that it is so. It returns nil if there is nothing to ask.
func (e *engine) ask(o Operation, aim nemesis.Aim, f nemesis.Fault, key string, undo bool, done func(why string)) *wish {
	body, until := any(nil), e.cluster.Now()+f.For
	switch {
	case !undo:
		body = o.Do(aim)
	case o.Undo == nil:
		done("")
		return nil
	default:
		body, until = o.Undo(aim), e.cluster.Now()+undoUntil
	}
	w := &wish{fault: f, until: until}
	if e.wishes[key] = w; !undo {
		e.doing[key] = w
	}
	end := func(why string) {
		if e.doing[key] == w {
			delete(e.doing, key)
		}
		done(why)
		if w.over != nil && e.wishes[key] == w {
			w.over(why == "")
		}
	}
	to, turn := o.Ask(e.run.Topology, aim), 0
	var ask func()
	ask = func() {
		if undo && !e.healing { // other faults may still stand in its way
			w.until = e.cluster.Now() + undoUntil
		}
		// A later wish for the same takes the place of this one: what it undoes must not be done again.
		if e.wishes[key] != w || e.cluster.Now() >= w.until || e.closed || w.over != nil && e.healing {
			end(nemesis.Requested + ", and never done")
			return
		}
		member, _ := e.run.Topology.Member(to[turn%len(to)])
		turn++
		e.cluster.Call(nodes.Member{ID: "admin", Region: member.Region, Zone: member.Zone}, member.ID, body, askWait, func(reply any, ok bool) {
			if ok && e.lab.means(body, reply) == history.OK {
				end("")
				return
			}
			w.timedOut = w.timedOut || !ok
			if b, learns := body.(interface{ Again(reply any) any }); learns {
				body = b.Again(reply)
			}
			e.cluster.After(askAgain, ask)
		})
	}
	ask()
	return w
}

// A crowd is the clients of a run, as the nemesis may harm them.
type crowd struct{ e *engine }

// near returns the clients that stand where these members do.
func (c crowd) near(members []nodes.ID) (list []*client, who []nodes.ID) {
	for _, x := range c.e.clients {
		if slices.ContainsFunc(members, func(id nodes.ID) bool {
			m, _ := c.e.run.Topology.Member(id)
			return m.Region == x.Region && m.Zone == x.Zone
		}) {
			list, who = append(list, x), append(who, x.ID)
		}
	}
	return list, who
}

// Crash ends what clients are doing. They come back under new identities.
func (c crowd) Crash(near []nodes.ID) (who []nodes.ID, heal func()) {
	list, who := c.near(near)
	for _, x := range list {
		x.crash()
	}
	return who, c.undo(list, func(x *client) { x.crashed-- })
}

// Duplicate makes clients submit what they ask twice.
func (c crowd) Duplicate(near []nodes.ID) (who []nodes.ID, heal func()) {
	list, who := c.near(near)
	for _, x := range list {
		x.doubling++
	}
	return who, c.undo(list, func(x *client) { x.doubling-- })
}

func (c crowd) undo(list []*client, undo func(*client)) func() {
	healed := false
	return func() {
		if healed {
			return
		}
		healed = true
		for _, x := range list {
			undo(x)
		}
	}
}
