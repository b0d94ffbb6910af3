package labs

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/logs"
	"faultlab/labs/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	checkInterval  = 100 * time.Millisecond // cluster time between checks of whether to stop
	finalMax       = 30 * time.Second       // time limit of the final reads
	defaultTimeout = time.Second            // default of Request.Deadline
	finalReadDelay = 100 * time.Millisecond // delay after a final read that did not succeed
	brokenMax      = 100                    // the run ends once nodes have broken this many times
	logsMax        = 4000                   // number of most recent log lines kept per node
)

// Do performs one run. It generates the schedule, starts a cluster and warms it up, injects faults under load, heals them,
// continues the load during the recovery phase, does the final reads and judges the history. On a deterministic runtime, the
// same lab and options give the same run, byte for byte.
//
// When ctx ends, the load stops, faults are healed, and the history so far is judged. That is not an error; see Run.Stopped. A
// simulation or checker that does not finish within a few seconds of that is abandoned, and the verdict is unknown. If a node
// fails to boot, the run ends before the warm-up.
//
// An error means that there is no run: the options are invalid, the runtime does not support the schedule (see nemesis), or the
// runtime failed for a reason other than its nodes.
func Do(ctx context.Context, lab Lab, o Options) (*Run, error) {
	o, topology, err := o.resolved(lab)
	if err != nil {
		return nil, err
	}
	e := newEngine(lab, o, topology)
	if o.Real { // processes and containers must be removed, however long that takes
		err = e.record(ctx)
	} else if err = abandonable(ctx, func() error { return e.record(ctx) }); err == errAbandoned {
		run := newEngine(lab, o, topology).run
		run.Stopped = true
		run.measure(lab, 0)
		run.unjudged(lab, "the run was interrupted, and the simulation was too slow to stop, so no history was kept")
		return run, nil
	}
	switch {
	case err == nil:
		return e.judged(ctx)
	case lab.Description == nil:
		return nil, err
	case ctx.Err() != nil && e.run.Cluster == nil:
		e.run.Stopped = true
		e.run.measure(lab, 0)
		e.run.unjudged(lab, "the run was interrupted during start-up")
		return e.run, nil
	}
	return nil, &Aborted{Err: err, Seed: o.Seed, Logs: e.keptLogs(), unstarted: e.run.Cluster == nil}
}

// resolved returns the options with their defaults, and the topology that they select.
func (o Options) resolved(lab Lab) (Options, nodes.Topology, error) {
	o = o.withDefaults(lab)
	if err := o.Validate(); err != nil {
		return o, nodes.Topology{}, err
	}
	topology, err := lab.Topology(o.Nodes)
	if err != nil {
		return o, topology, &Invalid{err}
	}
	o = o.Tuned(lab)
	if topology, err = lab.tuned(topology, o.Settings); err != nil {
		return o, topology, &Invalid{err}
	}
	o.Nodes = len(topology.Members)
	return o, topology, nil
}

