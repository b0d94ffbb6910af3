package labs

import (
	"cmp"
	"context"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file injects and heals the faults of a schedule, and records each fault's window in the history.

// An injector holds the state of fault injection during a run.
type injector struct {
	cluster Cluster
	player  *nemesis.Player
	play    func(nemesis.Schedule) // replaces the player
	windows []history.Window
	missed  map[int]int      // the index in windows of each fault whose step or role never came, by its index in the schedule
	calling []nemesis.Window // of the faults that called functions of the client
	ended   time.Duration    // when the effects of the healed faults end
	steps   []*mark          // the types of step that have occurred; set at the end of the fault phase
}

// startFaults starts to inject the schedule, whose times count from began, unless that has been done.
func (e *engine) startFaults(ctx context.Context, began time.Duration) *injector {
	if e.injector != nil {
		return e.injector
	}
	s := &injector{cluster: e.cluster, missed: map[int]int{}}
	e.run.Struck = make([][]nodes.ID, len(e.run.Schedule))
	if e.run.Schedule.StepTriggered() {
		e.run.Taken = make([]string, len(e.run.Schedule))
	}
	target := nemesis.Target{Cluster: e.cluster, After: e.cluster.After, Now: e.cluster.Now, Resolve: e.resolve}
	target.Operate, target.Clients, target.Ground = e.operate, clientFaults{e}, e.ground
	target.Omits, target.Call = e.omits, e.administer
	target.Phase = e.o.Time
	target.TypeOf = e.messageTyper()
	if e.work != nil {
		target.Request, target.Idle = e.requestByHand, e.startIdling
	}
	if served := e.lab.Internal.Served; served != nil {
		target.Served = func(since time.Duration, except []nodes.ID) bool { return served(e.h, since, names(except)) }
	}
	if e.pauses != nil {
		target.After = e.afterUnlessFrozen
	}
	target.Sweep = e.startSweep()
	e.cued = e.run.Schedule.Cued()
	e.lastWrite = e.cluster.Now()
	e.watch(&target)
	done := func(i int, w nemesis.Window) {
		if e.watcher.ended && i >= e.watcher.unreached || e.job.overtakes(i, w, e.healing) {
			return
		}
		e.reporter.ended(w)
		e.run.Struck[i] = w.Strike.Nodes
		if s := e.run.Schedule; !e.cued && i < len(s) && s[i].SeeksTraffic { // a snapshot may share the schedule
			e.run.Schedule = slices.Replace(slices.Clone(s), i, i+1, w.Fault)
		}
		if len(w.Strike.Types) > 0 {
			if e.run.hitTypes == nil {
				e.run.hitTypes = map[int][]string{}
			}
			e.run.hitTypes[i] = w.Strike.Types
		}
		e.helm.lasted(i, w)
		if len(w.Strike.Calls) > 0 {
			s.calling = append(s.calling, w)
		}
		s.ended = max(s.ended, w.End)
		if w.Fault.Step != nil {
			e.run.Taken[i] = w.Taken.Name
		}
		waited := w.Fault.Step != nil || w.Fault.Role != ""
		if waited && !w.Strike.Took && len(w.Strike.Nodes)+len(w.Strike.Cuts)+len(w.Strike.Hurts) == 0 {
			s.missed[i] = len(s.windows)
		}
		s.windows = append(s.windows, e.window(w))
	}
	s.play = func(faults nemesis.Schedule) { s.player = nemesis.Play(ctx, target, faults, began, done) }
	s.play(e.run.Schedule)
	e.injector = s
	return s
}

// window returns the window of a fault as the history records it.
func (e *engine) window(w nemesis.Window) history.Window {
	q := cmp.Or(w.Fault.Quality, &nodes.Quality{})
	return history.Window{
		Kind: w.Fault.Kind, Form: w.Fault.Form, Start: w.Start, End: w.End,
		Nodes: names(w.Strike.Nodes), Down: names(w.Strike.Down), Cuts: links(w.Strike.Cuts), Hurts: links(w.Strike.Hurts),
		Role: w.Fault.Role, Step: describeStep(w.Taken), Took: w.Strike.Took, Idle: w.Strike.Idle, Why: e.leaders.explain(w),
		Struck: zeroIfDefault(w.Start, w.Struck), Healing: zeroIfDefault(w.End, w.Healing), FsyncDelay: fsyncDelay(w.Fault),
		Failed: w.Strike.Failed, Permanent: names(w.Strike.Permanent),
		ClockOffset: w.Fault.Offset, ClockDriftPPM: w.Fault.DriftPPM, Every: w.Fault.Every, Thin: w.Fault.Thin,
		Backoff: e.backoff(w), Stopped: e.stoppedBy(w),
		LinkDelay: q.Delay + q.Jitter, LossPerMille: q.LossPerMille + q.CorruptPerMille, Types: w.Strike.Types,
		Unread: names(w.Strike.Unread), Missed: names(w.Strike.Missed), Requested: w.Strike.Requested,
	}
}

// fsyncDelay returns the time that a fault adds to every fsync; 0 unless it is a slow disk.
func fsyncDelay(f nemesis.Fault) time.Duration {
	if f.Damage == nil || f.Damage.Form != nodes.SlowFsync {
		return 0
	}
	return f.Damage.Delay
}

// describeStep describes the step (an action of a node) that triggered a fault, or returns "" if no step did.
func describeStep(t nemesis.Taken) string {
	if t.Name == "" {
		return ""
	}
	return t.String()
}

// zeroIfDefault returns 0 if its two arguments are equal, and otherwise the second argument.
func zeroIfDefault(byDefault, at time.Duration) time.Duration {
	if at == byDefault {
		return 0
	}
	return at
}

// heal heals all active faults, and returns the windows of all faults, sorted by start time.
func (s *injector) heal(ctx context.Context) ([]history.Window, error) {
	err := s.player.HealAll(ctx)
	if err == nil {
		err = s.bootExited(ctx)
	}
	slices.SortStableFunc(s.windows, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
	return s.windows, err
}

// recordAftermath corrects a finished history in which a fault's delays lasted into the recovery phase. The time for
// recovery counts from their end.
func (s *injector) recordAftermath(h *history.History) {
	h.Healed = max(h.Healed, min(s.ended, h.End))
	for i, w := range h.Windows {
		h.Windows[i].End = min(w.End, h.End)
	}
}

// bootExited restarts the servers that have exited by themselves.
func (s *injector) bootExited(ctx context.Context) error {
	if c, ok := s.cluster.(restarter); ok {
		return c.BootAll(ctx, c.Exited())
	}
	return nil
}

func names(ids []nodes.ID) []string {
	var out []string
	for _, id := range ids {
		out = append(out, string(id))
	}
	return out
}

func links(ls []nodes.Link) []history.Link {
	var out []history.Link
	for _, l := range ls {
		out = append(out, history.Link{From: string(l.From), To: string(l.To)})
	}
	return out
}
