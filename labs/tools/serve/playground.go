package serve

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/state"
	"faultlab/labs"
	"faultlab/labs/inspect"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file drives an interactive run in the simulator. Every action becomes a fault of the run's schedule, so going back
// is a replay of that schedule.

// A playground is the part of a [hand] that only a simulation has. Only the goroutine of [hand.play] accesses it.
type playground struct {
	ctx     context.Context
	lab     labs.Lab
	options labs.Options
	cursor  *inspect.Cursor

	saved      *labs.Run     // nil unless a saved run was opened
	pristine   bool          // a saved run is shown, and the person has not acted
	knownEnd   time.Duration // when the run ends unless the person acts; 0 if that is unknown
	lateLimit  time.Duration // Helm.Limit at the last action, which may have followed the fault phase
	sentBefore int           // the number of requests by hand before the latest
	lastBug    string        // the latest known bug that was switched off
	compared   int           // the number of operations that have been compared with the saved run
	diverged   bool          // one of them differs
	tainted    bool          // the current action may change the workload even if it is rejected
	open       map[int]bool  // by index in the schedule, the faults that were injected without a duration

	viewState
	steps     []inspect.Step // the last ones that were taken one by one
	stepping  bool
	everyStep bool // heartbeats and timers count as steps too
	stepped   bool // a step has been taken since stepping was set

	violations []labs.Judged
	judgedOps  int       // the operations that had ended in the last prefix that was judged
	judgedAt   time.Time // when the next prefix may be judged
}

const (
	stepsShown  = 6
	latestOps   = 256                    // the earlier operations are taken as ended
	stepHorizon = 250 * time.Millisecond // of virtual time that one step may skip
)

// play performs an interactive run in the simulator. It returns Start.Saved itself if a console ends without a change.
func (h *hand) play(ctx context.Context, lab labs.Lab, o labs.Options) (*labs.Run, error) {
	p := &playground{ctx: ctx, lab: lab, options: o, open: map[int]bool{}, saved: h.start.Saved}
	h.playground, p.key = p, h.start.Key
	p.options.Time = cmp.Or(o.Time, handLimit)
	if o.Plan == nil {
		p.options.Plan = nemesis.Schedule{}
	}
	if err := p.begin(h.start); p.cursor == nil {
		return nil, err
	}
	for due, moved := time.Now(), true; !h.over && !p.cursor.Done(); {
		if at := p.compare(); at > 0 && h.console != nil {
			h.console.o.Say(inspect.DivergenceNote(at))
		}
		if p.judge() || moved {
			h.updateState(p.cursor.Helm)
		}
		moved = false
		if h.console != nil {
			h.console.beat(p.cursor.Helm)
		}
		if h.over && p.unchanged() {
			p.cursor.Close()
			return p.saved, nil
		}
		if h.over {
			break
		}
		select {
		case <-ctx.Done():
			h.over = true
		case order := <-h.orders:
			h.executeInPlayground(order)
			due = latest(due, time.Now())
		case <-time.After(time.Until(due)):
			// A slow machine does not catch up on lost time, and still takes orders.
			due = latest(due.Add(labs.Beat), time.Now().Add(labs.Beat/10))
			if h.speed > 0 && !h.over {
				_ = p.seek(p.cursor.Time() + labs.Beat*time.Duration(h.speed)/100) // an error ends the run
				moved = true
			}
		}
		if p.cursor.Done() {
			break
		}
		if !h.over && p.cursor.Time() >= p.end() && p.knownEnd == 0 {
			h.over = true
		}
	}
	return p.cursor.Finish()
}

// begin starts the run, and takes it to the first moment that is shown.
func (p *playground) begin(s Start) error {
	if s.Saved != nil {
		p.pristine, p.knownEnd = true, endOf(s.Saved)
		p.key = cmp.Or(p.key, keyOfFailure(p.lab, s.Saved))
		return p.restart(min(s.At, p.knownEnd))
	}
	if s.Idle {
		idle := idleLoad
		idle.For, p.open[0] = p.options.Time, true
		p.options.Plan = nemesis.Schedule{idle}
		p.options.Calm = cmp.Or(p.options.Calm, time.Minute) // the checkers get all their samples from the recovery phase
	}
	if err := p.restart(0); err != nil {
		return err
	}
	return p.seek(p.cursor.Began() + labs.Beat)
}