// newEngine returns an engine with an empty run.
func newEngine(lab Lab, o Options, topology nodes.Topology) *engine {
	e := &engine{lab: lab, o: o, h: &history.History{}, logs: map[nodes.ID]nodeLog{}, lastAdminOps: map[string]*adminOp{}, pendingAdminOps: map[string]*adminOp{}}
	e.run = &Run{Lab: lab.Name, Edition: lab.Edition, Options: o, Topology: topology, History: e.h, Reached: map[string]int{}, Logs: map[nodes.ID][]string{}}
	e.run.Description, e.run.Variant, e.run.AsCall, e.run.Readable = lab.Description, lab.Variant, lab.AsCall, lab.Readable
	for _, m := range topology.Members {
		e.h.Members = append(e.h.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	return e
}

// record starts the cluster, runs all phases, and closes the cluster.
func (e *engine) record(ctx context.Context) (err error) {
	lab, o, topology := e.lab, e.o, e.run.Topology
	began := time.Now()
	spec := e.notingViolations(o.spec(lab, topology, e))
	if lab.Tap != nil {
		spec.Tap, e.tapped = lab.Tap(topology)
	}
	if len(o.Program) > 0 && lab.Description == nil {
		e.diagnoser = newDiagnoser()
		spec.Tap = e.diagnoser.tapping(spec.Tap)
	}
	spec.Tracer = e.startTrace()
	e.cluster, err = o.Start(spec)
	e.clusterStarted(err)
	if broken := (*nodes.Broken)(nil); errors.As(err, &broken) {
		e.run.Broken = append(e.run.Broken, broken)
		e.run.measure(lab, 0)
		return nil
	}
	if err != nil {
		return err
	}
	defer e.close()
	if c, waits := e.cluster.(interface{ Within(context.Context) }); waits {
		c.Within(ctx)
	}
	e.ground = lab.ground(topology, o)
	if e.run.Schedule, e.run.Skipped, err = schedule(lab, o, e.ground, e.cluster); err != nil {
		return err
	}
	if lab.PollsLeader {
		awaitLeader(e.run.Schedule)
	}
	if lab.Workload != nil {
		e.work = lab.Workload(topology, e.generator("workload"))
		e.createClients()
	}
	if g, ok := e.work.(Guest); ok && o.thirdParty() {
		g.Foreign()
	}
	if o.Requests != nil && e.work != nil {
		some := e.clients[0].Client
		some.Number, some.Rand = 1, generator(o.Seed, "script")
		like, _ := e.work.Next(&some, history.WarmUp)
		s := newScript(o.Requests, like)
		e.work = s
		for _, c := range e.clients {
			c.scripted, c.script = true, s.due(c.ID)
		}
	}
	if err := e.branch(); err != nil {
		return err
	}
	spent := time.Since(began)
	if !o.Real || o.Image != "" { // the clock of an image starts when its containers are ready
		spent = 0
	}
	o.Plan = e.run.Schedule
	if err := e.runPhases(ctx, lab.phases(o, spent)); err != nil {
		return err
	}
	if err := e.close(); err != nil {
		return fmt.Errorf("close the cluster: %w", err)
	}
	return nil
}

// judged judges the recorded history and returns the run. The cluster is closed by then, or never started fully.
func (e *engine) judged(ctx context.Context) (*Run, error) {
	run := e.run
	run.made, run.Diagnostics = true, e.diagnoser.diagnostics()
	e.finishTrace()
	// The checkers get copies, because they may still be at work after they have been abandoned.
	judged, h := *run, *run.History
	judged.History, h.Brief = &h, e.o.Brief
	err := abandonable(ctx, func() error {
		judged.Judge(e.lab)
		if f := e.o.focus; (f == nil || !f.verdictOnly) && (!e.o.Brief || judged.Verdict != history.Pass) {
			judged.complete()
		}
		return nil
	})
	switch {
	case err == errAbandoned:
		run.unjudged(e.lab, "the run was interrupted before it was judged; lab check judges the saved history")
	case err != nil:
		return nil, err
	default:
		*run = judged
	}
	if e.o.Brief && run.Verdict == history.Pass || e.o.focus != nil && !run.Has(e.o.focus.id) {
		run.recorded = nil
		return run, nil
	}
	run.Logs = e.keptLogs()
	return run, nil
}

// keptLogs returns the log of each member. For a lab with a Description it includes other sources, such as the client.
func (e *engine) keptLogs() map[nodes.ID][]string {
	all := map[nodes.ID][]string{}
	for id, log := range e.logs {
		if _, member := e.run.Topology.Member(id); member || e.lab.Description != nil {
			all[id] = log.Lines()
		}
	}
	return all
}

// withDefaults returns the options with each unset value replaced by the lab's default, or else by the engine's.
func (o Options) withDefaults(lab Lab) Options {
	fill := func(v *int, defaults ...int) {
		for _, d := range defaults {
			if *v <= 0 {
				*v = d
			}
		}
	}
	fill(&o.Rate, lab.Defaults.Rate, 200)
	fill(&o.Clients, lab.Defaults.Clients, 12)
	if o.Time <= 0 {
		o.Time = time.Minute
	}
	if o.Steer != nil && o.Plan == nil {
		o.Plan = nemesis.Schedule{}
	}
	if len(o.Nemesis) == 0 {
		o.Nemesis = []string{"all"}
		if o.Plan != nil {
			o.Nemesis = []string{planned}
		}
	}
	return o
}

// generator returns the random generator for one part of a run, named by concern. The generators are independent, so using one
// does not affect another.
func generator(seed uint64, concern string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(concern))
	return rand.New(rand.NewPCG(seed, h.Sum64()))
}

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
	phase           history.Phase
	loading         bool
	closed          bool
	lastAdminOps    map[string]*adminOp // the last requested admin operation, by name and group
	pendingAdminOps map[string]*adminOp // the admin operations that are still pending
	healing         bool                // the fault phase is over
	adminFollowUps  []*adminFollowUp
	steps           *steps      // nil unless the schedule has step-triggered faults
	helm            *Helm       // nil unless the run is steered
	leaders         *leaderPoll // nil unless the leader is polled
	job             *jobState   // nil unless the lab has a Job
	injector        *injector   // nil before the fault phase

	violated bool       // a reply has violated the protocol
	stagger  *stagger   // nil unless the load is staggered
	tapped   func() any // nil unless the lab has a Tap

	generators map[string]*rand.Rand // of the load, by concern

	tracer      nodes.Tracer    // nil unless the run is traced; the recorder, or a *trace.Buffer on real time
	recorder    *trace.Recorder // nil unless a simulation is traced
	traceSource trace.Source
	diagnoser   *diagnoser // nil unless the nodes are a user's program
}

