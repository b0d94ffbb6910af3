package training

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	"faultlab/nodes/designs/training"
)

// This file judges when generations changed, and how many steps and how much time the changes cost.

const (
	slowestStep = 500 * time.Millisecond // the time allowed for a step on the fewest workers
	interval    = training.CheckpointEvery * slowestStep

	repeatedMost  = training.CheckpointEvery + 10 // steps: one interval, and those done while a failure is detected
	discardedMost = 5                             // the steps that may complete while a planned change takes effect
	joinsWithin   = interval + training.SilentAfter
)

// resumesWithin returns the time within which training must resume after a failure. It covers the detection of the
// failure, an election, and the loading of a checkpoint.
func resumesWithin(t nodes.Topology) time.Duration {
	return judging.Failover(t) + 2*training.SilentAfter
}

// preemptsWithin returns how long a job of higher priority may wait to run: until the next checkpoint, plus the time to
// resume after one failure.
func preemptsWithin(t nodes.Topology) time.Duration { return interval + resumesWithin(t) }

// recoveries returns the intervals of [facts.waits], divided into one for each failure. A fault is a new failure only if
// the coordinators have formed a generation since the previous one, so a stuck job gets no more time.
func (f *facts) recoveries() (all []span) {
	var starts []time.Duration
	for _, w := range labs.Harmful(f.h.Windows) {
		starts = append(starts, w.Start)
	}
	slices.Sort(starts)
	for _, s := range f.waits() {
		for _, at := range starts {
			formed := func(g *generation) bool { return s.from < g.at && g.at < at }
			if s.from < at && at < s.to && slices.ContainsFunc(f.generations, formed) {
				all = append(all, span{s.from, at})
				s.from = at
			}
		}
		all = append(all, s)
	}
	return all
}

func littleRedone(f *facts) history.Result {
	connected := f.connected()
	for _, w := range f.recoveries() {
		for _, s := range connected {
			if w.meet(s) > f.resumes {
				return history.Refuted(nil,
					"no training step completed from %s to %s, although enough nodes were connected from %s to %s",
					seconds(w.from), seconds(w.to), seconds(s.from-f.resumes), seconds(s.to))
			}
		}
	}
	applies := func(at time.Duration) bool {
		return !f.leaderless(at) && slices.ContainsFunc(connected, func(s span) bool { return s.from <= at && at <= s.to })
	}
	failures, most := 0, 0
	for _, g := range f.generations {
		for i, at := range g.done {
			if unsaved := g.From + i + 1 - f.savedBy(g.Job, at); unsaved > repeatedMost && applies(at) {
				return history.Refuted(nil,
					"at %s, %d steps of job %s were not yet in a checkpoint, which is more than a failure may lose",
					seconds(at), unsaved, g.Job)
			}
		}
		if !g.Lost || !applies(g.at) {
			continue
		}
		if failures++; g.discarded > repeatedMost {
			return history.Refuted(nil, "the change to worker generation %d at %s discarded %d training steps",
				g.Generation, seconds(g.at), g.discarded)
		}
		most = max(most, g.discarded)
	}
	r := history.Passed("training resumed in time after %s, and repeated at most %s per failure",
		plural.Count(failures, "failure"), plural.Count(most, "step"))
	return judging.EnoughInFault(r, failures, 1, "workers failed while enough nodes were connected")
}

func inTurn(f *facts) history.Result {
	connected := f.connected()
	for _, t := range f.first {
		if slices.ContainsFunc(connected, func(s span) bool { return s.from <= t.since && t.at <= s.to }) {
			return history.Refuted(nil,
				"job %s completed a step at %s, although job %s has a higher priority and had waited since %s",
				t.before, seconds(t.at), t.job, seconds(t.since))
		}
	}
	urgent := 0
	for i, g := range f.generations {
		if i > 0 && g.Task.Priority > f.generations[i-1].Task.Priority {
			urgent++
		}
	}
	return judging.EnoughInFault(history.Passed("%s preempted a job of lower priority",
		plural.Count(urgent, "job")), urgent, 1,
		"jobs preempted a job of lower priority")
}

// limitAt returns the limit on workers that was in force at the given time.
func (f *facts) limitAt(at time.Duration) limit {
	last := limit{workers: training.Most}
	for _, l := range f.limits {
		if l.at <= at {
			last = l
		}
	}
	return last
}

// asResized judges G10: no generation starts with more workers than the administrator's limit. It allows 1 s after a new
// limit, in which a generation that was proposed under the old limit may start.
func asResized(f *facts) history.Result {
	judged := 0
	for _, g := range f.generations {
		l := f.limitAt(g.at)
		if l.workers == training.Most || g.at < l.at+time.Second {
			continue
		}
		if judged++; g.workers() > l.workers {
			return history.Refuted(nil, "worker generation %d started at %s with %d workers, but the limit had been %d since %s",
				g.Generation, seconds(g.at), g.workers(), l.workers, seconds(l.at))
		}
	}
	r := history.Passed("the administrator's limit on workers was respected by %s",
		plural.Count(judged, "worker generation"))
	return judging.EnoughInFault(r, judged, 1, "worker generations started while the number of workers was limited")
}

