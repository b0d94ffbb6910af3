package graph

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// What always holds, and what states, edges and values add up to, by which nodes and labs see whether they are the same. A breach is a
// mistake of ours, so it panics. With a known mistake nobody looks: that one is to be caught by what is seen from outside.

// Past is what a shard had after the last entry of its log.
type past struct{ stamp, last uint64 }

// Holds panics if stamps or numbers go back, or a community is here and elsewhere.
func (s *shard) Holds() {
	if s.Stamp < s.stamp || s.Last < s.last {
		panic(fmt.Sprintf("graph: stamps and numbers of copies rise: %s had %d and %d, and has %d and %d", s.Name, s.stamp, s.last, s.Stamp, s.Last))
	}
	s.past = past{s.Stamp, s.Last}
	for c, p := range s.Parts {
		if p != nil && s.Left[c] != "" {
			panic(fmt.Sprintf("graph: %s has community %d, and says that it is in %s", s.Name, c, s.Left[c]))
		}
	}
	for i, c := range s.Outbox {
		if c.Number > s.Last || i > 0 && c.Number <= s.Outbox[i-1].Number {
			panic(fmt.Sprintf("graph: copies are in the order of their numbers, and copy %d is not", c.Number))
		}
	}
}

// checkVertex panics if what is about to take the place of a vertex does not follow from it: edges begin and end, once, at the stamp
// of the time, and stay until no job needs them; a copy gives way to a later one.
func (s *shard) checkVertex(n int, old, v *Vertex) {
	if s.bug != "" {
		return
	}
	if old.Dropped > 0 && v.Dropped != old.Dropped || v.Dropped > s.Stamp {
		panic(fmt.Sprintf("graph: vertex %d was dropped at stamp %d, and again at %d", n, old.Dropped, v.Dropped))
	}
	same := func(a Edge) func(Edge) bool {
		return func(b Edge) bool { return a.Vertex == b.Vertex && a.Born == b.Born && a.Weight == b.Weight }
	}
	for i, e := range v.Out {
		before := slices.IndexFunc(old.Out, same(e))
		switch {
		case e.Died > 0 && e.Died <= e.Born, max(e.Born, e.Died) > s.Stamp, e.Vertex == n:
			panic(fmt.Sprintf("graph: an edge ends after it began: that from %d to %d lived from %d to %d, at stamp %d", n, e.Vertex, e.Born, e.Died, s.Stamp))
		case before < 0 && e.Born != s.Stamp, before >= 0 && e.Died != old.Out[before].Died && (old.Out[before].Died > 0 || e.Died != s.Stamp):
			panic(fmt.Sprintf("graph: nobody changes what was: the edge from %d to %d is now said to have lived from %d to %d", n, e.Vertex, e.Born, e.Died))
		case e.Died == 0 && slices.ContainsFunc(v.Out[:i], func(o Edge) bool { return o.Vertex == e.Vertex && o.Died == 0 }):
			panic(fmt.Sprintf("graph: two edges lead from %d to %d", n, e.Vertex))
		}
	}
	for _, e := range old.Out {
		if e.Died == 0 && !slices.ContainsFunc(v.Out, same(e)) {
			panic(fmt.Sprintf("graph: the edge from %d to %d is gone, and nobody took it away", n, e.Vertex))
		}
	}
	if old.Dropped > 0 && slices.ContainsFunc(v.Back, func(e Edge) bool { return e.Died == 0 && !slices.Contains(old.Back, e) }) {
		panic(fmt.Sprintf("graph: an edge leads to vertex %d, which was dropped", n))
	}
	if len(v.Back) < len(old.Back) {
		panic(fmt.Sprintf("graph: %d has lost a copy of an edge that comes to it", n))
	}
	for i, e := range v.Back {
		switch {
		case i >= len(old.Back):
			if slices.ContainsFunc(old.Back, func(o Edge) bool { return o.Vertex == e.Vertex }) {
				panic(fmt.Sprintf("graph: %d has two copies of the edge that comes from %d", n, e.Vertex))
			}
		case e.Vertex != old.Back[i].Vertex, max(e.Born, e.Died) < max(old.Back[i].Born, old.Back[i].Died):
			panic(fmt.Sprintf("graph: a later copy takes the place of an earlier one: %d has %+v in the place of %+v", n, e, old.Back[i]))
		}
	}
}

