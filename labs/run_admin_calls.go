package labs

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// This file runs and judges the steps of user-defined faults that call a function of the client.

// Administer is the request that calls a user-defined admin function of the client for one node. The reply is
// AdministerOK or a wire.Error.
type Administer struct {
	Function string `json:"function"`
}

// AdministerOK is the reply to Administer.
type AdministerOK struct{}

// An AdminCall is the event that is recorded when a user-defined admin function returns or times out.
type AdminCall struct {
	Function string        `json:"function"`
	Called   time.Duration `json:"called_ns"`
	Error    string        `json:"error,omitempty"`
	Definite bool          `json:"definite,omitempty"` // the call failed without any effect
}

// Notice describes the call for the report, without the name of the event's node.
func (a AdminCall) Notice() string {
	switch {
	case a.Error == "":
		return "was the target of " + a.Function + ", which succeeded"
	case a.Definite:
		return "was the target of " + a.Function + ", which failed: " + a.Error
	}
	return "was the target of " + a.Function + ", whose outcome is unknown: " + a.Error
}

// administer calls a user-defined admin function of the client, and records the result; see nemesis.Target.Call.
func (e *engine) administer(function string, id nodes.ID, timeout time.Duration, done func(nemesis.CallResult)) {
	if e.closed || e.phase != history.Safety { // the run has given up on an undo
		return
	}
	m, _ := e.run.Topology.Member(id)
	event := AdminCall{Function: function, Called: e.cluster.Now()}
	admin := nodes.Member{ID: "admin", Region: m.Region, Zone: m.Zone}
	e.cluster.Call(admin, id, Administer{function}, timeout, func(reply any, _ bool) {
		if e.closed {
			return
		}
		switch r := reply.(type) {
		case AdministerOK:
		case wire.Error:
			first, _, _ := strings.Cut(r.Text, "\n")
			event.Error, event.Definite = cmp.Or(first, "an error without text"), r.Code == wire.Abort
		default:
			event.Error = "no reply within " + timeout.String()
		}
		e.h.Events = append(e.h.Events, history.Event{At: e.cluster.Now(), Node: string(id), Event: event})
		if e.tracer != nil {
			e.tracer.Record(nodes.Action{At: e.cluster.Now(), Kind: trace.Emit, Node: id, Body: event})
		}
		done(nemesis.CallResult{Error: event.Error, Definite: event.Definite})
	})
}

// settleCalls runs the healed cluster until all admin calls have ended and have been undone, and completes their fault
// windows. Recovery is judged from then on. If a call cannot be undone, its fault is marked as failed.
func (e *engine) settleCalls(ctx context.Context, s *injector, end time.Duration) error {
	giveUp := e.cluster.Now() + max(undoTimeout, e.lab.Defaults.Calm)
	for !s.player.Settled() && e.cluster.Now() < giveUp && ctx.Err() == nil && !e.tooManyCrashes() {
		if err := e.step(min(e.cluster.Now()+adminRetryDelay, giveUp), end); err != nil {
			return err
		}
	}
	for i := range e.h.Windows {
		w := &e.h.Windows[i]
		n := slices.IndexFunc(s.calling, func(c nemesis.Window) bool {
			return w.Kind == nemesis.Custom && c.Fault.Form == w.Form && c.Start == w.Start
		})
		if n < 0 {
			continue
		}
		strike := s.calling[n].Strike
		s.calling = slices.Delete(s.calling, n, n+1)
		if felt := strike.Conclude(e.cluster.Now()); felt > w.End {
			w.Undone = felt
		}
		w.Took, w.Why, w.Failed = strike.Took, strike.Why, strike.Failed
	}
	return nil
}

// reportRemovals reports to the workload the nodes that user-defined faults have taken out permanently.
func (e *engine) reportRemovals() {
	work, observes := e.work.(lossObserver)
	for _, w := range e.h.Windows {
		for _, id := range w.Permanent {
			if observes && w.Kind == nemesis.Custom {
				work.Lost([]nodes.ID{nodes.ID(id)})
			}
		}
	}
}

// undoStuck reports whether a stuck system may be the reason why a user-defined fault failed: the only failed step is
// an undo function that was retried in vain. It returns false if the remaining change alone may explain an outage, as a
// read-only mode with a broken undo function does. The call then succeeded, the undo function never did, no other fault
// followed, and some operations still succeed.
func undoStuck(h *history.History) bool {
	var calls []AdminCall
	for _, e := range h.Events {
		if c, is := e.Event.(AdminCall); is {
			calls = append(calls, c)
		}
	}
	failed := slices.DeleteFunc(slices.Clone(h.Windows), func(w history.Window) bool { return !w.Failed })
	if len(failed) != 1 || len(calls) == 0 {
		return false
	}
	w, undo := failed[0], calls[len(calls)-1]
	if w.Undone == 0 || undo.Error == "" || undo.Called < w.End {
		return false
	}
	changed := func(c AdminCall) bool { return c.Error == "" && c.Called >= w.Start }
	worked := func(c AdminCall) bool { return c.Error == "" && c.Function == undo.Function }
	followed := func(v history.Window) bool { return v.Took && v.End > w.Start }
	served := func(op history.Op) bool { return op.Call >= h.Healed && op.Outcome == history.OK }
	return !slices.ContainsFunc(calls, changed) || slices.ContainsFunc(calls, worked) ||
		slices.ContainsFunc(h.Windows, followed) || !slices.ContainsFunc(h.Ops, served)
}

// AdminNeverWorked is the event that is recorded at the end of a run if no call of an admin function succeeded.
type AdminNeverWorked struct {
	Function string `json:"function"`
	Calls    int    `json:"calls"`
	Error    string `json:"error"` // of the last call
}

// Warning describes the event for the output and the report, without the name of the node of the last call.
func (a AdminNeverWorked) Warning() string {
	return fmt.Sprintf("was the last target of %s, which never succeeded in %d calls: %s", a.Function, a.Calls, a.Error)
}

// WarningKind returns WarningGap. The function's faults count as faults without effect; see [callsNeverWorked].
func (AdminNeverWorked) WarningKind() WarningKind { return WarningGap }

// callsNeverWorked reports whether a fault called a function that failed in several calls and succeeded in none. No other
// fault excuses that, because a broken function would otherwise go unnoticed.
func callsNeverWorked(h *history.History, w history.Window) bool {
	if w.Kind != nemesis.Custom || w.Why == "" {
		return false
	}
	called := map[string]bool{}
	for _, e := range h.Events {
		switch event := e.Event.(type) {
		case AdminCall:
			called[event.Function] = called[event.Function] || w.Start <= event.Called && event.Called <= w.End
		case AdminNeverWorked:
			if called[event.Function] {
				return true
			}
		}
	}
	return false
}

// warnOfCalls records an event for each function that failed in several calls and succeeded in none.
func (e *engine) warnOfCalls() {
	calls, last, worked := map[string]int{}, map[string]history.Event{}, map[string]bool{}
	for _, event := range e.h.Events {
		if c, is := event.Event.(AdminCall); is {
			calls[c.Function]++
			last[c.Function], worked[c.Function] = event, worked[c.Function] || c.Error == ""
		}
	}
	for _, function := range slices.Sorted(maps.Keys(calls)) {
		if event := last[function]; calls[function] > 1 && !worked[function] {
			event.At, event.Event = e.h.End, AdminNeverWorked{function, calls[function], event.Event.(AdminCall).Error}
			e.h.Events = append(e.h.Events, event)
		}
	}
}