// endOf returns the end of a run. It is never 0, even if a node crashed at its start.
func endOf(run *labs.Run) time.Duration { return max(run.History.End, time.Nanosecond) }

// idleLoad is the fault that stops the background load.
var idleLoad = nemesis.Fault{Kind: nemesis.Manual, Form: "idle"}

// executeInPlayground runs a user's command, and answers it.
func (h *hand) executeInPlayground(o order) {
	p := h.playground
	var err error
	if o.acts {
		err = p.act(o.do)
	} else {
		err = o.do(p.cursor.Helm)
	}
	if !p.cursor.Done() {
		h.updateState(p.cursor.Helm)
	}
	o.answer <- err
}

// end returns the latest time that the page can show.
func (p *playground) end() time.Duration {
	return cmp.Or(p.knownEnd, p.cursor.Began()+max(p.cursor.Limit(), p.lateLimit))
}

// unchanged reports whether the page shows a saved run that the person has only looked at.
func (p *playground) unchanged() bool {
	return p.pristine && p.options.Bug == p.saved.Options.Bug
}

// compare returns the time from which the replay differs from the saved run when it first finds that, and otherwise 0.
func (p *playground) compare() time.Duration {
	ops := p.cursor.History().Ops
	if !p.unchanged() || p.diverged || len(ops) <= p.compared {
		return 0
	}
	from := max(0, p.compared-latestOps)
	at := inspect.Divergence(p.saved.History.Ops[from:], ops[from:])
	p.compared, p.diverged = len(ops), at > 0
	return at
}

// restart replaces the cursor with a new run of p.options. That run is paused at the given time, or at its end if it
// ends earlier.
func (p *playground) restart(at time.Duration) error {
	old := p.cursor
	err := p.fork(at)
	if old == p.cursor { // the new run did not start
		return err
	}
	if old != nil {
		old.Close()
	}
	return p.reopenIfEnded(err)
}

// reopenIfEnded returns the error of Cursor.RunTo, unless the run has ended. It then repeats the run up to its end.
func (p *playground) reopenIfEnded(err error) error {
	if !errors.Is(err, inspect.ErrEnded) {
		return err
	}
	run, _ := p.cursor.Finish()
	if p.saved != nil {
		p.knownEnd = endOf(run)
	}
	if !p.pristine {
		p.options.Plan = run.Schedule
	}
	return p.fork(run.History.End)
}

// fork makes a new run of p.options the cursor, and runs it to the given time. The old cursor stays open.
func (p *playground) fork(at time.Duration) error {
	cursor, err := inspect.Open(p.ctx, p.lab, p.options)
	if err != nil {
		return err
	}
	p.cursor, p.steps, p.violations, p.judgedOps = cursor, nil, nil, -1
	p.attachTrail()
	if err := cursor.RunTo(at); err != nil {
		return err
	}
	cursor.Watch(state.Filter{}, p.counts, func(_ bool, step func() inspect.Step) {
		p.steps, p.stepped = append(p.steps[max(0, len(p.steps)-stepsShown+1):], step()), true
	})
	return nil
}

// counts reports whether a call of a node is a step that the person has asked for.
func (p *playground) counts(a nodes.Action) bool {
	if p.stepping && !p.everyStep && p.following() {
		return p.trail.Handles(a)
	}
	return p.stepping && (p.everyStep || a.Kind != nodes.ActionTimer && !p.cursor.Describe(a).Routine)
}

// seek moves to a time. The faults after that time stay in the schedule until the person acts.
func (p *playground) seek(at time.Duration) error {
	at = min(max(at, 0), p.end())
	if at < p.cursor.Time() {
		p.keepSchedule()
		return p.restart(at)
	}
	p.steps = nil
	return p.runTo(at)
}

