package labs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
)

// A Job is an external program, such as a test suite, that puts the load on a cluster instead of the lab's clients. It
// starts with the fault phase, and that phase ends when the job does. If Options.Time passes first, the faults are healed,
// and the job is stopped at the end of the recovery phase. All calls come from the cluster's event loop.
type Job interface {
	// Ended reports whether the job has ended and has reported its result as an event.
	Ended() bool
	// Stop requests the end of the job. Ended must become true within a bounded time.
	Stop()
	// Close kills the job if it still runs, and returns its output. It may be called more than once.
	Close() (output []byte)
}

// jobFile is the file of a run folder that holds Run.Output.
const jobFile = "command.log"

// A jobState holds the engine's state for a [Job]. It is nil in a run without a job, and its methods accept a nil
// receiver.
type jobState struct {
	Job
	closed    bool
	overtaken []int // indexes of the scheduled faults that had no effect because the job ended first

	quietUntil time.Duration // no fault starts before this time; see StagedJob
	suppressed []int         // indexes of the faults that were due before quietUntil
}

func (j *jobState) ended() bool { return j != nil && (j.closed || j.Ended()) }

// overtakes reports whether the job ended before the i-th fault could take effect. If so, it records that fault.
func (j *jobState) overtakes(i int, w nemesis.Window, healing bool) bool {
	suppressed := j != nil && slices.Contains(j.suppressed, i)
	if !suppressed && (!healing || !j.ended() || w.Strike.Took) {
		return false
	}
	j.overtaken = append(j.overtaken, i)
	return true
}

// startJob starts the lab's job, if it has one.
func (e *engine) startJob(ctx context.Context) error {
	if e.lab.Internal.Job == nil || ctx.Err() != nil {
		return nil
	}
	job, err := e.lab.Internal.Job(e.cluster, e)
	if err == nil {
		e.job = &jobState{Job: job}
	}
	return err
}

// closeJob ends the job at once, and keeps its output.
func (e *engine) closeJob() {
	if e.job != nil {
		e.run.Output, e.job.closed = e.job.Close(), true
	}
}

// stopJob stops a job that has outlasted the recovery phase, and waits for its result.
func (e *engine) stopJob(ctx context.Context, end time.Duration) error {
	if e.job == nil || e.job.Ended() || ctx.Err() != nil {
		return nil
	}
	e.job.Stop()
	for !e.job.Ended() && ctx.Err() == nil && !e.tooManyCrashes() {
		if err := e.step(e.cluster.Now()+checkInterval, end); err != nil {
			return err
		}
	}
	return nil
}

// dropOvertaken removes from the run the faults that had no effect because the job ended first. It keeps one fault for each
// kind that the user named and that was never injected, and at least one fault. The saved run then shows them as unmet.
func (e *engine) dropOvertaken() {
	if e.job == nil || len(e.job.overtaken) == 0 {
		return
	}
	run, all, dropped := e.run, e.run.Schedule, e.job.overtaken
	slices.Sort(dropped)
	why := "the command ended"
	if len(e.job.suppressed) > 0 {
		why = "a command stopped the faults"
	}
	keep := func(matches func(nemesis.Fault) bool) {
		first := slices.IndexFunc(dropped, func(i int) bool { return matches(all[i]) })
		if first < 0 || slices.ContainsFunc(without(all, dropped), matches) {
			return
		}
		f, now := all[dropped[first]], e.cluster.Now()
		e.h.Windows = append(e.h.Windows, history.Window{Kind: f.Kind, Form: f.Form, Start: now, End: now, Why: why + " first"})
		dropped = slices.Delete(dropped, first, first+1)
	}
	for _, name := range e.namedFaults() {
		keep(func(f nemesis.Fault) bool { return f.Is(name) })
	}
	keep(func(nemesis.Fault) bool { return true })
	run.Schedule, run.Struck, run.Taken = without(all, dropped), without(run.Struck, dropped), without(run.Taken, dropped)
	if e.o.Plan != nil && len(dropped) > 0 {
		run.Skipped = append(run.Skipped, fmt.Sprintf("%s before %d of the %d planned faults", why, len(dropped), len(all)))
	}
}

// namedFaults returns the kinds of fault that --nemesis or the plan names, with their forms if those are named too.
func (e *engine) namedFaults() (names []string) {
	if slices.Equal(e.o.Nemesis, []string{planned}) {
		for _, f := range e.run.Schedule {
			names = append(names, verdict.FaultName(f.Kind, f.Form))
		}
	} else if e.o.named() {
		for _, spec := range e.o.Nemesis {
			k, form, _ := e.ground.Parse(spec) // the schedule was generated from it
			names = append(names, verdict.FaultName(k.Name, form))
		}
	}
	return names
}

