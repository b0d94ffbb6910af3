package labs

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	adminRetryDelay = 200 * time.Millisecond // delay before an unfinished admin operation is retried
	adminTimeout    = 500 * time.Millisecond // timeout of one attempt
	adminAckWait    = 3 * time.Second        // time for which a pending operation accepts a reply to one of its attempts
	undoTimeout     = 30 * time.Second       // time limit for undoing an operation, once all faults have ended
	adminGrace      = time.Second            // grace period after an operation's fault ends; gaps between faults are longer
)

// An adaptiveRequest is the request of an [Operation] whose retry depends on the previous reply.
type adaptiveRequest interface {
	// Again returns the request to send next. reply is nil after a timeout.
	Again(reply any) any
}

// An adminOp is a pending admin operation.
type adminOp struct {
	fault nemesis.Fault
	until time.Duration
	over  func(done bool) // called when the operation ends, if its fault ended first

	timedOut  bool // an attempt got no reply in time, so one attempt may still take effect after another has succeeded
	ackedLate bool // the acknowledgement came after its attempt's timeout, so the next attempt may have just been sent
}

// An adminFollowUp records what happened to an admin operation after its fault ended.
type adminFollowUp struct {
	fault  nemesis.Fault
	healed time.Duration // when the fault ended
	done   time.Duration // when the operation completed late; 0 if it completed in time, or never
	undone time.Duration // when the undo ended; 0 if it has not yet
}

// amendAdminWindows corrects the fault windows of admin operations. If an operation completed late, its window lasts
// until its undo started. A membership change or an abandoned operation may take effect without an acknowledgement,
// so it counts as active until it is known to be undone.
func (e *engine) amendAdminWindows(windows []history.Window) {
	for _, s := range e.adminFollowUps {
		for i := range windows {
			w := &windows[i]
			if w.End != s.healed || w.Kind != s.fault.Kind || w.Form != s.fault.Form || !slices.Equal(w.Nodes, names(s.fault.Nodes)) {
				continue
			}
			if w.UndoUntil > 0 { // the window belongs to a simultaneous operation on another group
				continue
			}
			if s.done > 0 && !w.Took {
				w.Took, w.Why, w.End, w.Healing = true, "", s.done, 0
			}
			undone := cmp.Or(s.undone, e.cluster.Now())
			if abandons(s.fault) && !w.Took {
				w.Undone = max(undone, w.End)
			}
			if w.Kind == "membership" && undone > w.End {
				w.Undone = undone
			} else if undone > w.End+adminGrace {
				w.UndoUntil, w.UndoGroup = undone, s.fault.Group
			}
			break
		}
	}
}

// operate requests an admin operation, or its undo, and retries until it completes or its time is up. An operation that is still
// pending when its fault ends is retried for up to adminGrace, unless it is abandoned, and only then undone. If an
// attempt may still be in flight, the undo is repeated adminGrace later, or adminAckWait later if the system is known
// to be slow.
func (e *engine) operate(f nemesis.Fault, undo bool, done func(why string)) {
	at := slices.IndexFunc(e.lab.Operations, func(o Operation) bool { return o.Kind == f.Kind && o.Name == f.Form })
	if at < 0 {
		done("this system has no operation " + f.Form)
		return
	}
	o, aim, key := e.lab.Operations[at], nemesis.Aim{Group: f.Group, Nodes: f.Nodes}, f.Form+" "+f.Group
	if f.Kind == "membership" { // membership changes of different nodes are independent
		key += fmt.Sprint(" ", f.Nodes)
	} else if o.Undo != nil { // operations that different requests undo, such as drains of two machines, are independent
		key += fmt.Sprint(" ", o.Undo(aim))
	}
	if !undo {
		e.requestAdminOp(o, aim, f, key, false, done)
		return
	}
	s := &adminFollowUp{fault: f, healed: e.cluster.Now()}
	e.adminFollowUps = append(e.adminFollowUps, s)
	last := e.lastAdminOps[key]
	var begin func(sure bool)
	begin = func(sure bool) { // sure: no attempt of the operation is still in flight
		var w *adminOp
		w = e.requestAdminOp(o, aim, f, key, true, func(why string) {
			s.undone = e.cluster.Now()
			done(why)
			if w != nil && !sure {
				delay := adminGrace
				if last.ackedLate {
					delay = adminAckWait
				}
				e.cluster.After(delay, func() {
					if e.lastAdminOps[key] == w {
						begin(true)
					}
				})
			}
		})
	}
	w := e.pendingAdminOps[key]
	if w != nil && w.fault.At == f.At && !e.healing && !abandons(f) {
		w.until, w.over = s.healed+adminGrace, func(late bool) {
			if late {
				s.done = e.cluster.Now()
			}
			begin(late && !w.timedOut)
		}
		return
	}
	begin(w == nil && (last == nil || !last.timedOut))
}

