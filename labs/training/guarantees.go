package training

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/training"
	"faultlab/nodes/training/model"
)

func guarantees(t nodes.Topology, o *oracle) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says, needs string, c checker.Checker) labs.Guarantee {
		g := labs.Guarantee{ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Inside: true, Checker: c}
		if needs != "" {
			g.Exercised = labs.Lacks("no fault of this run is one of these: "+needs, func(f nemesis.Fault) bool { return slices.ContainsFunc(strings.Fields(needs), f.Is) })
		}
		return g
	}
	all := []labs.Guarantee{
		promise("G1", "same-weights", "The weights after each step are, to the bit, those of one process that does all ranks in a loop.", "", checker.Oracle{
			AtLeast: 100 * training.Ranks, Answers: func(h *history.History) ([]checker.Answer, error) { return known.In(h).stepped(o), nil },
		}),
		promise("G2", "sample-once", "Each sample of an epoch is in one step that counts, and in that once.", ends+" ops:resize ops:preempt", known.Judge(once)),
		promise("G3", "whole-checkpoint", "What is logged as whole can be loaded, all of one step, after power loss everywhere or the loss of a store.", ends+" ops:resize ops:preempt", known.Judge(func(f *facts) history.Result {
			for _, c := range f.kept {
				if c.thin > 0 {
					return history.Refuted(nil, "%s's checkpoint after step %d was logged as whole at %.3f s, and %d of its chunks were not on two stores", c.job, c.step, c.at.Seconds(), c.thin)
				}
			}
			if f.forgot != "" {
				return history.Refuted(nil, "%s", f.forgot)
			}
			if lacks := f.lacks(); lacks != "" {
				return history.Refuted(nil, "%s", lacks)
			}
			r := checker.Oracle{Answers: func(*history.History) ([]checker.Answer, error) { return f.loads(o), nil }}.Check(f.h)
			return judging.EnoughInFault(judging.EnoughFaultFree(f.h, r, len(f.kept), 10, "checkpoints were whole"), f.restarts(), 2, "generations began with a checkpoint")
		})),
		promise("G4", "fenced-members", "Nothing sent under an older generation enters a step.", "pause partition", known.Judge(fenced)),
		promise("G5", "little-redone", "While 4 workers, two stores and a majority of G hear each other, and did for 5 s before, a failure costs at most 20 steps done again, and 5 s until steps go on (slow and lossy links apart).", ends, known.Judge(little)),
		promise("G6", "memory-bound", "No worker holds in memory more than half of what the job's weights, gradients and moments take.", "ops:resize", known.Judge(bounded)),
		promise("G7", "it-learns", "After 200 steps, compressed or not, the loss on unseen text is below that of letter frequencies.", "", checker.Func(learns)),
		promise("G8", "in-turn", "A job has the workers within 10 s of coming if no other one has as high a priority, in the times that G5 speaks of.", "ops:preempt", known.Judge(inTurn)),
		promise("G9", "told-of-its-own", "Whoever asks how far a job is hears of that job alone: the one that was submitted, its workers and its steps.", "", known.Judge(ownJob)),
		promise("G10", "as-resized", "A generation has no more workers than the administrator allows, and 6 s after the last fault no fewer.", "ops:resize", known.Judge(resized)),
		promise("G11", "up-to-date", "While nothing is wrong with coordinators and stores, whoever asks is answered, and not by what was so more than 2 s ago; stores answer by a new checkpoint after 0.3 s.", "", known.Judge(upToDate)),
		promise("G12", "saved-on-request", "While nothing is wrong, whoever asks for a checkpoint has one within 3 s, of a step that is no more than 4 ahead; each checkpoint is whole 0.1 s after its step, though a store is gone.", "", known.Judge(saved)),
		promise("G13", "ends-for-a-reason", "A generation ends early only where a worker was gone, slow or cut off; for what is but better, at most 5 steps are done again.", "", known.Judge(reasoned)),
		promise("G14", "refused-if-impossible", "What cannot be done is refused, and nothing else is. A model is laid out on the fewest accelerators that have room for it.", "", checker.Func(refusals)),
		labs.SameStates("G15", "same-states"),
		promise("G16", "light", "Gradients of a step take 12 kB at most, and a fifth of that where they are compressed.", "", known.Judge(light)),
	}
	for _, i := range []int{4, 7, 10, 11, 12} {
		all[i].Timed = true
	}
	return append(append(all, labs.Steady(training.Groups(t), [4]string{"G17", "G18", "G19", "G20"})...), available(t, known)...)
}

// ends are the faults that end a generation, if they strike a worker.
const ends = "kill power-loss pause partition wipe upgrade restart-all"

// stepped compares what ranks had after each step with what one process has.
func (f *facts) stepped(o *oracle) (all []checker.Answer) {
	for _, g := range f.generations {
		for _, s := range g.steps {
			all = append(all, sums(fmt.Sprintf("the sum of rank %d's weights after step %d of %s, in generation %d,", s.Rank, s.Step, g.Job, g.Generation), s.Sum, o.after(g.Task, s.Step).parts[model.Of(s.Rank)]))
		}
	}
	return all
}

