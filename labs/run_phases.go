package labs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	lastPart  = 9 * time.Second         // fault-free time at the end of a bounded run
	lastReads = 2500 * time.Millisecond // reserved at its end for outstanding replies and the final reads
	lastRest  = 400 * time.Millisecond  // reserved at its end for stopping the nodes and judging
)

// phases holds the cluster times at which the phases of a run end at the latest.
type phases struct {
	warm, safety, calm, end time.Duration
	rest                    time.Duration // length of the recovery phase, unless the workload settles sooner
	bounded                 bool
}

// bounded reports whether the run must end within Defaults.Over after Options.Time. A run with an explicit Options.Calm is not
// bounded, so it gets its whole recovery phase.
func (lab Lab) bounded(o Options) bool { return lab.Defaults.Over > 0 && o.Real && o.Calm == 0 }

// faultPhase returns the length of the phase in which faults are injected (the safety phase). The faults of
// Options.Plan may use all of Options.Time on every runtime; recovery then gets the remainder of Defaults.Over.
func (lab Lab) faultPhase(o Options) time.Duration {
	if !lab.bounded(o) {
		return o.Time
	}
	return max(o.Time-lastPart, o.Time*3/5, o.lastHeal())
}

// lastHeal returns when the last fault of the plan ends, counted from the start of the fault phase.
func (o Options) lastHeal() (end time.Duration) {
	if o.Plan.Cued() { // its times may move
		return o.Time
	}
	for _, f := range o.Plan {
		end = max(end, min(f.At+f.For, o.Time))
	}
	return end
}

// warmUp returns the length of the phase before the first fault.
func (lab Lab) warmUp() time.Duration { return cmp.Or(lab.Defaults.WarmUp, 5*time.Second) }

// phases computes when each phase of a run ends. The parameter spent is the time that the cluster took to start. If the
// run's total time is limited (see [Lab.bounded]), a slow start first uses up the spare time, then the time after the
// last fault, then half of the recovery phase, and only then the time of faults.
func (lab Lab) phases(o Options, spent time.Duration) (p phases) {
	p.warm = lab.warmUp()
	p.safety = p.warm + lab.faultPhase(o)
	p.rest = cmp.Or(o.load.Recovery, o.Calm, lab.Defaults.Calm, 20*time.Second)
	p.calm = p.safety + p.rest
	p.end = p.calm + finalMax
	if p.bounded = lab.bounded(o); p.bounded {
		p.end = o.Time + lab.Defaults.Over - lastRest
		p.rest = min(p.rest, p.end-lastReads-p.safety)
		p.end = max(p.end-spent, lastReads)
		p.calm = p.end - lastReads
		needed := min(p.warm+o.lastHeal(), p.calm-p.rest/2)
		p.safety = min(p.safety, max(p.warm, p.calm-p.rest, needed), p.calm)
	}
	return p
}

// recoveryEnd returns when the recovery phase ends. If the run's total time is limited, the phase is extended by the
// time lost to a busy machine, as far as that limit allows.
func (p phases) recoveryEnd(healed, lost time.Duration) time.Duration {
	if p.bounded {
		return min(healed+p.rest+lost, p.calm)
	}
	return healed + p.rest
}

// finalTime returns the time limit of the final reads, which start now.
func (e *engine) finalTime(p phases) time.Duration {
	limit := min(finalMax, p.end-e.cluster.Now())
	if e.o.Real && !p.bounded { // slow restarts on a busy machine must not use up the time of the reads
		limit = finalMax
	}
	if r, slow := e.work.(SlowReader); slow && !p.bounded {
		limit += max(0, r.FinalTime()-finalMax)
	}
	return limit
}

// shortenedBy returns the phases after the fault phase has been shortened by the given time.
func (p phases) shortenedBy(by time.Duration) phases {
	p.safety, p.calm, p.end = p.safety-by, p.calm-by, p.end-by
	return p
}

// measure records that the fault phase of a run lasted for d, or for its planned length if that is shorter.
func (run *Run) measure(lab Lab, d time.Duration) {
	o := run.Options
	o.Plan, o.Real = run.Schedule, o.realTime()
	planned := lab.faultPhase(o)
	d = min(max(d, 0), planned)
	run.unused, run.cut = o.Time-d, 0
	if lab.bounded(o) && !run.Stopped && !run.tooManyCrashes() {
		run.cut = planned - d
	}
}

// Injected returns how long the phase with faults really lasted, and how many faults took effect in it. The phase is
// shorter than Options.Time if the run ended early, or if Defaults.Over bounds the run.
func (run *Run) Injected() (phase time.Duration, faults int) {
	for _, w := range run.History.Windows {
		if w.Took {
			faults++
		}
	}
	return run.Options.Time - run.unused, faults
}

// Shortened returns a note if the phase with faults was cut short and Run.Reason does not say so, and "" otherwise.
func (run *Run) Shortened() string {
	if !strings.Contains(run.Reason, run.EndedEarly) {
		return run.EndedEarly
	}
	if run.cut == 0 {
		return ""
	}
	phase, _ := run.Injected()
	return fmt.Sprintf("a slow start-up cut the fault phase from %.1f s to %.1f s; with --calm, each phase gets its full time",
		(phase + run.cut).Seconds(), phase.Seconds())
}

// incomplete returns why a run with a shortened phase did not test its schedule, and "" if it did. A fault that ended
// early counts only if the user chose its duration.
func (run *Run) incomplete() string {
	if run.cut == 0 {
		return ""
	}
	phase, _ := run.Injected()
	chosen := slices.ContainsFunc(run.Options.Nemesis, func(spec string) bool {
		return spec == planned || strings.Contains(spec, ":for=")
	})
	dropped, ended := 0, 0
	for _, f := range run.Schedule {
		if f.At >= phase {
			dropped++
		} else if f.At+f.For > phase {
			ended++
		}
	}
	if dropped == 0 && (ended == 0 || !chosen) {
		return ""
	}
	return fmt.Sprintf("a slow start-up left no time for the whole schedule (faults scheduled: %d, not injected: %d, ended early: %d)",
		len(run.Schedule), dropped, ended)
}