func usesAllWorkers(f *facts) history.Result {
	judged := 0
	for _, c := range f.kept {
		since := c.at - joinsWithin
		g, l := f.during(since), f.limitAt(since)
		if g == nil || g != f.during(c.at) || l != f.limitAt(c.at-1) || !f.faultFree(since, c.at, anyNode) {
			continue
		}
		if judged++; g.workers() != l.workers {
			return history.Refuted(nil, "worker generation %d had %d workers at %s, although %d had been allowed and available since %s",
				g.Generation, g.workers(), seconds(c.at), l.workers, seconds(since))
		}
	}
	r := history.Passed("the job was using all the workers that it was allowed at %s",
		plural.Count(judged, "checkpoint"))
	return judging.EnoughFaultFree(f.h, r, judged, 1, "checkpoints were taken after a long enough fault-free period")
}

func endsForAReason(f *facts) history.Result {
	for _, g := range f.generations {
		since := g.at - f.failover
		hit := slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
			cause := degrades(w) || (judging.SkewsClocks | judging.Reorders).Has(w.Kind) || hits(w, isWorker)
			return cause && w.Took && w.Start <= g.at && until(w) > since
		})
		if g.Lost && !hit && !f.crashedIn(f.generation(g.Generation-1), g.at) {
			return history.Refuted(nil,
				"the workers were reassigned (generation %d) at %s, although no worker had a fault",
				g.Generation, seconds(g.at))
		}
		if !g.Lost && g.discarded > discardedMost && f.faultFree(since, g.at, anyNode) {
			return history.Refuted(nil,
				"the change to worker generation %d at %s discarded %d training steps, although no fault was active",
				g.Generation, seconds(g.at), g.discarded)
		}
	}
	r := history.Passed("workers were reassigned only after a fault or for a planned change (%s)",
		plural.Count(len(f.generations), "worker generation"))
	return judging.EnoughFaultFree(f.h, r, len(f.generations), 3, "worker generations started")
}

// crashedIn reports whether a worker of g crashed between the start of g and the given time. The worker's weights were
// only in memory, so g must be replaced, however long the coordinators are unable to do so. g may be nil.
func (f *facts) crashedIn(g *generation, by time.Duration) bool {
	hosts := func(id string) bool { return slices.Contains(g.Hosts, nodes.ID(id)) }
	return g != nil && slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		during := w.Took && w.Start <= by && w.End > g.at
		return during && judging.Crashes.Has(w.Kind) && slices.ContainsFunc(w.Down, hosts)
	})
}

// idle checks the part of the run that starts judging.Recovery after the last heal. It describes one period in which an
// unfinished job completed no step, or ran on fewer than the maximum number of workers. Only periods longer than the
// constant named pace count. idle returns nil if there is no such period.
func (f *facts) idle() []string {
	late := span{f.h.Healed + judging.Recovery, f.h.End}
	for _, s := range f.waits() {
		if s.meet(late) > pace {
			return []string{"no training step completed from " + seconds(s.from).Text + " to " + seconds(s.to).Text}
		}
	}
	for i, g := range f.generations {
		busy := span{g.at, f.h.End}
		if g.over > 0 {
			busy.to = g.over
		} else if i+1 < len(f.generations) {
			busy.to = f.generations[i+1].at
		}
		if g.workers() < training.Most && busy.meet(late) > pace {
			return []string{g.String() + ", still had only " + plural.Count(g.workers(), "worker")}
		}
	}
	return nil
}

// missingChunks lists the stores that lack a chunk of a job's last checkpoint at the end of the run. It ignores
// checkpoints that completed in the last 4 s of the run. It returns nil if a fault affected the network, a store or a
// coordinator in those 4 s.
func (f *facts) missingChunks() (all []string) {
	due := f.h.End - 4*time.Second
	if !f.faultFree(due, f.h.End, isServer) {
		return nil
	}
	last := map[string]checkpoint{}
	for _, c := range f.kept {
		if c.at < due {
			last[c.job] = c
		}
	}
	for _, m := range f.h.Members {
		if m.ID[0] != store {
			continue
		}
		wiped := time.Duration(0)
		for _, w := range f.h.Windows {
			if w.Took && w.Kind == "wipe" && slices.Contains(w.Nodes, m.ID) {
				wiped = max(wiped, w.Start)
			}
		}
		for _, job := range slices.Sorted(maps.Keys(last)) {
			for rank, sum := range last[job].sums {
				if f.stored[training.Stored{Job: job, Step: last[job].step, Rank: rank, Sum: sum}][m.ID] <= wiped {
					all = append(all, m.ID+" lacks a chunk of the last checkpoint of job "+job)
					break
				}
			}
		}
	}
	return all
}