func sums(about string, got, want uint64) checker.Answer {
	if got == want { // most are, and nobody reads them
		return checker.Answer{}
	}
	return checker.Answer{About: about, Op: -1, Got: fmt.Sprintf("%x", got), Want: fmt.Sprintf("%x", want)}
}

// loads compares what ranks and stores have read from checkpoints.
func (f *facts) loads(o *oracle) (all []checker.Answer) {
	tasks := map[string]training.Submit{}
	for _, g := range f.generations {
		tasks[g.Job] = g.Task
		for _, l := range g.loaded {
			if l.Step > 0 {
				all = append(all, sums(fmt.Sprintf("the sum of what rank %d loaded of %s's checkpoint after step %d", l.Rank, g.Job, l.Step), l.Sum, o.after(g.Task, l.Step).parts[model.Of(l.Rank)]))
			}
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case training.Summed:
			job := op.In.(training.Weights).Job
			all = append(all, checker.Answer{About: fmt.Sprintf("the sum of %s's weights after step %d", job, out.Step), Op: i, Got: out.Sum, Want: o.after(tasks[job], out.Step).all})
		case training.Letter:
			in := op.In.(training.Next)
			all = append(all, checker.Answer{About: fmt.Sprintf("the letter after %q, by %s's weights after step %d,", in.Text, in.Job, out.Step), Op: i, Got: out.Letter, Want: model.Next(o.after(tasks[in.Job], out.Step).whole, in.Text)})
		case training.At:
			if want, wrong := f.told(op, out); wrong {
				all = append(all, checker.Answer{About: "the last whole checkpoint, as a client was told,", Op: i, Got: fmt.Sprint("that after step ", out.Saved), Want: want})
			}
		}
	}
	return all
}

// restarts counts the generations that have loaded a checkpoint.
func (f *facts) restarts() (n int) {
	for _, g := range f.generations {
		if g.From > 0 && len(g.loaded) == training.Ranks {
			n++
		}
	}
	return n
}

// once wants the steps that count to have each sample of an epoch, and that once.
func once(f *facts) history.Result {
	type epoch struct {
		job    string
		number int
	}
	seen, count, by := map[epoch]map[int]int{}, map[epoch]int{}, map[epoch]map[int]bool{}
	whole, restarted, all := 0, 0, []epoch{}
	for _, g := range f.generations {
		for _, s := range g.steps {
			if s.Step > g.counts || len(s.Samples) == 0 {
				continue
			}
			e := epoch{g.Job, (s.Step - 1) / model.PerEpoch}
			if seen[e] == nil {
				seen[e], by[e] = map[int]int{}, map[int]bool{}
				all = append(all, e)
			}
			by[e][g.Generation] = true
			for _, sample := range s.Samples {
				if before, again := seen[e][sample]; again {
					return history.Refuted(nil, "sample %d of epoch %d of %s is in step %d, and again in step %d, in generation %d", sample, e.number+1, e.job, before, s.Step, g.Generation)
				}
				seen[e][sample] = s.Step
			}
			if count[e] += len(s.Samples); count[e] == model.Samples {
				whole++
				if len(by[e]) > 1 {
					restarted++
				}
			}
		}
	}
	for _, e := range all {
		if next := (epoch{e.job, e.number + 1}); count[e] < model.Samples && count[next] > 0 {
			return history.Refuted(nil, "epoch %d of %s had %d of %d samples", e.number+1, e.job, count[e], model.Samples)
		}
	}
	return judging.EnoughInFault(history.Passed("%d epochs had each sample once, %d of them in spite of a restart", whole, restarted), restarted, 1, "epochs had a restart")
}

func fenced(f *facts) history.Result {
	late := 0
	for _, g := range f.generations {
		for _, s := range g.steps {
			if s.Oldest < g.Generation {
				return history.Refuted(nil, "rank %d took into step %d of generation %d what had been sent under generation %d", s.Rank, s.Step, g.Generation, s.Oldest)
			}
			late += s.Late
		}
	}
	return judging.EnoughInFault(history.Passed("%d pieces came late, and none was taken in", late), late, 1, "pieces of older generations came")
}

// bounded goes by what workers count. What a job takes in all is its weights, a gradient for each slot, and two moments.
func bounded(f *facts) history.Result {
	const most = (1 + training.Slots + 2) * model.Total / 2
	few, highest := 0, 0
	for _, g := range f.generations {
		for _, s := range g.steps {
			if highest = max(highest, s.Held); s.Held > most {
				return history.Refuted(nil, "the worker of rank %d, one of %d, held %d numbers in step %d, and half of the job is %d", s.Rank, g.workers(), s.Held, s.Step, most)
			}
		}
		if g.workers() == training.Fewest {
			few += g.until - g.From
		}
	}
	return judging.EnoughInFault(history.Passed("no worker held more than %d numbers, and half of the job is %d", highest, most), few, 10, "steps were done by four workers")
}

