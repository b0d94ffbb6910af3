package labs

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/pool"
	"faultlab/labs/internal/diagnose"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	checkInterval  = 100 * time.Millisecond // cluster time between checks of whether to stop
	finalMax       = 30 * time.Second       // time limit of the final reads
	defaultTimeout = time.Second            // default of Request.Deadline
	finalReadDelay = 100 * time.Millisecond // delay after a final read that did not succeed
	brokenMax      = 100                    // the run ends once nodes have broken this many times
)

// Do performs one run. It generates the schedule, starts a cluster and warms it up, injects faults under load, heals them,
// continues the load during the recovery phase, does the final reads and judges the history. On a deterministic runtime, the
// same lab and options give the same run, byte for byte.
//
// When ctx ends, the load stops, faults are healed, and the history so far is judged. That is not an error; see Run.Stopped. A
// simulation or checker that does not finish within a few seconds of that is abandoned, and the verdict is unknown; but see
// Journal.Waiting. If a node fails to boot, the run ends before the warm-up.
//
// An error means that there is no run: the options are invalid, the runtime does not support the schedule (see nemesis), or the
// runtime failed for a reason other than its nodes. The exception is a [*Disagreement], which holds the run and
// names the folder in which Do saved it. An error that follows a safety violation or a crash does not replace that failure:
// Do returns the run so far, and Run.EndedEarly has the error.
func Do(ctx context.Context, lab Lab, o Options) (*Run, error) {
	return pool.Guard(ctx, func(ctx context.Context) (*Run, error) { return recordAndJudge(ctx, lab, o) })
}

func recordAndJudge(ctx context.Context, lab Lab, o Options) (*Run, error) {
	o, topology, err := o.resolved(lab)
	if err != nil {
		return nil, err
	}
	e := newEngine(lab, o, topology)
	e.run.actionOf = lab.Actions.Of
	if o.Real { // processes and containers must be removed, however long that takes
		err = e.record(ctx)
	} else if err = abandonable(ctx, nil, func() error { return e.record(ctx) }); err == errAbandoned {
		run := newEngine(lab, o, topology).run
		run.Stopped = true
		run.measure(lab, 0)
		run.unjudged(lab, "the run was interrupted, and the simulation was too slow to stop, so no history was kept")
		return run, nil
	}
	e.journal.wait()
	err = e.secrets().Error(err)
	switch {
	case context.Cause(ctx) == pool.ErrEvicted: // judging would need even more memory
		return nil, pool.ErrEvicted
	case err == nil:
		return e.judged(ctx)
	case !lab.Traits(o).Services:
		return nil, err
	case ctx.Err() != nil && e.run.Cluster == nil:
		e.run.Stopped = true
		e.run.Logs = e.keptLogs()
		e.run.measure(lab, 0)
		e.run.unjudged(lab, "the run was interrupted during start-up")
		return e.run, nil
	}
	return nil, e.aborted(err)
}

// aborted returns the error of a run that could not start or finish.
func (e *engine) aborted(err error) *Aborted {
	run := newEngine(e.lab, e.o, e.run.Topology).run
	run.Logs, run.abort = e.keptLogs(), err.Error()
	if run.Schedule = e.run.Schedule; run.Schedule == nil {
		run.Schedule = e.o.Plan
	}
	run.measure(e.lab, 0)
	run.Judge(e.lab)
	return &Aborted{Err: err, Seed: e.o.Seed, Run: run, unstarted: e.run.Cluster == nil}
}