// runTo moves forward. A saved run stays open at its end.
func (p *playground) runTo(at time.Duration) error {
	if p.saved != nil {
		return p.reopenIfEnded(p.cursor.RunTo(at))
	}
	return p.cursor.RunTo(at)
}

// keepSchedule makes the person's actions so far the plan of the next restart.
func (p *playground) keepSchedule() {
	if !p.pristine {
		all, _ := p.cursor.Faults()
		p.options.Plan = append(nemesis.Schedule{}, all...)
	}
}

// bugs returns the names of the known bugs of the nodes.
func (p *playground) bugs() (names []string) {
	if !p.lab.Traits(p.options).UserCode() {
		for _, bug := range p.lab.System.Bugs {
			names = append(names, bug.Name)
		}
	}
	return names
}

// switchBug repeats the run so far with another known bug, or with none.
func (p *playground) switchBug(bug string) error {
	if bug != "" && !slices.Contains(p.bugs(), bug) {
		return fmt.Errorf("these nodes have no bug %q", bug)
	}
	p.keepSchedule()
	p.lastBug, p.options.Bug = cmp.Or(p.options.Bug, p.lastBug), bug
	p.knownEnd = 0
	if p.pristine {
		p.knownEnd = endOf(p.saved)
	}
	return p.restart(p.cursor.Time())
}

// step runs until a node has handled a message, or until a message is in flight or a request has ended. Heartbeats and
// timers count only if every is true.
func (p *playground) step(every bool) error {
	p.stepping, p.everyStep, p.stepped = true, every, false
	defer func() { p.stepping = false }()
	if !every && p.following() {
		return p.stepRequest()
	}
	sim, to := p.cursor.Simulator(), min(p.cursor.Time()+stepHorizon, p.end())
	sent, ended := len(p.flights()), p.endedOps()
	for !p.stepped && p.cursor.Time() < min(to, p.end()) {
		next, pending := sim.NextEvent()
		if !pending || next > to {
			next = to
		}
		carried := sim.Carried()
		if err := p.runTo(next); err != nil {
			return err
		}
		p.stepped = p.stepped || p.endedOps() != ended || sim.Carried() != carried && len(p.flights()) > sent
	}
	return nil
}

// flights returns the messages in flight, except for heartbeats.
func (p *playground) flights() []nodes.Action {
	return slices.DeleteFunc(p.cursor.Simulator().InFlight(), func(a nodes.Action) bool { return p.cursor.Describe(a).Routine })
}

// endedOps returns the number of operations that have ended. It takes all but the latest as ended.
func (p *playground) endedOps() int {
	ops := p.cursor.History().Ops
	n := len(ops)
	for _, op := range ops[max(0, n-latestOps):] {
		if op.Return == 0 {
			n--
		}
	}
	return n
}

// act runs a command that injects or heals faults. It first drops the later faults, and moves to an instant without any
// event, so that a replay has the same order of events.
func (p *playground) act(do func(*labs.Helm) error) error {
	p.keepSchedule()
	old := *p
	changed, err := p.attempt(do)
	switch forked := p.cursor != old.cursor; {
	case forked && changed:
		old.cursor.Close()
	case forked: // a rejected command must leave no trace, and must keep the future
		p.cursor.Close()
		*p = old
	case !changed && (p.tainted || p.cursor.Done() || p.cursor.Phase() != history.Safety):
		err = errors.Join(err, p.restart(p.cursor.Time()))
	}
	p.tainted = false
	return err
}

// attempt is the part of [playground.act] that may replace the cursor. changed is false if the command was rejected.
func (p *playground) attempt(do func(*labs.Helm) error) (changed bool, err error) {
	if err := p.dropFuture(); err != nil {
		return false, err
	}
	for quiet := false; !quiet; {
		at := p.cursor.Time() + time.Nanosecond
		next, pending := p.cursor.Simulator().NextEvent()
		quiet = !pending || next > at
		if err := p.cursor.RunTo(at); err != nil {
			return false, fmt.Errorf("go back to act: %w", err)
		}
	}
	p.lateLimit = p.cursor.Limit()
	before, _ := p.cursor.Faults()
	err = do(p.cursor.Helm)
	after, _ := p.cursor.Faults()
	for i := len(before); i < len(after); i++ {
		p.open[i] = after[i].At+after[i].For == p.cursor.Limit()
	}
	return err == nil || len(after) > len(before), err
}

