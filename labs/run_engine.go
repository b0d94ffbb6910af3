package labs

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/sites"
	"faultlab/labs/internal/diagnose"
	"faultlab/labs/internal/judging"
	"faultlab/labs/tools/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file drives a cluster through the phases of a run: warm-up, faults, recovery and final reads.

// An engine holds the state of a run in progress. Only the cluster's event loop accesses it.
type engine struct {
	lab             Lab
	o               Options
	cluster         Cluster
	ground          nemesis.Ground
	work            Workload
	clients         []*client
	run             *Run
	h               *history.History
	logs            map[nodes.ID]nodeLog
	diskStops       diskStops
	phase           history.Phase
	loading         bool
	closed          bool
	lastAdminOps    map[string]*adminOp // the last requested admin operation, by name and group
	pendingAdminOps map[string]*adminOp // the admin operations that are still pending
	healing         bool                // the fault phase is over
	lostNodes       bool                // some nodes never return
	lost            []nodes.ID          // those nodes, from the recovery phase on
	adminFollowUps  []*adminFollowUp
	steps           *steps      // nil unless the schedule has step-triggered faults
	helm            *Helm       // nil unless the run is steered
	pauses          *pauses     // nil unless Options.Hooks.Pause is set
	idle            int         // the number of active faults that stop the load
	leaders         *leaderPoll // nil unless the leader is polled
	job             *jobState   // nil unless the lab has a Job
	injector        *injector   // nil before the fault phase, unless a fault starts in the warm-up
	overtime        overtime
	manualOps       []int // see [Helm.ManualOps]
	sentJSON        bool  // a person has sent a request in JSON, whose effects the workload does not expect

	budget       *workBudget      // nil unless the fault phase was lengthened, and its end is still open
	thinning     []time.Duration  // so far; see partialLoad.Thinning
	backingOff   bool             // see [engine.awaitBackoff]
	dueWhileThin map[nodes.ID]int // by client, the requests that became due under a thinned load

	evaluated         func() bool   // nil unless the lab has an [evaluator]
	loadEnd, readsEnd time.Duration // the start and the end of the final reads; 0 before them

	raftLogs judging.LogMeter
	commits  judging.LeaderMeter
	watcher  watcher
	journal  *journalWriter // nil unless Options.Record.Journal is set
	reporter *reporter      // nil unless the run's context has a watcher

	sweep     *sites.Sweep  // nil before the fault phase
	cued      bool          // a schedule with cues is being played
	lastWrite time.Duration // when the last write ended during such a schedule

	cutOffLoad *cutOffLoad // nil unless the workload is a [cutOffReader], and before the fault phase

	violated bool       // a reply has violated the protocol
	stagger  *stagger   // nil unless the load is staggered
	tapped   func() any // nil unless the lab has a Tap

	lateReplies map[int]*history.LateReply // by the index of the operation

	generators map[string]*rand.PCG // of the load, by concern

	tracer      nodes.Tracer    // nil unless the run is traced; the recorder, or a *trace.Buffer on real time
	recorder    *trace.Recorder // nil unless a simulation is traced
	traceSource trace.Source
	diagnoser   *diagnose.Collector // nil unless the nodes are a user's program
}

