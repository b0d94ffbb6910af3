package graph

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/graph"
)

// results returns the operations that read values of a job.
func (f *facts) results(job string) (ops []*history.Op) {
	for i := range f.h.Ops {
		in, _ := f.h.Ops[i].In.(graph.Result)
		if _, ok := f.h.Ops[i].Out.(graph.Values); ok && in.Job == job {
			ops = append(ops, &f.h.Ops[i])
		}
	}
	return ops
}

// starts finds the first Run operation whose reply names the given job. It returns the operation's index as a
// one-element list, or nil if there is no such operation.
func (f *facts) starts(job string) []int {
	for _, op := range f.runs() {
		if op.Out.(graph.Running).Job == job {
			return []int{op.Index}
		}
	}
	return nil
}

// runningReplies checks the replies to requests for the result of an unfinished job. Each must name that job, and the
// timestamp of its snapshot.
func (f *facts) runningReplies() history.Result {
	started := map[string]*history.Op{}
	for _, op := range f.runs() {
		started[op.Out.(graph.Running).Job] = op
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, requests := op.In.(graph.Result)
		out, running := op.Out.(graph.Running)
		if !requests || !running {
			continue
		}
		if start := started[in.Job]; out.Job != in.Job || start != nil && start.Out != op.Out {
			return history.Refuted(append(f.starts(in.Job), i),
				"%s reported job %s with timestamp %d, which contradicts the start of the requested job", describe(op), out.Job, out.At)
		}
	}
	return history.Passed("running jobs were reported correctly")
}

// right checks B3: each job's result must equal the result of a sequential program on the job's snapshot. Clients read
// the values of only a sample of the vertices. The check therefore also compares the checksum of all values, if the
// nodes reported that checksum.
func right(f *facts) history.Result {
	if r := f.runningReplies(); r.Verdict == history.Fail {
		return r
	}
	judged, restarted, kinds := 0, 0, map[string]bool{}
	for _, s := range f.snapshots() {
		reads, j := f.results(s.Job), f.named(s.Job)
		reported := j != nil && j.ended != nil
		if len(reads) == 0 && !reported {
			continue
		}
		judged++
		kinds[s.what] = true
		want := s.graph.compute(s.what, s.from)
		for _, op := range reads {
			out := op.Out.(graph.Values)
			if out.At != s.At {
				return history.Refuted([]int{op.Index},
					"%s returned a result for timestamp %d, but the job's snapshot is at timestamp %d",
					describe(op), out.At, s.At)
			}
			for n, v := range op.In.(graph.Result).Of {
				if graph.Is(v) && !slices.Equal(out.Values[n], want[v]) {
					return history.Refuted(append(f.starts(s.Job), op.Index), "%s (algorithm %q) returned %v for vertex %d, but the sequential program gives %v",
						describe(op), s.what, out.Values[n], v, want[v])
				}
			}
		}
		if !reported {
			continue
		}
		sum := uint64(0)
		for v := range want {
			if s.graph[v] != nil {
				sum += graph.SumOf(v, want[v])
			}
		}
		if sum != j.ended.Sum {
			return history.Refuted(f.starts(s.Job), "job %s (algorithm %q) ended at %s, after %s, with values whose checksum differs from the sequential program's",
				s.Job, s.what, judging.Seconds(j.end), plural.Count(j.ended.Attempt, "attempt"))
		}
		if j.ended.Attempt > 1 {
			restarted++
		}
	}
	r := history.Passed("the results of %s (%s) matched those of a sequential program",
		plural.Count(judged, "job"), plural.Count(len(kinds), "algorithm"))
	crashed := func(w history.Window) bool { return w.Took && (w.Kind == "kill" || w.Kind == "power-loss") }
	if len(f.jobs) > 0 && slices.ContainsFunc(f.h.Windows, crashed) {
		r = judging.EnoughInFault(r, restarted, 1, "jobs were restarted by a crash")
	}
	r = judging.EnoughFaultFree(f.h, r, judged, 10, "jobs finished")
	return judging.Enough(r, len(kinds), 3, "kinds of job finished")
}

// once checks B4: every message between vertices is delivered exactly once, in the next step. For each pair of shards,
// it compares the number of messages sent with the number received.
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
				return history.Refuted(nil, "no vertex sent a message in step %d of job j%d, but the job continued until step %d", s.Step, s.Job, j.ended.Step)
			}
		}
		for _, s := range j.steps {
			if s.Attempt != j.ended.Attempt || s.First {
				continue
			}
			got := map[string]int{}
			for _, p := range s.In {
				if p.Step != s.Step-1 {
					return history.Refuted(nil, "shard %s received messages of step %d in step %d of job j%d, at %s",
						s.Shard, p.Step, s.Step, s.Job, judging.Seconds(s.at))
				}
				got[p.Shard] += p.Messages
				if p.Shard != s.Shard {
					between += p.Messages
				}
			}
			for _, from := range graph.Shards {
				if n := sent[way{from, s.Shard, s.Step - 1}]; got[from] != n {
					return history.Refuted(nil, "shard %s sent %s to shard %s in step %d of job j%d, but shard %s had received %d at %s",
						from, plural.Count(n, "message"), s.Shard, s.Step-1, s.Job, s.Shard, got[from], judging.Seconds(s.at))
				}
			}
		}
	}
	r := history.Passed("no message was lost or duplicated (%s)", plural.Count(between, "cross-shard message"))
	return judging.Enough(r, between, 1000, "messages crossed shards")
}

// fenced checks B5: no shard accepts messages of another attempt, and no job ends with the result of a superseded
// attempt.
func fenced(f *facts) history.Result {
	late := 0
	for _, j := range f.jobs {
		late += j.fenced
		for _, b := range j.begins {
			if j.ended != nil && b.at < j.end && b.Attempt > j.ended.Attempt {
				return history.Refuted(nil, "job j%d ended at %s with the result of attempt %d, although attempt %d had started",
					b.Job, judging.Seconds(j.end), j.ended.Attempt, b.Attempt)
			}
		}
		for _, s := range j.steps {
			for _, p := range s.In {
				if p.Attempt != s.Attempt {
					return history.Refuted(nil, "in attempt %d of job j%d, at %s, shard %s accepted %s that shard %s had sent in attempt %d",
						s.Attempt, s.Job, judging.Seconds(s.at), s.Shard, plural.Count(p.Messages, "message"), p.Shard, p.Attempt)
				}
			}
		}
	}
	r := history.Passed("shards rejected %s sent before a job's restart, and accepted none",
		plural.Count(late, "message batch"))
	return judging.EnoughInFault(r, late, 1, "message batches from before a job's restart arrived after it")
}
