package graph

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/graph"
)

// The promises about what is computed.

// right compares results with those of the plain program.
func right(f *facts) history.Result {
	judged, again, sorts := 0, 0, map[string]bool{}
	for _, s := range f.snapshots() {
		if s.job.ended == nil {
			continue
		}
		want := s.graph.compute(s.job.What, s.job.From)
		for _, i := range s.job.answers {
			in, out := f.h.Ops[i].In.(graph.Result), f.h.Ops[i].Out.(graph.Values)
			if out.At != s.job.At || out.Steps != s.job.ended.Step {
				return history.Refuted([]int{i}, "%s took %d steps on the graph up to stamp %d, and a client was told %d and %d", in.Job, s.job.ended.Step, s.job.At, out.Steps, out.At)
			}
			for n, v := range in.Of {
				if !slices.Equal(out.Values[n], want[v]) {
					return history.Refuted([]int{i}, "%s of vertex %d, on the graph up to stamp %d, is %v, and %s says %v", s.job.What, v, s.job.At, want[v], in.Job, out.Values[n])
				}
			}
		}
		sum := uint64(0)
		for v := range want {
			if s.graph[v] != nil {
				sum += graph.SumOf(v, want[v])
			}
		}
		if sum != s.job.ended.Sum {
			return history.Refuted(nil, "job %d, %s after %d attempts, ended with other values than the plain program", s.job.Job, s.job.What, s.job.ended.Attempt)
		}
		judged++
		sorts[s.job.What] = true
		if s.job.ended.Attempt > 1 {
			again++
		}
	}
	r := history.Passed("%d results of %d kinds are right, %d of them after more than one attempt", judged, len(sorts), again)
	if losesLeader(f.h) {
		r = judging.EnoughInFault(r, again, 1, "results came of more than one attempt")
	}
	return judging.Enough(judging.EnoughFaultFree(f.h, r, judged, 10, "jobs ended"), len(sorts), 3, "kinds of jobs ended")
}

// losesLeader says that a fault took nodes down.
func losesLeader(h *history.History) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Took && (w.Kind == "kill" || w.Kind == "power-loss") })
}

// once compares what each shard sent with what the others took in a step later, in the last attempt of each job.
func once(f *facts) history.Result {
	type way struct {
		from, to string
		step     int
	}
	between := 0
	for _, j := range f.jobs {
		if j.ended == nil {
			continue
		}
		sent, all := map[way]int{}, map[int]int{}
		for _, s := range j.steps {
			if s.Attempt == j.ended.Attempt {
				for _, p := range s.Out {
					sent[way{s.Shard, p.Shard, s.Step}] = p.Messages
					all[s.Step] += p.Messages
				}
			}
		}
		for _, s := range j.steps {
			if s.Attempt == j.ended.Attempt && s.Step+1 < j.ended.Step && all[s.Step] == 0 && j.What != "rank" {
				return history.Refuted(nil, "nobody sent anything in step %d of job %d, and it went on until step %d", s.Step, s.Job, j.ended.Step)
			}
		}
		for _, s := range j.steps {
			if s.Attempt != j.ended.Attempt || s.First {
				continue
			}
			got := map[string]int{}
			for _, p := range s.In {
				if p.Step != s.Step-1 {
					return history.Refuted(nil, "in step %d of job %d %s took in messages of step %d", s.Step, s.Job, s.Shard, p.Step)
				}
				got[p.Shard] += p.Messages
				if p.Shard != s.Shard {
					between += p.Messages
				}
			}
			for _, from := range graph.Shards {
				if n := sent[way{from, s.Shard, s.Step - 1}]; got[from] != n {
					return history.Refuted(nil, "in step %d of job %d %s sent %s %d messages, which took in %d", s.Step-1, s.Job, from, s.Shard, n, got[from])
				}
			}
		}
	}
	return judging.Enough(history.Passed("%d messages between shards were taken in once", between), between, 1000, "messages went between shards")
}

