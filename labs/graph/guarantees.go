package graph

import (
	"slices"
	"strconv"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/graph"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	promise := func(id, name, says string, c checker.Checker) labs.Guarantee {
		return labs.Guarantee{ID: id, Name: name, Statement: says, Under: labs.SafetyFaults, Inside: true, Checker: c}
	}
	same := labs.SameStates("B13", "same-states")
	same.Checker = checker.Digests{View: func(e *history.Event) (checker.Digest, bool) {
		d, ok := e.Event.(graph.Tally)
		return checker.Digest{Group: d.Group, Index: d.Index, Sum: strconv.FormatUint(d.Sum, 16)}, ok
	}}
	all := []labs.Guarantee{
		promise("B1", "local-linearizable", "Links, unlinks and one-hop looks along the edges of a vertex, none of whose neighbours is dropped, are linearizable, wherever its community moves.", known.Judge(linearizable)),
		promise("B2", "exact-snapshot", "A job's snapshot has every write that was acknowledged before it was asked for, none that was called after it was answered, and with each write all that its writer had seen.", known.Judge(exact)),
		promise("B3", "right-answer", "Each result is, to the byte, that of a plain program on the whole snapshot, whatever died meanwhile.", known.Judge(right)),
		promise("B4", "message-once", "In the attempt that ends a job each message is taken in once, in the step after it was sent.", known.Judge(once)),
		promise("B5", "fenced-attempt", "Nothing computed in an older attempt enters a newer one, but by a checkpoint.", known.Judge(fenced)),
		promise("B6", "both-ends", "10 s after the last write and heal each edge is seen from both its ends or from neither.", known.Judge(bothEnds)),
		promise("B7", "little-redone", "With nothing else wrong, the loss of a node costs a job at most 8 steps done again, and 5 s; and where no disk was lost a job goes on from its last whole checkpoint, though all nodes lost power.", known.InTime(redone)),
		promise("B8", "far-looks", "10 s after the last write and heal whoever looks over two hops or more is told of just the vertices that so many edges lead to.", known.Judge(far)),
		promise("B9", "write-once", "Each write is done once, and as it was asked for, wherever its vertex lives meanwhile.", known.Judge(written)),
		promise("B10", "refused-if-impossible", "What cannot be done is refused, and nothing else is.", known.Judge(refusals)),
		promise("B11", "prompt", "While nothing is wrong, whoever asks is answered; 98 % of all requests to one shard take 30 ms at most, and 300 ms to another region; a snapshot is there within 2 s of its turn, and a job takes 250 ms for each step.", known.Judge(prompt)),
		promise("B12", "saved-in-turn", "While nothing is wrong, a job is saved before every fourth step, and soon after a request.", known.Judge(saved)),
		same,
	}
	all[10].Timed, all[11].Timed = true, true
	all[4].Exercised = labs.Lacks("no fault of this run takes a leader away", func(f nemesis.Fault) bool {
		return f.Kind == "partition" || f.Kind == "membership" || slices.Contains(takes, f.Kind)
	})
	all[4].Needs = []string{"pause:one", "pause:leader"} // a node that resumes still sends messages of its old attempt
	all[6].Exercised = labs.Lacks("no fault of this run takes down one node", takesOne)
	all[6].Timed = true
	return append(append(all, labs.Steady(graph.Groups(t), [4]string{"B14", "B15", "B16", "B17"})...), available(t, known)...)
}

// takesOne says that a fault takes down a single node.
func takesOne(f nemesis.Fault) bool {
	return slices.Contains(takes, f.Kind) && (f.Form == "one" || f.Form == "leader")
}

// takes are the kinds of faults in which a node forgets or misses a job.
var takes = []string{"kill", "power-loss", "wipe", "pause"}

