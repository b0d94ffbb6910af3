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
	slice     = 100 * time.Millisecond // how far the loop runs before it looks whether it is to stop
	finalMax  = 30 * time.Second       // for the final reads: what is not read by then will not be
	patience  = time.Second            // the deadline of a Request that names none
	pause     = 100 * time.Millisecond // before a final read that did not succeed is followed by the next
	brokenMax = 100                    // a cluster that broke so often is not run on
	logsMax   = 4000                   // lines kept of each node, the last ones
)

// Do does one run: it draws the schedule, starts a cluster, warms it up, loads it while the nemesis strikes, heals
// everything, loads it in calm, reads everything back and judges what came of it. The same lab and options give the
// same run, to the byte, on a runtime that is deterministic.
//
// When ctx ends the load stops, faults are healed, and what was recorded is judged; that is not an error, see Run.Stopped.
// A simulation or a judgement that does not end within seconds of that is abandoned, and the verdict is unknown.
// A node that does not even boot ends the run before it began. An error means that there is no run: bad options, a
// schedule that the runtime cannot do (see nemesis), or a runtime that failed in a way that is not its nodes' fault.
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
	return nil, &Aborted{Err: err, Seed: o.Seed, Logs: e.keptLogs()}
}

// resolved returns the options with their defaults, and the topology that they select.
func (o Options) resolved(lab Lab) (Options, nodes.Topology, error) {
	o = o.filled(lab)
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
	e := &engine{lab: lab, o: o, h: &history.History{}, logs: map[nodes.ID]nodeLog{}, wishes: map[string]*wish{}, doing: map[string]*wish{}}
	e.run = &Run{Lab: lab.Name, Edition: lab.Edition, Options: o, Topology: topology, History: e.h, Reached: map[string]int{}, Logs: map[nodes.ID][]string{}}
	e.run.Description, e.run.Variant, e.run.AsCall, e.run.Readable = lab.Description, lab.Variant, lab.AsCall, lab.Readable
	for _, m := range topology.Members {
		e.h.Members = append(e.h.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	return e
}

// record starts the cluster, leads it through all phases, and closes it.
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
		e.employ()
	}
	if g, ok := e.work.(Guest); ok && o.foreign() {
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
	if err := e.live(ctx, lab.phases(o, spent)); err != nil {
		return err
	}
	if err := e.close(); err != nil {
		return fmt.Errorf("close the cluster: %w", err)
	}
	return nil
}

// judged judges what was recorded, of a cluster that is closed or never was whole.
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

// filled returns the options with the lab's defaults, or the engine's own, where they say nothing.
func (o Options) filled(lab Lab) Options {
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

// generator returns the generator of one concern of a run. One more draw from it changes no other.
func generator(seed uint64, concern string) *rand.Rand {
	h := fnv.New64a()
	h.Write([]byte(concern))
	return rand.New(rand.NewPCG(seed, h.Sum64()))
}

// An engine is a run being made. Everything in it belongs to the cluster's event loop.
type engine struct {
	lab     Lab
	o       Options
	cluster Cluster
	ground  nemesis.Ground
	work    Workload
	clients []*client
	run     *Run
	h       *history.History
	logs    map[nodes.ID]nodeLog
	phase   history.Phase
	loading bool
	closed  bool
	wishes  map[string]*wish // the last operation asked for, by name and group
	doing   map[string]*wish // those that are not yet done
	healing bool             // the phase with faults is over
	sequels []*sequel
	steps   *steps      // nil unless the schedule waits for some
	helm    *Helm       // nil unless the run is steered
	leaders *leaderPoll // nil unless the leader is polled
	job     *jobState   // nil unless the lab has a Job

	violated bool       // a reply has violated the protocol
	stagger  *stagger   // nil unless the load is staggered
	tapped   func() any // nil unless the lab has a Tap

	generators map[string]*rand.Rand // of the load, by concern

	tracer      nodes.Tracer    // nil unless the run is traced; the recorder, or a *trace.Buffer on real time
	recorder    *trace.Recorder // nil unless a simulation is traced
	traceSource trace.Source
	diagnoser   *diagnoser // nil unless the nodes are a user's program
}

// live leads the cluster through its phases.
func (e *engine) live(ctx context.Context, p phases) error {
	end := p.calm
	e.h.Ops = make([]history.Op, 0, min(e.o.Rate*int(p.end/time.Second), 1<<17))
	e.phase, e.loading = history.WarmUp, true
	e.startLoad()
	e.pollLeader()
	if err := e.until(ctx, p.warm, end); err != nil {
		return err
	}
	e.phase = history.Safety
	if err := e.startJob(ctx); err != nil {
		return err
	}
	// What must be undone is undone even when the run is interrupted.
	steady := context.WithoutCancel(ctx)
	strikes := e.unleash(steady)
	if e.o.Steer != nil {
		e.steered(steady, strikes, p.safety)
	}
	if err := e.until(ctx, p.safety, end); err != nil {
		return err
	}
	lasted := min(e.cluster.Now(), p.safety) - p.warm
	if e.helm != nil {
		p = p.less(p.safety - e.helm.release())
	}
	e.healing = true
	if ctx.Err() != nil {
		e.closeJob()
	}
	var err error
	if e.h.Windows, err = strikes.heal(steady); err != nil {
		return err
	}
	e.unwatch()
	if err := e.settleCalls(ctx, strikes, end); err != nil {
		return err
	}
	e.amend()
	e.dropOvertaken()
	e.h.Healed = e.cluster.Now()
	e.phase = history.Recovery
	if err := e.calm(ctx, p, end); err != nil {
		return err
	}
	if err := e.stopJob(ctx, end); err != nil {
		return err
	}
	if err := e.stopLoad(ctx, end); err != nil {
		return err
	}
	if ctx.Err() == nil && !e.wrecked() {
		e.phase = history.Final
		for _, c := range e.clients {
			c.reading, c.owed = true, 0
			c.proceed() // if it is busy, by a clock that is not exact or a script that lags, it reads when that is done
		}
		if err := e.quiet(ctx, e.finalTime(p), end); err != nil {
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

// stopLoad makes the clients send no more requests, and waits for the operations that are under way.
func (e *engine) stopLoad(ctx context.Context, end time.Duration) error {
	e.loading = false
	last := e.cluster.Now() + patience
	for _, c := range e.clients {
		if c.busy {
			last = max(last, c.giveUp)
		}
	}
	return e.quiet(ctx, last-e.cluster.Now(), end)
}

// until runs the cluster to that time, or until ctx ends or the cluster is wrecked.
func (e *engine) until(ctx context.Context, to, end time.Duration) error {
	for now := e.cluster.Now(); now < to && ctx.Err() == nil && !e.wrecked() && !e.helm.left() && !e.job.ended(); now = e.cluster.Now() {
		if err := e.step(min(now+slice, to), end); err != nil {
			return err
		}
	}
	return nil
}

// calm runs the cluster to the end of the recovery phase, or until a workload that can tell has seen enough.
func (e *engine) calm(ctx context.Context, p phases, end time.Duration) error {
	if e.lab.Defaults.Staggered {
		return e.idle(ctx, p.rest, end)
	}
	s, tells := e.work.(Settler)
	loaded := func() bool { return e.work != nil || e.job != nil && !e.job.Ended() }
	for ctx.Err() == nil && loaded() && !e.wrecked() && !(tells && (len(e.run.Broken) > 0 || s.Settled())) {
		now, to := e.cluster.Now(), p.calmed(e.h.Healed, e.lost(e.h.Healed))
		if now >= to {
			break
		}
		e.count(now)
		if err := e.step(min(now+slice, to), end); err != nil {
			return err
		}
	}
	return nil
}

// count notes, once a second, how many messages members have sent each other.
func (e *engine) count(now time.Duration) {
	c, counts := e.cluster.(Carrier)
	if n := len(e.h.Carried); counts && (n == 0 || now-e.h.Carried[n-1].At >= time.Second) {
		e.h.Carried = append(e.h.Carried, history.Carried{At: now, Messages: c.Carried()})
	}
}

// lost is how long, since then, the machine was too busy for the lab or its nodes.
func (e *engine) lost(since time.Duration) (sum time.Duration) {
	for _, s := range e.stalls() {
		sum += max(0, s.End-max(s.Start, since))
	}
	return sum
}

// stalls are the times in which the machine was too busy, as far as its cluster can tell.
func (e *engine) stalls() (all []history.Stall) {
	if c, ok := e.cluster.(interface{ Stalls() [][2]time.Duration }); ok {
		for _, s := range c.Stalls() {
			all = append(all, history.Stall{Start: s[0], End: s[1]})
		}
	}
	return all
}

// quiet runs the cluster until no client has anything under way or to do, for so long at most.
func (e *engine) quiet(ctx context.Context, atMost, end time.Duration) error {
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
	for now := e.cluster.Now(); now < to && !idle() && ctx.Err() == nil && !e.wrecked(); now = e.cluster.Now() {
		if err := e.step(min(now+slice, to), end); err != nil {
			return err
		}
	}
	return nil
}

// step runs the cluster to that time. Nodes that break are noted, and the others run on.
func (e *engine) step(to, end time.Duration) error {
	for {
		err := e.cluster.Run(to)
		if broken := (*nodes.Broken)(nil); errors.As(err, &broken) {
			e.run.Broken = append(e.run.Broken, broken)
			if e.wrecked() {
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

// wrecked says that the cluster broke so often that the run ends here, to be judged.
func (e *engine) wrecked() bool { return e.run.wrecked() || e.violated && len(e.run.Broken) > 0 }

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

// Event, Reached and Log make the engine the observer of its cluster.
func (e *engine) Event(at time.Duration, node nodes.ID, event any) {
	e.h.Events = append(e.h.Events, history.Event{At: at, Node: string(node), Event: event})
	if e.tracer != nil {
		e.tracer.Record(nodes.Action{At: at, Kind: trace.Emit, Node: node, Body: event})
	}
	e.took(event, node)
}

// Reached counts a probe.
func (e *engine) Reached(node nodes.ID, probe string) {
	e.run.Reached[probe]++
	e.run.trail.add(probe)
	if e.tracer != nil && e.cluster != nil {
		e.tracer.Record(nodes.Action{At: e.cluster.Now(), Kind: trace.Probe, Node: node, Body: probe})
	}
	e.took(probe, node)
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

// A tail is the last lines of a log.
type tail struct {
	kept []logLine
	n    int // how many there were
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

// Lines returns what was kept, each with its time in seconds.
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