// resized leaves a second after each word of a limit, in which a generation may be on its way that was made by the one before.
func resized(f *facts) history.Result {
	judged := 0
	for _, g := range f.generations {
		last := limit{workers: training.Most}
		for _, l := range f.limits {
			if l.at <= g.at {
				last = l
			}
		}
		if last.workers == training.Most || g.at < last.at+time.Second {
			continue
		}
		if judged++; g.workers() > last.workers {
			return history.Refuted(nil, "generation %d, at %.3f s, has %d workers, and %d are allowed", g.Generation, g.at.Seconds(), g.workers(), last.workers)
		}
	}
	for _, c := range f.kept {
		since := c.at - joinIn
		g, allowed := f.during(since), training.Most
		for _, l := range f.limits {
			if l.at <= since {
				allowed = l.workers
			}
		}
		changed := slices.ContainsFunc(f.limits, func(l limit) bool { return l.at > since && l.at < c.at })
		if g != nil && g == f.during(c.at) && !changed && g.workers() != allowed && f.quiet(since, c.at, anybody) {
			return history.Refuted(nil, "generation %d had %d workers at %.3f s, and for %v there had been %d that might work", g.Generation, g.workers(), c.at.Seconds(), joinIn, allowed)
		}
	}
	return judging.EnoughInFault(history.Passed("%d generations had no more workers than allowed", judged), judged, 1, "generations began under a limit")
}

// firstIn is how long a job of the highest priority waits at most: for a checkpoint of the one before.
const firstIn = 10 * time.Second

func inTurn(f *facts) history.Result {
	sound := f.sound()
	for _, t := range f.first {
		if slices.ContainsFunc(sound, func(s span) bool { return s.from+settled <= t.since && t.at <= s.to }) {
			return history.Refuted(nil, "a step of %s was done at %.3f s, and %s, of a higher priority, had waited since %.3f s", t.before, t.at.Seconds(), t.job, t.since.Seconds())
		}
	}
	urgent := 0
	for i, g := range f.generations {
		if i > 0 && g.Task.Priority > f.generations[i-1].Task.Priority {
			urgent++
		}
	}
	return judging.EnoughInFault(history.Passed("%d jobs went before others", urgent), urgent, 1, "jobs went before others")
}

// learns judges what stores say of weights after 200 steps or more.
func learns(h *history.History) history.Result {
	asked, worst, best := 0, 0.0, model.Frequencies()
	for i := range h.Ops {
		if out, ok := h.Ops[i].Out.(training.Summed); ok && out.Step >= 200 {
			if asked++; out.Loss >= best || out.Loss <= 0 {
				return history.Refuted([]int{i}, "after %d steps the loss on unseen text is %.2f, and that of letter frequencies is %.2f", out.Step, out.Loss, best)
			}
			worst = max(worst, out.Loss)
		}
	}
	return judging.EnoughFaultFree(h, history.Passed("after 200 steps the loss on unseen text is %.2f at most, and that of letter frequencies %.2f", worst, best), asked, 1, "answers were of weights after 200 steps")
}

const (
	settled   = 5 * time.Second // after which a failure's cost is promised
	goesOn    = 5 * time.Second
	againMost = 20 // steps
)

// little judges what failures cost.
func little(f *facts) history.Result {
	sound := f.sound()
	for _, w := range f.waits() {
		for _, s := range sound {
			if s.from += settled; w.meet(s) > goesOn {
				return history.Refuted(nil, "no step was done from %.3f s to %.3f s, though enough nodes heard each other from %.3f s to %.3f s", w.from.Seconds(), w.to.Seconds(), (s.from - settled).Seconds(), s.to.Seconds())
			}
		}
	}
	failures, most := 0, 0
	for _, g := range f.generations {
		for i, at := range g.done {
			again := g.From + i + 1 - f.savedBy(g.Job, at)
			if again > againMost && !f.unled(at) && slices.ContainsFunc(sound, func(s span) bool { return s.from+settled <= at && at <= s.to }) {
				return history.Refuted(nil, "at %.3f s a failure would have cost %d steps of %s", at.Seconds(), again, g.Job)
			}
		}
		if !g.Lost || f.unled(g.at) || !slices.ContainsFunc(sound, func(s span) bool { return s.from+settled <= g.at && g.at <= s.to }) {
			continue
		}
		if failures++; g.discarded > againMost {
			return history.Refuted(nil, "the change to generation %d at %.3f s discarded %d steps", g.Generation, g.at.Seconds(), g.discarded)
		}
		most = max(most, g.discarded)
	}
	return judging.EnoughInFault(history.Passed("%d failures cost %d steps at most, and steps went on within 5 s", failures, most), failures, 1, "failures came in such times")
}