// record starts the cluster, runs all phases, and closes the cluster.
func (e *engine) record(ctx context.Context) (err error) {
	lab, o, topology := e.lab, e.o, e.run.Topology
	began := time.Now()
	spec := e.notingViolations(o.spec(lab, topology, e.observer()))
	if lab.Internal.Tap != nil {
		spec.Tap, e.tapped = lab.Internal.Tap(topology)
	}
	if lab.Traits(o).Stdio {
		e.diagnoser = diagnose.New()
		spec.Tap = e.diagnoser.Tap(spec.Tap)
	}
	if o.Record.LogPatterns {
		e.run.LogPatterns = map[uint64]bool{}
	}
	spec.Tracer = e.startTrace()
	e.ground = lab.ground(topology, o)
	var target any // a cluster that can crash its first start needs the schedule before StartCluster returns
	var faults nemesis.Schedule
	generate := sync.OnceValue(func() (err error) {
		faults, e.run.Skipped, err = finalSchedule(lab, o, e.ground, target)
		e.run.omissions.PowerLoss = verdict.SkippedPowerLoss(e.run.Skipped)
		return err
	})
	spec.StartCrashes = func(cluster any) []nodes.ID {
		target = cluster
		_ = generate() // the second call returns the error
		return e.run.scheduleStartCrashes(faults)
	}
	e.reporter = e.startReports(ctx)
	e.cluster, err = o.StartCluster(ctx, spec)
	e.clusterStarted(err)
	if broken, ok := errors.AsType[*nodes.Broken](err); ok {
		e.run.Broken = append(e.run.Broken, broken)
		for _, f := range e.run.Schedule {
			e.h.Windows = append(e.h.Windows, history.Window{Kind: f.Kind, Form: f.Form, Nodes: names(f.Nodes), Took: true})
		}
		e.run.measure(lab, 0)
		return nil
	}
	if err != nil {
		return err
	}
	defer e.close()
	if c, waits := e.cluster.(interruptible); waits {
		c.Within(ctx)
	}
	target = e.cluster
	if err := generate(); err != nil {
		return err
	}
	e.run.Schedule = faults
	e.run.withoutActions = slices.ContainsFunc(faults, abandons)
	if len(e.run.Schedule) == 0 && lab.requestsFaults(o) {
		e.run.Skipped = append(e.run.Skipped, verdict.NoFaults)
		e.run.omissions.AllFaults = true
	}
	if lab.Internal.PollsLeader {
		awaitLeader(e.run.Schedule)
	}
	if lab.Workload != nil {
		e.work = lab.Workload(e.run.weakestTopology(lab), e.generator("workload"))
		e.createClients()
	}
	for _, c := range e.clients {
		c.run = e.run
	}
	w, observes := e.work.(demandObserver)
	if observes {
		w.Demand(o.Demands)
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
	if t := e.run.Traits(); !o.Real || t.Foreign && !t.Stdio { // the clock of an image starts when its containers are ready
		spent = 0
	}
	e.lengthen()
	o.Plan, o.Time = e.run.Schedule, e.o.Time
	if err := e.runPhases(ctx, lab.phases(o, spent)); err != nil {
		return e.unlessFailed(e.withPicks(err))
	}
	e.reporter.enter("stopping the nodes and judging", 0)
	if err := e.close(); err != nil {
		return e.unlessFailed(fmt.Errorf("close the cluster: %w", err))
	}
	return nil
}

// scheduleStartCrashes returns the nodes whose first start s crashes. It records only those faults, which are all that the
// run gets if the cluster does not start.
func (run *Run) scheduleStartCrashes(s nemesis.Schedule) (ids []nodes.ID) {
	branch := run.Options.Branch
	for i, f := range s {
		omitted := branch != nil && branch.At == 0 && slices.Contains(branch.Omit, i)
		if f.Is(nemesis.StartCrash) && !omitted {
			run.Schedule = append(run.Schedule, f)
			ids = append(ids, f.Nodes...)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// judged judges the recorded history and returns the run. The cluster is closed by then, or never started fully.
func (e *engine) judged(ctx context.Context) (*Run, error) {
	run := e.run
	run.made, run.Diagnostics = true, diagnosticsOf(e.diagnoser)
	run.journal = e.journal
	e.finishTrace()
	run.hideSecrets(e.secrets())
	// The checkers get copies of the run and the history, because a checker that is abandoned after an interrupt may
	// keep running.
	judged, h := *run, *run.History
	judged.History, h.Brief = &h, e.o.Record.Brief
	e.journal.finish(run, false)
	var patient func()
	if j := e.journal; j != nil && j.Waiting != nil {
		patient = func() { j.Waiting(j.finish(run, true)) }
	}
	err := abandonable(ctx, patient, func() error {
		judged.Judge(e.lab)
		if f := e.o.focus; (f == nil || !f.verdictOnly) && (!e.o.Record.Brief || judged.Verdict != history.Pass) {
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
	if e.o.Record.Brief && run.Verdict == history.Pass || e.o.focus != nil && !run.Has(e.o.focus.id) {
		run.recorded = nil
		return run, nil
	}
	run.Logs = e.keptLogs()
	if err := run.saveIfDisputed(e.lab); err != nil {
		return nil, err
	}
	return run, nil
}

// generator returns the random generator for the component of a run that the parameter concern names. The generators
// are independent, so using one does not affect another.
func generator(seed uint64, concern string) *rand.Rand { return rand.New(randomSource(seed, concern)) }

func randomSource(seed uint64, concern string) *rand.PCG {
	h := fnv.New64a()
	h.Write([]byte(concern))
	return rand.NewPCG(seed, h.Sum64())
}