// linearizable judges the neighbours of a vertex as a set: of those that were founded and are gone, and of those that are new.
func linearizable(f *facts) history.Result {
	founded := func(from, to int) bool {
		return slices.ContainsFunc(graph.Founding()[from], func(t graph.Tie) bool { return t.Vertex == to })
	}
	shaky := map[int]bool{} // vertices with a neighbour that may be dropped
	for v, ties := range graph.Founding() {
		shaky[v] = f.drops[v] || slices.ContainsFunc(ties, func(t graph.Tie) bool { return f.drops[t.Vertex] })
	}
	for i := range f.h.Ops {
		if in, ok := f.h.Ops[i].In.(graph.Link); ok && f.drops[in.To] {
			shaky[in.From] = true
		}
	}
	change := func(op *history.Op, from, to int, links bool) []linear.Op {
		key, value := strconv.Itoa(from), strconv.Itoa(to)
		switch {
		case shaky[from]:
			return nil
		case links != founded(from, to):
			return []linear.Op{linear.From(op, linear.Add{Key: key, Value: value}, nil)}
		}
		return []linear.Op{linear.From(op, linear.Remove{Key: key, Value: value}, nil)}
	}
	view := func(op *history.Op) []linear.Op {
		if _, again := f.again[op.Index]; again {
			return nil
		}
		switch in := op.In.(type) {
		case graph.Link:
			return change(op, in.From, in.To, true)
		case graph.Unlink:
			return change(op, in.From, in.To, false)
		case graph.Near:
			out, ok := op.Out.(graph.Found)
			if !ok || in.Hops != 1 || in.Back || shaky[in.Of] {
				return nil
			}
			differ := []string{}
			for _, v := range out.Vertices {
				if !founded(in.Of, v) {
					differ = append(differ, strconv.Itoa(v))
				}
			}
			for _, t := range graph.Founding()[in.Of] {
				if !slices.Contains(out.Vertices, t.Vertex) {
					differ = append(differ, strconv.Itoa(t.Vertex))
				}
			}
			return []linear.Op{linear.From(op, linear.Members{Key: strconv.Itoa(in.Of)}, differ)}
		}
		return nil
	}
	return checker.Linearizable[string]{Model: linear.Set(), View: view, AtLeast: 200}.Check(f.h)
}