// dropFuture forks the run without the faults that have yet to start, and without the person's later heals. It fails if
// that changes the past.
func (p *playground) dropFuture() error {
	at, past := p.cursor.Time(), p.cursor.History().Ops
	if at >= p.end() { // no instant follows the last one
		at = max(0, at-time.Microsecond)
		past = slices.DeleteFunc(slices.Clone(past), func(op history.Op) bool { return op.Call > at })
	}
	now := at - p.cursor.Began()
	all, _ := p.cursor.Faults()
	limit, changed := p.cursor.Limit(), p.knownEnd > 0 || at < p.cursor.Time()
	phase := p.options.Time
	if now < phase { // the fault phase lasts until the person ends it
		phase = max(phase, handLimit)
		limit, changed = phase, changed || p.saved != nil && phase != p.options.Time
	}
	plan := nemesis.Schedule{}
	for i, f := range all {
		if began := p.cursor.Began(); now < 0 && f.At == 0 && f.Is(nemesis.ManualIdle) { // it includes the warm-up
			f.At, f.For, f.Anytime, changed = -began, began+f.For, true, true
		}
		if f.At > now {
			changed = true
			continue
		}
		if end := f.At + f.For; p.open[i] && now < end && end < limit {
			f.For, changed = limit-f.At, true
		}
		if now < f.At+f.For && f.Until != nil { // only past cues stay, because they order the events of their instant
			f.Until, changed = nil, true
		}
		plan = append(plan, f)
	}
	if !changed {
		return nil
	}
	if len(plan) > 0 && all.Cued() && !plan.Cued() {
		plan[0].Assume = "same" // see nemesis.Player.Played
	}
	if now < p.options.Time { // otherwise the generated faults are complete, and need not all have taken effect
		p.options.Nemesis = nil
	}
	p.options = p.cursor.KeepLoad(p.options)
	p.options.Time, p.options.Plan, p.options.Vary = phase, plan, nil
	p.pristine, p.knownEnd = false, 0
	if err := p.fork(at); err != nil {
		return err
	}
	if ops := p.cursor.History().Ops; len(ops) != len(past) || inspect.Divergence(past, ops) > 0 {
		return errors.New("the past of this run depends on its next fault; step to that fault, and act there")
	}
	return nil
}

// judge judges the history so far, if operations have ended since the last time, and reports whether it did. A long
// history is judged less often.
func (p *playground) judge() bool {
	if len(p.violations) > 0 {
		return false
	}
	ended := p.endedOps()
	if p.unchanged() && !p.diverged && p.cursor.Time() >= p.saved.FailedAt() {
		// The saved run has the replies that a prefix lacks. Its other violations may come later.
		p.violations = slices.DeleteFunc(p.saved.Violations(), func(j labs.Judged) bool { return j.ID != p.saved.Earliest() })
		if len(p.violations) > 0 {
			return true
		}
	}
	if ended == p.judgedOps || time.Now().Before(p.judgedAt) {
		return false
	}
	const perOperation = 100 * time.Microsecond // a few times what the checkers need
	p.violations, p.judgedOps = p.cursor.Violations(), ended
	p.judgedAt = time.Now().Add(time.Duration(ended) * perOperation)
	return true
}

// finish ends the run. A saved run that is shown outside its fault phase ends as it did before.
func (p *playground) finish() error {
	if p.cursor.Phase() != history.Safety && (p.pristine || p.cursor.Time() >= p.end()) {
		return nil
	}
	if p.cursor.Phase() == history.WarmUp {
		if err := p.seek(p.cursor.Began() + labs.Beat); err != nil {
			return err
		}
	}
	if err := p.act((*labs.Helm).End); !errors.Is(err, inspect.ErrEnded) {
		return err
	}
	return nil
}