// fenced looks for messages of other attempts.
func fenced(f *facts) history.Result {
	late := 0
	for _, j := range f.jobs {
		late += j.fenced
		for _, b := range j.begins {
			if j.ended != nil && b.at < j.end && b.Attempt > j.ended.Attempt {
				return history.Refuted(nil, "job %d ended with what attempt %d had computed, and attempt %d had begun", b.Job, j.ended.Attempt, b.Attempt)
			}
		}
		for _, s := range j.steps {
			for _, p := range s.In {
				if p.Attempt != s.Attempt {
					return history.Refuted(nil, "in attempt %d of job %d, step %d, %s took in %d messages that %s had sent in attempt %d", s.Attempt, s.Job, s.Step, s.Shard, p.Messages, p.Shard, p.Attempt)
				}
			}
		}
	}
	return judging.EnoughInFault(history.Passed("%d times messages of an older attempt came, and were refused", late), late, 1, "messages of an older attempt came")
}

// most are what the loss of a node may cost.
const (
	stepsMost = 8
	timeMost  = 5 * time.Second
)

// redone looks at jobs whose attempt ended by the loss of one node, with nothing else wrong until they were where they had been.
func redone(f *facts) history.Result {
	if r := f.anew(); r.Verdict == history.Fail {
		return r
	}
	losses, again, longest := 0, 0, time.Duration(0)
	for _, w := range f.h.Windows {
		if !w.Took || len(w.Down) != 1 || !slices.Contains(takes, w.Kind) {
			continue
		}
		for _, j := range f.jobs {
			i := slices.IndexFunc(j.begins, func(b begin) bool { return b.at > w.Start })
			if i < 1 || j.at > w.Start || j.begins[i].at > w.Start+timeMost {
				continue
			}
			b, reached, back := j.begins[i], 0, time.Duration(0)
			for _, s := range j.steps {
				if s.Attempt < b.Attempt {
					reached = max(reached, s.Step)
				} else if s.Step >= reached && back == 0 {
					back = s.at
				}
			}
			late := back == 0 || back > w.Start+timeMost
			if late {
				back = w.Start + timeMost
			}
			if !f.alone(w, back) {
				continue
			}
			losses++
			if steps := reached - b.Step + 1; steps > stepsMost {
				return history.Refuted(nil, "%s was lost at %.3f s, and job %d did %d steps again: it had come to step %d, and began again at %d", w.Down[0], w.Start.Seconds(), b.Job, steps, reached, b.Step)
			}
			again, longest = max(again, reached-b.Step+1), max(longest, back-w.Start)
			if late {
				return history.Refuted(nil, "%s was lost at %.3f s, and job %d was not where it had been before %.3f s", w.Down[0], w.Start.Seconds(), b.Job, (w.Start + timeMost).Seconds())
			}
		}
	}
	return judging.EnoughInFault(history.Passed("%d times a job lost a node: %d steps were done again at most, and it was where it had been after %.1f s at most", losses, again, longest.Seconds()), losses, 1, "jobs lost a node with nothing else wrong")
}

// alone says that nothing else was wrong from shortly before a window until a time.
func (f *facts) alone(w history.Window, until time.Duration) bool {
	n := 0
	for _, o := range labs.Harmful(f.h.Windows) {
		if o.Took && o.Kind != "client-crash" && o.Start < until && o.End+2*time.Second > w.Start {
			n++
		}
	}
	return n == 1
}

// anew finds a job that began again before its last whole checkpoint, though no disk was lost, and all nodes had been there for long
// enough to be asked.
func (f *facts) anew() history.Result {
	const asked = 800 * time.Millisecond
	harm := labs.Harmful(f.h.Windows)
	for _, j := range f.jobs {
		from := time.Duration(0) // since when its checkpoints count
		for _, b := range j.begins {
			whole := 0
			for _, m := range j.marks {
				if from <= m.at && m.at < b.at {
					whole = max(whole, m.Step)
				}
			}
			if b.Step >= whole {
				continue
			}
			if from = b.at; !slices.ContainsFunc(harm, func(w history.Window) bool {
				return w.Start < b.at && (w.End+asked > b.at || w.Kind == "wipe" || w.Kind == "disk")
			}) {
				return history.Refuted(nil, "job %d began again at step %d at %.3f s, and had a checkpoint of what step %d began with", b.Job, b.Step, b.at.Seconds(), whole)
			}
		}
	}
	return history.Passed("no job began before its last whole checkpoint")
}