// without returns a copy of list without the elements at the sorted indexes.
func without[S ~[]E, E any](list S, indexes []int) (kept S) {
	for i, element := range list {
		if _, found := slices.BinarySearch(indexes, i); !found {
			kept = append(kept, element)
		}
	}
	return kept
}

// Timing of the faults of a job.
const (
	firstRound   = 3 * time.Second
	longestRound = 5 * time.Minute
	fullRounds   = 12                     // that many rounds of the longest length are generated; later rounds repeat them
	roundLead    = 400 * time.Millisecond // from the start of a round to its first fault
	roundGap     = 5 * time.Second        // the longest fault-free time after a round
	rebuildGap   = 10 * time.Second       // added after a round in which a node lost data, as package nemesis requires
)

// jobSchedule generates the faults of a run whose length is not known in advance. It concatenates schedules, called
// rounds, that double in length. A job of a few seconds thus gets short faults at once, and a long job gets faults of
// the usual length.
func jobSchedule(lab Lab, o Options, g nemesis.Ground, cluster any) (s nemesis.Schedule, skipped []string, err error) {
	lab.Internal.Job, lab.Workload = nil, nil       // rounds with cues cannot be concatenated
	if slices.Equal(o.Nemesis, []string{"swarm"}) { // every round has the same subset
		lab.Faults, o.Nemesis = nemesis.Swarm(generator(o.Seed, "swarm"), lab.Faults), []string{"all"}
	}
	var start, longest time.Duration
	firsts := map[string]nemesis.Fault{} // of each user-defined fault
	var cycle []nemesis.Schedule         // the rounds of the longest length
	for n, length := 0, firstRound; o.Time-start >= time.Second; n++ {
		round := o.round(n, min(length, o.Time-start))
		var faults nemesis.Schedule
		var notes []string
		if full := round.Time == longestRound; full && len(cycle) == fullRounds {
			faults = cycle[n%fullRounds]
		} else if faults, notes, err = schedule(lab.rotated(round.Seed), round, g, cluster); full && err == nil {
			cycle = append(cycle, faults)
		}
		tight := errors.As(err, new(*Invalid)) || err == nil && len(faults) == 0 && length < longestRound
		switch {
		case tight && round.Time < o.Time-start:
			length *= 2
			continue
		case tight && start > 0: // the rest of the time is too short
			return s, skipped, nil
		case round.Time > longest:
			skipped, longest = notes, round.Time
		}
		if err != nil || len(faults) == 0 {
			return s, skipped, err
		}
		early := max(0, faults[0].At-roundLead)
		for _, f := range faults {
			f.At += start - early
			if first, again := firsts[f.Form]; f.Kind == nemesis.Custom && !again {
				firsts[f.Form] = f
			} else if f.Kind == nemesis.Custom && (nemesis.Schedule{first, f}).Validate(g, o.Time) != nil {
				continue // a run may have it only once
			}
			s = append(s, f)
		}
		if start += round.Time - early + min(round.Time/2, roundGap); slices.ContainsFunc(faults, losesData) {
			start += rebuildGap
		}
		length = min(2*length, max(longestRound, length))
	}
	return s, skipped, nil
}

// rotated returns a copy of the lab in which the seed decides which fault comes first in the fault list. A short round
// of [jobSchedule] may have time only for the first fault.
func (lab Lab) rotated(seed uint64) Lab {
	if len(lab.Faults) > 0 {
		first := seed % uint64(len(lab.Faults))
		lab.Faults = slices.Concat(lab.Faults[first:], lab.Faults[:first])
	}
	return lab
}

// round returns the options from which the n-th round of a job's faults is generated.
func (o Options) round(n int, length time.Duration) Options {
	mix := func(seed uint64) uint64 { return generator(seed, fmt.Sprint("round ", n)).Uint64() }
	o.Time, o.Seed, o.Vary = length, mix(o.Seed), slices.Clone(o.Vary)
	for i, seed := range o.Vary {
		o.Vary[i] = mix(seed)
	}
	return o
}

// losesData reports whether f destroys data that its nodes had synced.
func losesData(f nemesis.Fault) bool {
	k, ok := nemesis.Find(f.Kind)
	return ok && k.Takes != nil && k.Takes(f) == nemesis.Promises
}