// runPhases runs the cluster through all phases.
func (e *engine) runPhases(ctx context.Context, p phases) error {
	end := p.calm
	e.h.Ops = make([]history.Op, 0, min(e.o.Rate*int(p.end/time.Second), 1<<17))
	e.phase, e.loading = history.WarmUp, true
	e.startLoad()
	e.pollLeader()
	if err := e.runUntil(ctx, p.warm, end); err != nil {
		return err
	}
	e.phase = history.Safety
	if err := e.startJob(ctx); err != nil {
		return err
	}
	// Faults must be healed even if the run is interrupted.
	steady := context.WithoutCancel(ctx)
	faults := e.startFaults(steady)
	e.injector = faults
	if e.o.Steer != nil {
		e.steered(steady, faults, p.safety)
	}
	if err := e.runUntil(ctx, p.safety, end); err != nil {
		return err
	}
	lasted := min(e.cluster.Now(), p.safety) - p.warm
	if e.helm != nil {
		p = p.shortenedBy(p.safety - e.helm.release())
	}
	e.healing = true
	if ctx.Err() != nil {
		e.closeJob()
	}
	var err error
	if e.h.Windows, err = faults.heal(steady); err != nil {
		return err
	}
	e.unwatch()
	if err := e.settleCalls(ctx, faults, end); err != nil {
		return err
	}
	e.amendAdminWindows()
	e.dropOvertaken()
	e.h.Healed = e.cluster.Now()
	e.phase = history.Recovery
	if job := e.job.staged(); job != nil {
		err = e.finishJob(ctx, job, end)
	} else if err = e.runRecovery(ctx, p, end); err == nil {
		err = e.stopJob(ctx, end)
	}
	if err != nil {
		return err
	}
	if err := e.stopLoad(ctx, end); err != nil {
		return err
	}
	if ctx.Err() == nil && !e.tooManyCrashes() {
		e.phase = history.Final
		for _, c := range e.clients {
			c.reading, c.overdue = true, 0
			c.proceed() // a client that is still busy (inexact clock, lagging script) reads when its operation ends
		}
		if err := e.drain(ctx, e.finalTime(p), end); err != nil {
			return err
		}
	}
	e.run.Stopped = ctx.Err() != nil
	e.run.measure(e.lab, lasted)
	for _, c := range e.clients {
		c.abandon()
	}
	e.h.End = e.cluster.Now()
	e.warnOfCalls()
	if c, counts := e.cluster.(Carrier); counts && e.lab.Traffic != nil {
		e.h.Events = append(e.h.Events, history.Event{At: e.h.End, Event: e.lab.Traffic(c.Carried())})
	}
	if e.tapped != nil {
		e.h.Events = append(e.h.Events, history.Event{At: e.h.End, Event: e.tapped()})
	}
	e.h.Stalls = append(e.h.Stalls, e.stalls()...)
	return nil
}

// startLoad makes the clients send requests.
func (e *engine) startLoad() {
	if e.lab.Defaults.Staggered && e.o.Requests == nil {
		e.stagger = &stagger{e: e, rand: e.generator("load")}
		e.stagger.schedule()
		return
	}
	for _, c := range e.clients {
		c.start()
	}
}

// stopLoad makes the clients stop sending requests, and waits for the operations in progress.
func (e *engine) stopLoad(ctx context.Context, end time.Duration) error {
	e.loading = false
	last := e.cluster.Now() + defaultTimeout
	for _, c := range e.clients {
		if c.busy {
			last = max(last, c.deadline)
		}
	}
	return e.drain(ctx, last-e.cluster.Now(), end)
}

// runUntil runs the cluster up to the time to. It returns early if ctx ends, too many nodes broke, or the Helm or the Job has ended
// the fault phase.
func (e *engine) runUntil(ctx context.Context, to, end time.Duration) error {
	for now := e.cluster.Now(); now < to && ctx.Err() == nil && !e.tooManyCrashes() && !e.helm.left() && !e.job.ended(); now = e.cluster.Now() {
		if err := e.step(min(now+checkInterval, to), end); err != nil {
			return err
		}
		if err := e.keepQuiet(ctx); err != nil {
			return err
		}
	}
	return nil
}

