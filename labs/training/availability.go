package training

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/training"
)

// available are the promises of who is served while what is wrong, and of recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	without := func(id, name, says string, kind byte) labs.Guarantee {
		return labs.Guarantee{
			ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Inside: true, Timed: true,
			Exercised: labs.Lacks("no fault of this run takes down all nodes of a kind", func(f nemesis.Fault) bool { return f.Is("kill:zone") }),
			Checker:   known.Judge(func(f *facts) history.Result { return f.without(kind) }),
		}
	}
	return []labs.Guarantee{
		{
			ID: "A1", Name: "available-without-workers",
			Statement: "While workers or a rack are gone, 99 % of all requests for a letter to stores that are not cut off are answered, with no gap over 2 s.",
			Under:     labs.SafetyFaults, Exercised: labs.DownsOne,
			Checker: checker.Availability{
				Class: "requests for a letter with two stores there", Served: labs.Answered, Settle: time.Second,
				When:   func(f checker.Faults) bool { return storesServe(f.All()) },
				During: judging.NodeDown,
				Of: func(op *history.Op, faults checker.Faults) bool { // a store that is cut off has no newer checkpoint
					return isNext(op) && !slices.ContainsFunc(faults.All(), func(w history.Window) bool { return w.Kind == "partition" && slices.Contains(w.Nodes, op.Node) })
				},
			},
		},
		without("A2", "steps-without-coordinators", "While all coordinators are gone, and no worker is, steps go on; nothing is saved, resized or begun.", 'k'),
		without("A3", "steps-without-stores", "While all stores are gone, and no worker is, steps go on; nothing is saved.", 's'),
		{
			ID: "R1", Name: "recovers",
			Statement: "Within 10 s of the last heal the clients of every rack are served and the job whose turn it is advances, with all workers, and from then on 99 % of all questions are answered; every coordinator has its vote." + judging.WritesAgain,
			Under:     labs.SafetyFaults, Inside: true,
			Checker: checker.Recovery{
				Writes: writeKinds, NeedsFault: true,
				Class: "questions", Served: labs.Answered,
				Of: func(op *history.Op) bool {
					switch op.In.(type) {
					case training.Status, training.Submit:
						return true
					}
					return isNext(op)
				},
				Unfinished: func(h *history.History) []string {
					return append(labs.Unseated(h, func(string) []nodes.ID { return []nodes.ID{"kx", "ky", "kz"} }), known.In(h).stuck()...)
				},
			},
		},
	}
}

func isNext(op *history.Op) bool {
	_, is := op.In.(training.Next)
	return is
}

// storesServe says that these faults leave each client a store that has had its disk all the time.
func storesServe(windows []history.Window) bool {
	gone := map[string]bool{}
	for _, w := range labs.Harmful(windows) {
		if !slices.Contains([]string{"partition", "kill", "power-loss", "pause"}, w.Kind) {
			return false
		}
		for _, id := range w.Down {
			gone[id] = gone[id] || id[0] == 's'
		}
		if len(w.Cuts) > 0 {
			gone["cut"] = true
		}
	}
	n := 0
	for _, is := range gone {
		if is {
			n++
		}
	}
	return n <= 1
}

// pace is how long a step may take while all workers are there.
const pace = 2 * time.Second

// without judges times in which all nodes of a kind were gone, and nothing else.
func (f *facts) without(kind byte) history.Result {
	took, steps := 0, 0
	for i, w := range f.h.Windows {
		if !w.Took || w.End-w.Start < 2*pace || !f.takes(w, kind) || !f.alone(i) {
			continue
		}
		took++
		w = w.Surely()
		for _, g := range f.generations {
			if g.at > w.Start+pace && g.at < w.End && kind == 'k' {
				return history.Refuted(nil, "generation %d began at %.3f s, without any coordinator", g.Generation, g.at.Seconds())
			}
		}
		for _, c := range f.kept {
			if c.at > w.Start+pace && c.at < w.End {
				return history.Refuted(nil, "a checkpoint was whole at %.3f s, and there was nobody to keep it", c.at.Seconds())
			}
		}
		for _, s := range f.waits() {
			if d := s.meet(span{w.Start, w.End}); d > pace && !f.finished(s.from) {
				return history.Refuted(nil, "no step was done from %.3f s to %.3f s, though no worker was gone", s.from.Seconds(), s.to.Seconds())
			}
		}
		for _, at := range f.done {
			if at > w.Start && at < w.End {
				steps++
			}
		}
	}
	return judging.EnoughInFault(history.Passed("%d steps were done in such times, and nothing was saved", steps), steps, 10, "steps were done in such times")
}

// takes says that a window takes all nodes of a kind, and no other.
func (f *facts) takes(w history.Window, kind byte) bool {
	return !slices.ContainsFunc(f.h.Members, func(m history.Member) bool { return (m.ID[0] == kind) != slices.Contains(w.Down, m.ID) })
}

// alone says that nothing else was wrong during a window, or shortly before.
func (f *facts) alone(i int) bool {
	w := f.h.Windows[i]
	return !slices.ContainsFunc(labs.Harmful(slices.Delete(slices.Clone(f.h.Windows), i, i+1)), func(o history.Window) bool {
		return o.Took && o.Start < w.End && o.End+3*time.Second > w.Start
	})
}

// finished says that the last step done by some time was the last one of its job, which waits for its checkpoint.
func (f *facts) finished(at time.Duration) bool {
	last := (*generation)(nil)
	for _, g := range f.generations {
		if g.at <= at {
			last = g
		}
	}
	return last == nil || last.over > 0 && last.over <= at
}

// stuck says so if late in the calm no step was done, or not by all workers.
func (f *facts) stuck() []string {
	const within = 10 * time.Second
	for _, s := range f.waits() {
		if d := s.meet(span{f.h.Healed + within, f.h.End}); d > pace && f.h.End-f.h.Healed > within+pace {
			return []string{fmt.Sprintf("no step was done from %.3f s to %.3f s, and a job waits", s.from.Seconds(), s.to.Seconds())}
		}
	}
	for i, g := range f.generations {
		until := f.h.End
		if i+1 < len(f.generations) {
			until = f.generations[i+1].at
		}
		if g.over > 0 {
			until = g.over
		}
		if busy := (span{g.at, until}); g.workers() < training.Most && busy.meet(span{f.h.Healed + within, f.h.End}) > pace {
			return []string{fmt.Sprintf("generation %d still had %d workers alone", g.Generation, g.workers())}
		}
	}
	return nil
}

// writeKinds names the writes that must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	_, can := possible(request)
	switch request.(type) {
	case training.Submit, training.Save:
		return can
	}
	return false
})