// checkTotal panics if the shard's running checksum differs from the checksum of its vertices.
func (s *shard) checkTotal() {
	sum := uint64(0)
	for _, p := range s.Parts {
		if p != nil {
			sum += p.sum()
		}
	}
	if s.bug == "" && sum != s.Total {
		panic(fmt.Sprintf("graph: the vertices of %s have the checksum %x, but the shard has %x", s.Name, sum, s.Total))
	}
}

// checkAdopted panics if a community that came has anything from a later time than this shard's.
func (s *shard) checkAdopted(community int) {
	for n, v := range s.Parts[community].Vertices {
		if late := func(e Edge) bool { return max(e.Born, e.Died) > s.Stamp }; s.bug == "" && (CommunityOf(n) != community || v.Dropped > s.Stamp || slices.ContainsFunc(v.Out, late)) {
			panic(fmt.Sprintf("graph: %s took in vertex %d, which has a later stamp than %d, or is of another community than %d", s.Name, n, s.Stamp, community))
		}
	}
}

// Holds panics if jobs are not done one after another, or more or less is kept of them than anybody needs.
func (s *jobs) Holds() {
	if m := s.Move; m != nil && s.Places[m.Community] == m.To {
		panic(fmt.Sprintf("graph: community %d moves to %s, where it is", m.Community, m.To))
	}
	for _, shard := range s.Places {
		if !slices.Contains(Shards, shard) {
			panic("graph: a community lives in " + shard)
		}
	}
	now, _ := s.current()
	if now == 0 {
		now = len(s.Jobs) + 1
	}
	for i := range s.Jobs {
		j, n := &s.Jobs[i], i+1
		if n < now && j.Steps == 0 || n > now && j.Steps+j.Attempt > 0 || s.named(j.ID) != n {
			panic(fmt.Sprintf("graph: each job is done once, one after another, and now it is job %d: %d, %q, had %d attempts and %d steps", now, n, j.ID, j.Attempt, j.Steps))
		}
		if kept := n < now && n >= now-ResultsKept; kept != (len(j.Parts) == len(Shards)) || n < now && len(j.Whole)+len(j.Task.Places) > 0 {
			panic(fmt.Sprintf("graph: of the last %d jobs the results are kept, and of job %d, before job %d, there are %d parts and %d checkpoints", ResultsKept, n, now, len(j.Parts), len(j.Whole)))
		}
		if !slices.IsSortedFunc(j.Whole, func(a, b Mark) int { return a.Step - b.Step }) || n == now && j.Attempt > 0 && len(j.Task.Places) != Communities {
			panic(fmt.Sprintf("graph: job %d has checkpoints out of order, or no places", n))
		}
	}
}

// A told is whether whoever looks has been answered.
type told struct{ once bool }

// tells panics if a client is answered twice.
func (t *told) tells() {
	if t.once {
		panic("graph: whoever looks is answered once")
	}
	t.once = true
}

// checkTotals panics if the shards have not done a step with all vertices together.
func (d *driver) checkTotals(t Totals) {
	if want := int64(Vertices - len(d.task.Dropped)); d.s.bug == "" && t.Count != want {
		panic(fmt.Sprintf("graph: step %d of job %d was done with %d vertices, and there are %d", d.Step, d.Job, t.Count, want))
	}
}

// checkMail panics if a step has not taken in what each shard sent in the one before, once, or keeps what nobody needs any more.
func (w *worker) checkMail(told *Stepped) {
	if w.s.bug != "" {
		return
	}
	if !told.First && len(told.In) != len(Shards) {
		panic(fmt.Sprintf("graph: %s took in messages of %d shards in step %d of job %d", w.s.Name, len(told.In), told.Step, told.Job))
	}
	for i, p := range told.In {
		if p.Shard != Shards[i] || p.Step != told.Step-1 || p.Attempt != told.Attempt {
			panic(fmt.Sprintf("graph: %s took in messages of step %d and attempt %d in step %d of attempt %d", w.s.Name, p.Step, p.Attempt, told.Step, told.Attempt))
		}
	}
	for at := range w.saved {
		if at.Job != w.e.Job || at.Attempt != w.e.Attempt {
			panic(fmt.Sprintf("graph: %s is in attempt %d of job %d, and keeps who has saved attempt %d of job %d", w.s.Name, w.e.Attempt, w.e.Job, at.Attempt, at.Job))
		}
	}
	for i, m := range w.mail {
		if m.older(w.e.Place) || m.Job == w.e.Job && m.Attempt == w.e.Attempt && m.Step < w.e.Step || slices.ContainsFunc(w.mail[:i], func(o Batch) bool { return o.Place == m.Place && o.From == m.From }) {
			panic(fmt.Sprintf("graph: %s is in step %d of attempt %d, and keeps messages of %s from step %d of attempt %d", w.s.Name, w.e.Step, w.e.Attempt, m.From, m.Step, m.Attempt))
		}
	}
}