// exact judges snapshots by the stamps that clients were told, and by what shards began with, beside what their logs say.
func exact(f *facts) history.Result {
	first := map[[2]int]uint64{} // stamps of edges that were not there at first
	for _, b := range f.log {
		if edge := [2]int{b.From, b.To}; b.What == "link" && first[edge] == 0 {
			first[edge] = b.Stamp
		}
	}
	type span struct {
		op   int
		at   uint64
		from time.Duration
		to   time.Duration
	}
	var runs []span
	for i := range f.h.Ops {
		_, asked := f.h.Ops[i].In.(graph.Run)
		if out, ok := f.h.Ops[i].Out.(graph.Running); ok && asked {
			if j := f.named(out.Job); j != nil && j.What != "" && j.At != out.At {
				return history.Refuted([]int{i}, "a client was told that the snapshot of %s ends at %d, and it ends at %d", out.Job, out.At, j.At)
			}
			runs = append(runs, span{i, out.At, f.h.Ops[i].Call, f.h.Ops[i].Return})
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if out, found := op.Out.(graph.Found); found {
			in := op.In.(graph.Near)
			if out.Stamp < in.Seen {
				return history.Refuted([]int{i}, "%s had seen stamp %d, and was told that it had seen %d", op.Client, in.Seen, out.Stamp)
			}
			if in.Hops == 1 && !in.Back {
				for _, v := range out.Vertices {
					if s := first[[2]int{in.Of, v}]; s > out.Stamp && !slices.ContainsFunc(graph.Founding()[in.Of], func(t graph.Tie) bool { return t.Vertex == v }) {
						return history.Refuted([]int{i}, "%s was shown an edge of stamp %d, and told that it had seen %d", op.Client, s, out.Stamp)
					}
				}
			}
		}
		seen, stamp, ok := wrote(op)
		if _, again := f.again[i]; again || !ok {
			continue
		}
		if stamp <= seen {
			return history.Refuted([]int{i}, "%s had seen stamp %d, and its write got %d: a snapshot can have the write alone", op.Client, seen, stamp)
		}
		for _, r := range runs {
			if op.Return < r.from && stamp > r.at {
				return history.Refuted([]int{i, r.op}, "a write with stamp %d was acknowledged before a job was asked for, whose snapshot ends at %d", stamp, r.at)
			}
			if op.Call > r.to && stamp <= r.at {
				return history.Refuted([]int{r.op, i}, "a write got stamp %d after a client was told that a snapshot ends at %d", stamp, r.at)
			}
		}
	}
	judged := 0
	for _, s := range f.snapshots() {
		edges, sum := s.graph.sum()
		for _, b := range s.job.begins {
			all := s.job.took[b.Place]
			if len(all) < len(graph.Shards) {
				continue // the attempt was lost before all had begun
			}
			judged++
			has, adds := 0, uint64(0)
			for _, took := range all {
				has += took.Edges
				adds += took.Sum
			}
			if has != edges || adds != sum {
				return history.Refuted(nil, "job %d began attempt %d with %d edges, and its snapshot has %d: by the logs, up to stamp %d, they are not the same", b.Job, b.Attempt, has, edges, s.job.At)
			}
		}
	}
	r := history.Passed("%d attempts began with exactly what the logs have", judged)
	return judging.EnoughFaultFree(f.h, judging.EnoughFaultFree(f.h, r, len(runs), 10, "jobs were asked for"), judged, 10, "attempts began")
}

// A shot is a job with the graph that it has to work on.
type shot struct {
	job   *job
	graph whole
}

// snapshots are those of all jobs, by the logs.
func (f *facts) snapshots() (all []shot) {
	if f.shots != nil {
		return f.shots
	}
	now, log := founded(), f.log
	for _, j := range f.jobs {
		if j.What == "" {
			continue
		}
		for ; len(log) > 0 && log[0].Stamp <= j.At; log = log[1:] {
			now.write(log[0])
		}
		f.shots = append(f.shots, shot{j, now.snapshot()})
	}
	return f.shots
}

// bothEnds compares what the two ends of each edge showed last.
func bothEnds(f *facts) history.Result {
	type edge struct{ from, to int }
	type end struct {
		op  int
		all []int
	}
	out, back := map[int]end{}, map[int]end{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, near := op.In.(graph.Near)
		if found, ok := op.Out.(graph.Found); ok && near && op.Phase == history.Final && in.Hops == 1 {
			if in.Back {
				back[in.Of] = end{i, found.Vertices}
			} else {
				out[in.Of] = end{i, found.Vertices}
			}
		}
	}
	gone := map[int]bool{}
	for _, b := range f.log {
		if b.What == "drop" {
			gone[b.From] = true
		}
	}
	crossing, checked := 0, map[edge]bool{}
	for _, v := range hot(poolSafe) {
		source := out[v]
		for _, to := range source.all {
			if gone[to] {
				return history.Refuted([]int{source.op}, "%d was dropped, and an edge from %d still leads to it", to, v)
			}
			if target, ok := back[to]; ok && !slices.Contains(target.all, v) {
				return history.Refuted([]int{source.op, target.op}, "%d shows an edge to %d, which does not show it", v, to)
			}
			checked[edge{v, to}] = true
		}
		for _, from := range back[v].all {
			if source, ok := out[from]; ok && !slices.Contains(source.all, v) {
				return history.Refuted([]int{source.op, back[v].op}, "%d shows an edge from %d, which does not show it", v, from)
			}
			checked[edge{from, v}] = true
		}
	}
	for e := range checked {
		if shardAtFirst(e.from) != shardAtFirst(e.to) {
			crossing++
		}
	}
	r := history.Passed("%d edges between shards were seen from both their ends, and %d vertices were dropped", crossing, len(gone))
	return judging.Enough(judging.Enough(r, crossing, 100, "edges went between shards"), len(gone), 1, "vertices were dropped")
}

func shardAtFirst(v int) string {
	return graph.Shards[graph.CommunityOf(v)*len(graph.Shards)/graph.Communities]
}
