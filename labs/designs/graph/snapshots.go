package graph

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/graph"
)

// exact checks B2 by comparing timestamps. A write's timestamp must exceed every timestamp that its client had seen. A
// job's snapshot must include every write that was acknowledged before the job was requested. The snapshot must not
// include a write that started after the job was acknowledged.
func exact(f *facts) history.Result {
	if r := f.stampsCoverReads(); r.Verdict == history.Fail {
		return r
	}
	runs := f.runs()
	for _, w := range f.writes {
		if w.acked == nil {
			continue
		}
		if seen := seenBy(w.first.In); w.Stamp <= seen {
			return history.Refuted([]int{w.acked.Index}, "%s got timestamp %d after its client had seen timestamp "+
				"%d, so a snapshot can have the write without its cause",
				describe(w.acked), w.Stamp, seen)
		}
		for _, run := range runs {
			out := run.Out.(graph.Running)
			if w.acked.Return < run.Call && w.Stamp > out.At {
				return history.Refuted([]int{w.acked.Index, run.Index}, "%s (timestamp %d) was acknowledged before "+
					"job %s was requested, but the job's snapshot ends at timestamp %d",
					describe(w.acked), w.Stamp, out.Job, out.At)
			}
			if w.first.Call > run.Return && w.Stamp <= out.At {
				return history.Refuted([]int{run.Index, w.acked.Index},
					"%s got timestamp %d, although job %s had already taken its snapshot at timestamp %d; a later write must get a higher timestamp",
					describe(w.first), w.Stamp, out.Job, out.At)
			}
		}
	}
	r := history.Passed("the snapshots of %s were consistent", plural.Count(len(runs), "job"))
	return judging.EnoughFaultFree(f.h, r, len(runs), 10, "jobs were started")
}

// stampsCoverReads checks the timestamp in the reply to each query. It must be at least the highest timestamp that the
// client had seen. It must also be at least the timestamp of each returned edge. Otherwise the client's next write
// could be ordered before a write that the client has observed.
func (f *facts) stampsCoverReads() history.Result {
	writes, knownUntil := f.applied()
	created := map[[2]int]uint64{} // the stamp of each edge's first link
	for _, b := range writes {
		if edge := [2]int{b.From, b.To}; b.What == "link" && created[edge] == 0 {
			created[edge] = b.Stamp
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, found := op.Out.(graph.Found)
		if !found {
			continue
		}
		in := op.In.(graph.Near)
		if out.Stamp < in.Seen {
			return history.Refuted([]int{i}, "%s returned timestamp %d, although its client had seen timestamp %d",
				describe(op), out.Stamp, in.Seen)
		}
		if in.Hops > 1 || in.Back || op.Return >= knownUntil {
			continue
		}
		for _, v := range out.Vertices {
			if stamp := created[[2]int{in.Of, v}]; stamp > out.Stamp && !initial(in.Of, v) {
				return history.Refuted([]int{i},
					"%s returned timestamp %d with an edge to vertex %d that has timestamp %d",
					describe(op), out.Stamp, v, stamp)
			}
		}
	}
	return history.Passed("no query returned an edge that is newer than the query's timestamp")
}

// seenBy returns the field Seen of a write request: the highest timestamp that the client had received. It returns 0
// for any other request.
func seenBy(request any) uint64 {
	switch in := request.(type) {
	case graph.Link:
		return in.Seen
	case graph.Unlink:
		return in.Seen
	case graph.Drop:
		return in.Seen
	}
	return 0
}

// runs returns the operations that started a job.
func (f *facts) runs() (ops []*history.Op) {
	for i := range f.h.Ops {
		_, requests := f.h.Ops[i].In.(graph.Run)
		if _, started := f.h.Ops[i].Out.(graph.Running); requests && started {
			ops = append(ops, &f.h.Ops[i])
		}
	}
	return ops
}

// A shot describes a job and holds the expected contents of the job's snapshot.
type shot struct {
	graph.Running
	what  string
	from  int
	graph whole
}

// snapshots returns the jobs with their expected snapshots, sorted by timestamp. It omits a job if the known writes are
// not enough to reconstruct the snapshot. It includes jobs that are known only from the nodes' events, which happens if
// a client's request timed out.
func (f *facts) snapshots() []*shot {
	if f.shots != nil {
		return f.shots
	}
	writes, knownUntil := f.applied()
	for _, op := range f.runs() {
		if in := op.In.(graph.Run); op.Return < knownUntil {
			f.shots = append(f.shots, &shot{Running: op.Out.(graph.Running), what: in.What, from: in.From})
		}
	}
	for _, j := range f.jobs {
		name := fmt.Sprint("j", j.Job)
		if j.What != "" && j.at < knownUntil && !slices.ContainsFunc(f.shots, func(s *shot) bool { return s.Job == name }) {
			f.shots = append(f.shots, &shot{Job: name, At: j.At, what: j.What, from: j.From})
		}
	}
	slices.SortStableFunc(f.shots, func(a, b *shot) int { return cmp.Compare(a.At, b.At) })
	now := founded()
	for _, s := range f.shots {
		for ; len(writes) > 0 && writes[0].Stamp <= s.At; writes = writes[1:] {
			now.write(writes[0])
		}
		s.graph = now.snapshot()
	}
	return f.shots
}

// loaded checks B18: each attempt of a job loads exactly the edges of its snapshot, and clients get the job's actual
// timestamp and number of steps.
func loaded(f *facts) history.Result {
	attempts := 0
	for _, s := range f.snapshots() {
		j := f.named(s.Job)
		if j == nil || j.What == "" {
			continue
		}
		if j.At != s.At {
			return history.Refuted(nil,
				"job %s ran on the snapshot at timestamp %d, but its client was given timestamp %d", s.Job, j.At, s.At)
		}
		for _, op := range f.results(s.Job) {
			if steps := op.Out.(graph.Values).Steps; j.ended != nil && steps != j.ended.Step {
				return history.Refuted([]int{op.Index}, "%s reported %s, but the job actually took %d", describe(op), plural.Count(steps, "step"), j.ended.Step)
			}
		}
		wantEdges, wantSum := s.graph.sum()
		for _, b := range j.begins {
			if len(j.took[b.Place]) < len(graph.Shards) {
				continue // the attempt ended before all shards had started it
			}
			attempts++
			edges, sum := 0, uint64(0)
			for _, took := range j.took[b.Place] {
				edges, sum = edges+took.Edges, sum+took.Sum
			}
			if edges != wantEdges || sum != wantSum {
				return history.Refuted(nil, "attempt %d of job %s, at %s, "+
					"loaded %d edges that differ from the %d edges of its snapshot (timestamp %d)",
					b.Attempt, s.Job, judging.Seconds(b.at), edges, wantEdges, s.At)
			}
		}
	}
	r := history.Passed("jobs loaded exactly the edges of their snapshots (%s)", plural.Count(attempts, "attempt"))
	return judging.EnoughFaultFree(f.h, r, attempts, 1, "job attempts loaded a snapshot")
}