// runRecovery runs the cluster to the end of the recovery phase, or until a workload that is a Settler has settled.
func (e *engine) runRecovery(ctx context.Context, p phases, end time.Duration) error {
	if e.lab.Defaults.Staggered {
		return e.runIdleRecovery(ctx, p.rest, end)
	}
	s, tells := e.work.(Settler)
	loaded := func() bool { return e.work != nil || e.lab.Assertions != nil || e.job != nil && !e.job.Ended() }
	for ctx.Err() == nil && loaded() && !e.tooManyCrashes() && !(tells && (len(e.run.Broken) > 0 || s.Settled())) {
		now, to := e.cluster.Now(), p.recoveryEnd(e.h.Healed, e.stalledSince(e.h.Healed))
		if now >= to {
			break
		}
		e.sampleTraffic(now)
		if err := e.step(min(now+checkInterval, to), end); err != nil {
			return err
		}
	}
	return nil
}

// sampleTraffic records, at most once per second, how many messages the nodes have sent each other.
func (e *engine) sampleTraffic(now time.Duration) {
	c, counts := e.cluster.(Carrier)
	if n := len(e.h.Carried); counts && (n == 0 || now-e.h.Carried[n-1].At >= time.Second) {
		e.h.Carried = append(e.h.Carried, history.Carried{At: now, Messages: c.Carried()})
	}
}

// stalledSince returns the total time after since in which the machine was too busy to run the lab or its nodes.
func (e *engine) stalledSince(since time.Duration) (sum time.Duration) {
	for _, s := range e.stalls() {
		sum += max(0, s.End-max(s.Start, since))
	}
	return sum
}

// stalls returns the periods in which the machine was too busy, or nil if the cluster does not track them.
func (e *engine) stalls() (all []history.Stall) {
	if c, ok := e.cluster.(interface{ Stalls() [][2]time.Duration }); ok {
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

// step runs the cluster up to the time to. It records nodes that break, and the other nodes keep running.
func (e *engine) step(to, end time.Duration) error {
	for {
		err := e.cluster.Run(to)
		if broken := (*nodes.Broken)(nil); errors.As(err, &broken) {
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
		if e.o.Tick != nil {
			e.o.Tick(e.cluster.Now(), max(end, e.cluster.Now()), len(e.h.Ops))
		}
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
	return err
}

// Event records an event of a node. Event, Reached and Log make the engine the observer of its cluster.
func (e *engine) Event(at time.Duration, node nodes.ID, event any) {
	e.h.Events = append(e.h.Events, history.Event{At: at, Node: string(node), Event: event})
	if e.tracer != nil {
		e.tracer.Record(nodes.Action{At: at, Kind: trace.Emit, Node: node, Body: event})
	}
	e.reportStep(event, node)
}

// Reached counts a probe.
func (e *engine) Reached(node nodes.ID, probe string) {
	e.run.Reached[probe]++
	e.run.trail.add(probe)
	if e.tracer != nil && e.cluster != nil {
		e.tracer.Record(nodes.Action{At: e.cluster.Now(), Kind: trace.Probe, Node: node, Body: probe})
	}
	e.reportStep(probe, node)
}

// Log keeps a bounded number of lines of each node.
func (e *engine) Log(at time.Duration, node nodes.ID, line string) {
	t := e.logs[node]
	if t == nil {
		t = &tail{}
		if e.lab.Description != nil { // a user's server may write far more than a tail holds
			t = &logs.Log{}
		}
		e.logs[node] = t
	}
	t.Add(at, line)
	if e.tracer != nil {
		e.tracer.Record(nodes.Action{At: at, Kind: trace.Log, Node: node, Body: line})
	}
	if e.diagnoser != nil {
		e.diagnoser.log(at, node, line)
	}
}

// A nodeLog holds the lines that are kept of one node.
type nodeLog interface {
	Add(at time.Duration, line string)
	Lines() []string
}

// A tail keeps the last logsMax lines of a log.
type tail struct {
	kept []logLine
	n    int // total number of lines added
}

type logLine struct {
	at   time.Duration
	text string
}

func (t *tail) Add(at time.Duration, line string) {
	l := logLine{at, line}
	if len(t.kept) < logsMax {
		t.kept = append(t.kept, l)
	} else {
		t.kept[t.n%logsMax] = l
	}
	t.n++
}

// Lines returns the kept lines, each with its time in seconds.
func (t *tail) Lines() []string {
	var out []string
	if t.n > logsMax {
		out = append(out, fmt.Sprintf("... %d earlier lines were not kept", t.n-logsMax))
	}
	for i := range t.kept {
		l := t.kept[(t.n+i)%len(t.kept)]
		out = append(out, logs.Format(l.at, l.text))
	}
	return out
}