// requestAdminOp requests an operation or its undo, and retries until the system acknowledges it or its time is up. It returns nil if there
// is nothing to undo.
func (e *engine) requestAdminOp(o Operation, aim nemesis.Aim, f nemesis.Fault, key string, undo bool, done func(why string)) *adminOp {
	body, until := any(nil), e.cluster.Now()+f.For
	switch {
	case !undo:
		body = o.Do(aim)
	case o.Undo == nil:
		done("")
		return nil
	default:
		body, until = o.Undo(aim), e.cluster.Now()+undoTimeout
	}
	w := &adminOp{fault: f, until: until}
	if e.lastAdminOps[key] = w; !undo {
		e.pendingAdminOps[key] = w
	}
	ended := false
	end := func(why string) {
		ended = true
		if e.pendingAdminOps[key] == w {
			delete(e.pendingAdminOps, key)
		}
		done(why)
		if w.over != nil && e.lastAdminOps[key] == w {
			w.over(why == "")
		}
	}
	to, turn := o.Ask(e.run.Topology, aim), 0
	send := func(request any, turn int, handle func(reply any, ok bool)) {
		e.callAsAdmin(to[turn%len(to)], request, handle)
	}
	repeat := func() { // through a node far from the last one in the list, and without regard to the reply
		if f.Operator == nemesis.Repeats && e.lastAdminOps[key] == w && e.cluster.Now() < w.until && !e.healing {
			w.timedOut = true
			send(body, turn+len(to)/2, func(any, bool) {})
		}
	}
	var ask func()
	ask = func() {
		if ended {
			return
		}
		if undo && !e.healing { // other faults may still block the undo
			w.until = e.cluster.Now() + undoTimeout
		}
		// A later operation with the same key supersedes this one. A retry could redo what the later operation undoes.
		superseded := e.lastAdminOps[key] != w
		expired := e.cluster.Now() >= w.until || w.over != nil && e.healing
		if superseded || expired || e.closed {
			end(nemesis.Requested + ", and never done")
			return
		}
		sent, attempt, retried := body, turn, false
		handle := func(reply any, ok bool) {
			if ended || retried && !ok {
				return
			}
			if ok && e.lab.classify(sent, reply) == history.OK {
				w.ackedLate = retried
				end("")
				e.reportStep(spelling.AdminDone, to[attempt%len(to)])
				if f.Operator == nemesis.Repeats {
					e.cluster.After(adminRetryDelay, repeat)
				}
				return
			}
			w.timedOut = w.timedOut || !ok
			if b, learns := body.(adaptiveRequest); learns {
				body = b.Again(reply)
			}
			if !retried {
				retried = true
				e.cluster.After(adminRetryDelay, ask)
			}
		}
		e.cluster.After(adminTimeout, func() { handle(nil, false) })
		send(sent, attempt, handle)
		repeat()
		turn++
	}
	ask()
	return w
}

// callAsAdmin sends one attempt of an admin operation from the node's own zone, and records it in History.Admin.
// A reply is recorded even if it comes after the timeout.
func (e *engine) callAsAdmin(to nodes.ID, request any, done func(reply any, ok bool)) {
	member, _ := e.run.Topology.Member(to)
	admin := nodes.Member{ID: "admin", Region: member.Region, Zone: member.Zone}
	index, now := len(e.h.Admin), e.cluster.Now()
	e.h.Admin = append(e.h.Admin, history.Op{
		Index: index, Client: string(admin.ID), Node: string(to), Region: member.Region, In: request,
		Call: now, Return: now + adminAckWait, Outcome: history.Unknown, Phase: e.phase,
	})
	record := func(reply any) {
		if op := &e.h.Admin[index]; op.Outcome == history.Unknown && !e.closed {
			op.Out, op.Return, op.Outcome = reply, e.cluster.Now(), e.lab.classify(request, reply)
		}
	}
	if l, ok := e.cluster.(lateListener); ok {
		l.OnLateReply(record)
		defer l.OnLateReply(nil)
	}
	e.cluster.Call(admin, member.ID, request, adminAckWait, func(reply any, ok bool) {
		if ok {
			record(reply)
		}
		done(reply, ok)
	})
}

// clientFaults lets the nemesis inject faults into the clients of a run.
type clientFaults struct{ e *engine }

// near returns the clients that are in the same region and zone as one of the given nodes, and their ids.
func (c clientFaults) near(members []nodes.ID) (list []*client, who []nodes.ID) {
	for _, x := range c.e.clients {
		if !x.extra && slices.ContainsFunc(members, func(id nodes.ID) bool {
			m, _ := c.e.run.Topology.Member(id)
			return m.Region == x.Region && m.Zone == x.Zone
		}) {
			list, who = append(list, x), append(who, x.ID)
		}
	}
	return list, who
}

// Crash stops the clients near the given nodes until heal is called. A client that had an operation in progress comes back under
// a new identity.
func (c clientFaults) Crash(near []nodes.ID) (who []nodes.ID, heal func()) {
	list, who := c.near(near)
	for _, x := range list {
		x.crash()
	}
	return who, c.undo(list, func(x *client) { x.crashed-- })
}

// Duplicate makes the clients near the given nodes send each request twice, until heal is called.
func (c clientFaults) Duplicate(near []nodes.ID) (who []nodes.ID, heal func()) {
	list, who := c.near(near)
	for _, x := range list {
		x.duplicating++
	}
	return who, c.undo(list, func(x *client) { x.duplicating-- })
}

// Lost reports the permanent loss of nodes to the run and its workload.
func (c clientFaults) Lost(ids []nodes.ID) {
	c.e.lostNodes = true
	if w, ok := c.e.work.(lossObserver); ok {
		w.Lost(ids)
	}
}

func (c clientFaults) undo(list []*client, undo func(*client)) func() {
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