// EdgeSum is what an edge adds to the sum of a graph.
func EdgeSum(from int, t Tie) uint64 {
	return pack.Mix(uint64(from)<<40 + uint64(t.Vertex)<<16 + uint64(t.Weight))
}

// SumOf is what the value of a vertex adds up to. Those of all vertices are added to each other.
func SumOf(vertex int, value []int64) uint64 {
	sum := pack.Mix(uint64(vertex))
	for _, n := range value {
		sum = pack.Mix(sum ^ uint64(n))
	}
	return sum
}

func (v *Vertex) sum(n int) uint64 {
	sum := pack.Mix(uint64(n)<<32 + v.Dropped)
	for i, list := range [][]Edge{v.Out, v.Back} {
		for _, e := range list {
			sum += pack.Mix(pack.Mix(uint64(e.Vertex)<<20+uint64(e.Weight)<<1+uint64(i)) ^ pack.Mix(e.Born<<32+e.Died+uint64(n)))
		}
	}
	return sum
}

func (p *Part) sum() (sum uint64) {
	for n, v := range p.Vertices {
		sum += v.sum(n)
	}
	return sum
}

// Sum is what the state adds up to.
func (s *shard) Sum() uint64 {
	return s.Total ^ pack.Mix(s.Stamp<<16+uint64(len(s.Outbox))) ^ pack.Mix(s.Last<<16+uint64(s.Job)<<8+uint64(len(s.Left)))
}

// Sum is what the state adds up to.
func (s *jobs) Sum() uint64 {
	sum := pack.Hash(fmt.Sprint(s.Places, s.Moves, s.Move != nil))
	for i, j := range s.Jobs {
		sum += pack.Mix(uint64(i)<<48 ^ j.Sum ^ uint64(j.Attempt)<<32 ^ uint64(len(j.Whole))<<16 ^ uint64(j.Steps) ^ j.Task.At<<20)
	}
	return sum
}

// checkFounding panics if the graph that all begins with is not the one that communities.txt was made for.
func checkFounding(all [][]Tie) {
	edges, sum := 0, uint64(0)
	for v, ties := range all {
		edges += len(ties)
		for _, t := range ties {
			sum += EdgeSum(v, t)
		}
	}
	if edges != 15000 || sum != founded {
		panic(fmt.Sprintf("graph: communities were found for a graph of 15000 edges that add up to %x, and this one has %d, %x", uint64(founded), edges, sum))
	}
}

const founded = 0xa1a29029c1950e35 // changes with the graph, as communities.txt does

// checkDisk panics if a node would not have after its next start what it keeps of a shard.
func (x *saves) checkDisk(log nodes.Log) {
	has := readSaves(log)
	if has.last != x.last || has.job != x.job || len(has.data) != len(x.data) {
		panic(fmt.Sprintf("graph: a node keeps %d steps of job %d, up to record %d, and on disk there are %d of job %d, up to %d", len(x.data), x.job, x.last, len(has.data), has.job, has.last))
	}
	for step, data := range x.data {
		if string(has.data[step]) != string(data) {
			panic(fmt.Sprintf("graph: what was saved before step %d of job %d is not on disk as it is in memory", step, x.job))
		}
	}
}

// A Tally is what a member tells of a shard or of S now and then.
type Tally struct {
	replicated.StateDigest
	Waiting int `json:"waiting,omitempty"` // copies in the outbox
}

func tally(d replicated.StateDigest, s replicated.State) any {
	t := Tally{StateDigest: d}
	if s, ok := s.(*shard); ok {
		t.Waiting = len(s.Outbox)
	}
	return t
}