// newEngine returns an engine with an empty run.
func newEngine(lab Lab, o Options, topology nodes.Topology) *engine {
	e := &engine{
		lab: lab, o: o, h: &history.History{}, logs: map[nodes.ID]nodeLog{}, diskStops: diskStops{}, lateReplies: map[int]*history.LateReply{},
		lastAdminOps: map[string]*adminOp{}, pendingAdminOps: map[string]*adminOp{}, dueWhileThin: map[nodes.ID]int{},
	}
	e.run = &Run{
		Lab: lab.Name, Edition: lab.Edition, Options: o, Topology: topology, History: e.h,
		Reached: map[string]int{}, Logs: map[nodes.ID][]string{},
		Description: lab.Internal.Description, Variant: lab.Internal.variant, Display: lab.Display,
	}
	for _, m := range topology.Members {
		e.h.Members = append(e.h.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	return e
}

// runPhases runs the cluster through all phases.
func (e *engine) runPhases(ctx context.Context, p phases) error {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	e.watcher.interrupt, e.journal = interrupt, newJournalWriter(e.o.Record.Journal, e.lab)
	end := p.calm
	e.h.Ops = make([]history.Op, 0, min(e.o.Rate*int(min(p.end, 3*time.Minute)/time.Second), 1<<17))
	e.phase, e.loading = history.WarmUp, true
	e.reporter.enter("warm-up", 0)
	// Faults must be healed even if the run is interrupted.
	steady := context.WithoutCancel(ctx)
	e.startPauses(steady, p)
	e.deferLateFaults(ctx, p)
	if s := e.run.Schedule; len(s) > 0 && s[0].Anytime {
		e.startFaults(steady, p.warm)
	}
	resumeLoad := e.idleInWarmUp()
	e.startLoad()
	e.pollLeader()
	e.startAssertions()
	if err := e.runUntil(ctx, p.warm, end); err != nil {
		return err
	}
	resumeLoad()
	e.phase = history.Safety
	e.reporter.enter("fault phase", p.safety-p.warm)
	if err := e.startJob(ctx); err != nil {
		return err
	}
	faults := e.startFaults(steady, e.cluster.Now())
	for i := range e.h.Events { // the elections of the warm-up
		e.cueEvent(e.h.Events[i].Event)
	}
	e.startCutOffLoad()
	if e.o.Hooks.Steer != nil {
		e.steered(steady, p.safety)
	}
	p, err := e.runFaults(ctx, p)
	if err != nil {
		return err
	}
	lasted := min(e.cluster.Now(), p.safety) - p.warm
	p, err = e.awaitStops(ctx, p)
	if err != nil {
		return err
	}
	end = p.calm
	if e.helm != nil {
		p = p.shortenedBy(p.safety - e.helm.release())
	}
	if e.lostNodes {
		if err := e.awaitReplies(ctx, end); err != nil {
			return err
		}
	}
	e.healing = true
	if ctx.Err() != nil {
		e.closeJob()
	}
	if e.h.Windows, err = faults.heal(steady); err != nil {
		return err
	}
	e.unwatch()
	e.endSweep()
	e.recordCued(ctx.Err() != nil || e.watcher.ended)
	e.dropUnreached(lasted)
	if err := e.settleCalls(ctx, faults, end); err != nil {
		return err
	}
	e.amendAdminWindows(e.h.Windows)
	e.dropOvertaken()
	e.scheduleLateFaults(steady, p)
	if p, err = e.awaitBackoff(ctx, p); err != nil {
		return err
	}
	end = max(end, p.calm)
	e.h.Healed = e.cluster.Now()
	e.phase = history.Recovery
	e.reporter.enter("recovery phase", 0)
	if w, ok := e.work.(healObserver); ok && len(e.h.Windows) > 0 {
		w.Healed(e.h.Healed)
	}
	e.reportRemovals()
	if e.lostNodes {
		e.leaveLostNodes()
	}
	if job := e.job.healRequester(); job != nil {
		job.Healed()
	}
	if job := e.job.staged(); job != nil {
		err = e.finishJob(ctx, job, end)
	} else if err = e.runRecovery(ctx, &p, end); err == nil {
		err = e.stopJob(ctx, end)
	}
	if err != nil {
		return err
	}
	if err := e.stopLoad(ctx, end); err != nil {
		return err
	}
	if ctx.Err() == nil && !e.tooManyCrashes() && e.o.load.Recovery == 0 {
		e.phase = history.Final
		e.reporter.enter("final reads", 0)
		e.loadEnd = e.cluster.Now()
		p.end = max(p.end, e.overtime.readsEnd)
		for _, c := range e.clients {
			c.reading, c.overdue = !c.manual, 0
			c.proceed() // a client that is still busy (inexact clock, lagging script) reads when its operation ends
		}
		if err := e.drain(ctx, e.finalTime(p), end); err != nil {
			return err
		}
	}
	if err := e.finishAssertions(ctx, end); err != nil {
		return err
	}
	if err := e.pauseAtEnd(); err != nil {
		return err
	}
	e.run.Stopped = ctx.Err() != nil
	e.run.measure(e.lab, lasted)
	for _, c := range e.clients {
		c.abandon()
	}
	e.h.End = e.cluster.Now()
	faults.recordAftermath(e.h)
	prolongLosses(e.h)
	e.recordLateReplies()
	e.sampleDisks(e.h.End)
	e.recordLeaders()
	e.warnOfCalls()
	if c, counts := e.cluster.(carrier); counts && e.lab.Internal.Traffic != nil {
		e.h.Events = append(e.h.Events, history.Event{At: e.h.End, Event: e.lab.Internal.Traffic(c.Carried())})
	}
	if e.tapped != nil {
		e.h.Events = append(e.h.Events, history.Event{At: e.h.End, Event: e.tapped()})
	}
	e.h.Stalls = append(e.h.Stalls, e.stalls()...)
	return nil
}

// startLoad makes the clients send requests.
func (e *engine) startLoad() {
	if e.lab.Defaults.Staggered && e.o.Requests == nil && e.o.load.Turns == nil {
		e.stagger = &stagger{e: e, rand: e.generator("load")}
		e.stagger.schedule()
		return
	}
	for _, c := range e.clients {
		c.start()
	}
}

// sendAfter calls send, which starts a request, d from now. Unlike Cluster.After, it does not wait for a fault that is
// being injected or healed, because that fault would then always hit an idle system. The function send must not inject
// faults.
func (e *engine) sendAfter(d time.Duration, send func()) {
	if c, ok := e.cluster.(poster); ok {
		c.Post(e.cluster.Now()+d, send)
		return
	}
	e.cluster.After(d, send)
}

// stopLoad makes the clients stop sending requests, and waits for the operations in progress.
func (e *engine) stopLoad(ctx context.Context, end time.Duration) error {
	e.loading = false
	return e.drain(ctx, e.untilLastDeadline(), end)
}

// untilLastDeadline returns how long the operations in progress may still take.
func (e *engine) untilLastDeadline() time.Duration {
	last := e.cluster.Now() + defaultTimeout
	for _, c := range e.clients {
		if c.busy {
			last = max(last, c.deadline)
		}
	}
	return last - e.cluster.Now()
}

// runUntil runs the cluster until its clock reaches the parameter to. It returns early if ctx ends, if too many nodes
// crashed, or if interactive control ([Helm]) or the [Job] has ended the fault phase.
func (e *engine) runUntil(ctx context.Context, to, end time.Duration) error {
	ended := func() bool { return ctx.Err() != nil || e.tooManyCrashes() || e.helm.left() || e.job.ended() }
	for now := e.cluster.Now(); now < to && !ended(); now = e.cluster.Now() {
		if err := e.step(min(now+checkInterval, to), end); err != nil {
			return err
		}
		if err := e.keepQuiet(ctx); err != nil {
			return err
		}
	}
	return nil
}

// runRecovery runs the cluster to the end of the recovery phase, or until the workload reports that the phase has
// lasted long enough; see [Settler]. A repair postpones the end of the run in p.
func (e *engine) runRecovery(ctx context.Context, p *phases, end time.Duration) error {
	if e.lab.Defaults.Staggered {
		return e.runIdleRecovery(ctx, p.rest, end)
	}
	s, settles := e.work.(Settler)
	operator, supervised := e.cluster.(supervisor)
	start, stable := e.h.Healed, true
	settled := func() bool { return settles && (len(e.run.Broken) > 0 || stable && s.Settled()) }
	loaded := func() bool {
		return e.work != nil || e.lab.Internal.Assertions != nil || e.job != nil && !e.job.Ended()
	}
	var disksDue time.Duration
	for ctx.Err() == nil && loaded() && !e.tooManyCrashes() && !settled() {
		now, to := e.cluster.Now(), p.recoveryEnd(start, e.stalledSince(start))
		if now >= to {
			break
		}
		e.sampleTraffic(now)
		if now >= disksDue {
			e.sampleDisks(now)
			disksDue = now + time.Second
		}
		if err := e.step(min(now+checkInterval, to), end); err != nil {
			return err
		}
		if !supervised || e.lab.Writes == nil {
			continue
		}
		repair, steady, err := operator.Supervise(ctx, e.h, e.lab.Writes)
		if err != nil && ctx.Err() == nil {
			return err
		}
		stable = steady
		if repair != nil {
			p.end += e.cluster.Now() - start
			start = e.cluster.Now()
			e.Event(start, "", repair)
		}
	}
	return nil
}

// sampleTraffic records, at most once per second, how many messages the nodes have sent each other.
func (e *engine) sampleTraffic(now time.Duration) {
	c, counts := e.cluster.(carrier)
	if n := len(e.h.Carried); counts && (n == 0 || now-e.h.Carried[n-1].At >= time.Second) {
		e.h.Carried = append(e.h.Carried, history.Carried{At: now, Messages: c.Carried()})
	}
}

// sampleDisks records the size of each node's files, if the lab or [Run.skippedPowerLoss] needs it. For the
// latter, the size of some files suffices.
func (e *engine) sampleDisks(now time.Duration) {
	c, measures := e.cluster.(diskMeasurer)
	untested := e.run.Traits().Stdio && e.run.powerLossEntry() != ""
	if !measures || !e.lab.Internal.MeasuresDisks && !untested {
		return
	}
	for _, id := range e.run.Topology.IDs() {
		if bytes, ok := c.DiskSize(id); ok || untested && bytes > 0 {
			e.h.Disks = append(e.h.Disks, history.DiskSize{At: now, Node: string(id), Bytes: bytes})
		}
	}
}

// stalledSince returns for how long, since the given time, the machine was too busy to run the lab or its nodes.
func (e *engine) stalledSince(since time.Duration) (sum time.Duration) {
	for _, s := range e.stalls() {
		sum += max(0, s.End-max(s.Start, since))
	}
	return sum
}

// stalls returns the periods in which the machine was too busy, or nil if the cluster does not track them.
func (e *engine) stalls() (all []history.Stall) {
	if c, ok := e.cluster.(stallReporter); ok {
		for _, s := range c.Stalls() {
			all = append(all, history.Stall{Start: s[0], End: s[1]})
		}
	}
	return all
}

// drain runs the cluster until all clients are idle, or until atMost has passed.
func (e *engine) drain(ctx context.Context, atMost, end time.Duration) error {
	if ctx.Err() != nil { // an interrupted run gets time for its last replies
		ctx = context.WithoutCancel(ctx)
		if !e.o.Real { // but a slow simulation must stop before it is abandoned
			var cancel func()
			ctx, cancel = context.WithTimeout(ctx, gracePeriod/3)
			defer cancel()
		}
	}
	to := e.cluster.Now() + atMost
	idle := func() bool {
		return !slices.ContainsFunc(e.clients, func(c *client) bool { return c.busy || c.reading || c.scripted && c.behind() })
	}
	for now := e.cluster.Now(); now < to && !idle() && ctx.Err() == nil && !e.tooManyCrashes(); now = e.cluster.Now() {
		if err := e.step(min(now+checkInterval, to), end); err != nil {
			return err
		}
	}
	return nil
}

// step runs the cluster until its clock reaches the parameter to. It records each node failure (nodes.Broken), and
// keeps the other nodes running.
func (e *engine) step(to, end time.Duration) error {
	if c, ok := e.cluster.(logReader); ok {
		e.raftLogs.Measure(e.h, e.cluster.Now(), c.Stored)
	}
	if err := e.stepWithPauses(to, end); err != nil || !e.overtime.active {
		return err
	}
	return e.runOvertime(end)
}

// advance is like [engine.step], without pauses.
func (e *engine) advance(to, end time.Duration) error {
	for {
		err := e.cluster.Run(to)
		if broken, ok := errors.AsType[*nodes.Broken](err); ok {
			e.run.Broken = append(e.run.Broken, broken)
			if e.tooManyCrashes() {
				return nil
			}
			if e.cluster.Now() < to {
				continue
			}
		} else if err != nil {
			return err
		}
		if e.o.Hooks.Tick != nil {
			e.o.Hooks.Tick(e.cluster.Now(), max(end, e.cluster.Now()), len(e.h.Ops))
		}
		e.reporter.poll()
		e.journal.poll(e)
		e.watchMemory()
		return nil
	}
}

// tooManyCrashes reports whether the run must end early and be judged, because nodes broke too often or violated the protocol.
func (e *engine) tooManyCrashes() bool {
	return e.run.tooManyCrashes() || e.violated && len(e.run.Broken) > 0
}

func (e *engine) close() error {
	if e.closed {
		return nil
	}
	e.closeJob()
	e.closed, e.run.Cluster = true, e.cluster
	err := e.cluster.Close()
	if c, ok := e.cluster.(instrumented); ok {
		e.run.Coverage = c.Coverage()
	}
	e.run.noteUnsupportedUse(e.cluster)
	return err
}

// noteUnsupportedUse records the system calls that the cluster's simulated kernel lacks.
func (run *Run) noteUnsupportedUse(cluster Cluster) {
	if c, ok := cluster.(incompleteKernel); ok {
		run.unsupportedUse, run.UnsupportedCalls = c.UnsupportedUse(), c.UnsupportedCalls()
	}
}
