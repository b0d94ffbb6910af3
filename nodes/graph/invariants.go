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
		panic(fmt.Sprintf("graph: shard %s went backwards: from timestamp %d and edge update %d to timestamp %d and "+
			"edge update %d", s.Name, s.stamp, s.last, s.Stamp, s.Last))
	}
	s.past = past{s.Stamp, s.Last}
	for c, p := range s.Parts {
		if p != nil && s.Left[c] != "" {
			panic(fmt.Sprintf("graph: shard %s holds community %d, but records it as moved to %s",
				s.Name, c, s.Left[c]))
		}
	}
	for i, c := range s.Outbox {
		if c.Number > s.Last || i > 0 && c.Number <= s.Outbox[i-1].Number {
			panic(fmt.Sprintf("graph: edge update %d is out of order in the outbox", c.Number))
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
			panic(fmt.Sprintf("graph: the edge from %d to %d is a loop or has an invalid lifetime, %d to %d, "+
				"at timestamp %d", n, e.Vertex, e.Born, e.Died, s.Stamp))
		case before < 0 && e.Born != s.Stamp, before >= 0 && e.Died != old.Out[before].Died && (old.Out[before].Died > 0 || e.Died != s.Stamp):
			panic(fmt.Sprintf("graph: the lifetime of the edge from %d to %d was changed retroactively, "+
				"to timestamps %d to %d", n, e.Vertex, e.Born, e.Died))
		case e.Died == 0 && slices.ContainsFunc(v.Out[:i], func(o Edge) bool { return o.Vertex == e.Vertex && o.Died == 0 }):
			panic(fmt.Sprintf("graph: two edges lead from %d to %d", n, e.Vertex))
		}
	}
	for _, e := range old.Out {
		if e.Died == 0 && !slices.ContainsFunc(v.Out, same(e)) {
			panic(fmt.Sprintf("graph: the edge from %d to %d disappeared without being unlinked", n, e.Vertex))
		}
	}
	if old.Dropped > 0 && slices.ContainsFunc(v.Back, func(e Edge) bool { return e.Died == 0 && !slices.Contains(old.Back, e) }) {
		panic(fmt.Sprintf("graph: an edge leads to vertex %d, which was dropped", n))
	}
	if len(v.Back) < len(old.Back) {
		panic(fmt.Sprintf("graph: vertex %d lost the record of an incoming edge", n))
	}
	for i, e := range v.Back {
		switch {
		case i >= len(old.Back):
			if slices.ContainsFunc(old.Back, func(o Edge) bool { return o.Vertex == e.Vertex }) {
				panic(fmt.Sprintf("graph: vertex %d has two records of the incoming edge from %d", n, e.Vertex))
			}
		case e.Vertex != old.Back[i].Vertex, max(e.Born, e.Died) < max(old.Back[i].Born, old.Back[i].Died):
			panic(fmt.Sprintf("graph: vertex %d has the incoming edge %+v in place of the newer or unrelated edge %+v",
				n, e, old.Back[i]))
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
			panic(fmt.Sprintf("graph: shard %s adopted vertex %d, which has a timestamp above %d or is not in "+
				"community %d", s.Name, n, s.Stamp, community))
		}
	}
}

// Holds panics if jobs are not done one after another, or more or less is kept of them than anybody needs.
func (s *jobs) Holds() {
	if m := s.Move; m != nil && s.Places[m.Community] == m.To {
		panic(fmt.Sprintf("graph: community %d is moving to shard %s, which already holds it", m.Community, m.To))
	}
	for _, shard := range s.Places {
		if !slices.Contains(Shards, shard) {
			panic("graph: a community is assigned to the unknown shard " + shard)
		}
	}
	now, _ := s.current()
	if now == 0 {
		now = len(s.Jobs) + 1
	}
	for i := range s.Jobs {
		j, n := &s.Jobs[i], i+1
		if n < now && j.Steps == 0 || n > now && j.Steps+j.Attempt > 0 || s.named(j.ID) != n {
			panic(fmt.Sprintf("graph: jobs must run once and in order, but while job %d is current, "+
				"job %d (%q) has %d attempts and %d steps", now, n, j.ID, j.Attempt, j.Steps))
		}
		if kept := n < now && n >= now-ResultsKept; kept != (len(j.Parts) == len(Shards)) || n < now && len(j.Whole)+len(j.Task.Places) > 0 {
			panic(fmt.Sprintf("graph: only the last %d results must be kept, "+
				"but job %d (the current job is %d) has %d result parts and %d checkpoints",
				ResultsKept, n, now, len(j.Parts), len(j.Whole)))
		}
		if !slices.IsSortedFunc(j.Whole, func(a, b Mark) int { return a.Step - b.Step }) || n == now && j.Attempt > 0 && len(j.Task.Places) != Communities {
			panic(fmt.Sprintf("graph: job %d has checkpoints out of order, or no assignment of communities to shards",
				n))
		}
	}
}

// A told is whether whoever looks has been answered.
type told struct{ once bool }

// tells panics if a client is answered twice.
func (t *told) tells() {
	if t.once {
		panic("graph: a query was answered twice")
	}
	t.once = true
}

// checkTotals panics if the shards have not done a step with all vertices together.
func (d *driver) checkTotals(t Totals) {
	if want := int64(Vertices - len(d.task.Dropped)); d.s.bug == "" && t.Count != want {
		panic(fmt.Sprintf("graph: step %d of job %d ran on %d vertices, but the graph has %d",
			d.Step, d.Job, t.Count, want))
	}
}

// checkMail panics if a step has not taken in what each shard sent in the one before, once, or keeps what nobody needs any more.
func (w *worker) checkMail(told *Stepped) {
	if w.s.bug != "" {
		return
	}
	if !told.First && len(told.In) != len(Shards) {
		panic(fmt.Sprintf("graph: shard %s received messages from %d shards, not from all, in step %d of job %d",
			w.s.Name, len(told.In), told.Step, told.Job))
	}
	for i, p := range told.In {
		if p.Shard != Shards[i] || p.Step != told.Step-1 || p.Attempt != told.Attempt {
			panic(fmt.Sprintf("graph: shard %s accepted messages from step %d of attempt %d in step %d of attempt %d",
				w.s.Name, p.Step, p.Attempt, told.Step, told.Attempt))
		}
	}
	for at := range w.saved {
		if at.Job != w.e.Job || at.Attempt != w.e.Attempt {
			panic(fmt.Sprintf("graph: shard %s is in attempt %d of job %d, "+
				"but still tracks a checkpoint of attempt %d of job %d",
				w.s.Name, w.e.Attempt, w.e.Job, at.Attempt, at.Job))
		}
	}
	for i, m := range w.mail {
		if m.older(w.e.Place) || m.Job == w.e.Job && m.Attempt == w.e.Attempt && m.Step < w.e.Step || slices.ContainsFunc(w.mail[:i], func(o Batch) bool { return o.Place == m.Place && o.From == m.From }) {
			panic(fmt.Sprintf("graph: shard %s is in step %d of attempt %d, "+
				"but holds outdated or duplicate messages from %s for step %d of attempt %d",
				w.s.Name, w.e.Step, w.e.Attempt, m.From, m.Step, m.Attempt))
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
		panic(fmt.Sprintf("graph: communities.txt is for a graph of 15000 edges with checksum %x, "+
			"but this graph has %d edges with checksum %x", uint64(founded), edges, sum))
	}
}

const founded = 0xa1a29029c1950e35 // changes with the graph, as communities.txt does

// checkDisk panics if a node would not have after its next start what it keeps of a shard.
func (x *saves) checkDisk(log nodes.Log) {
	has := readSaves(log)
	if has.last != x.last || has.job != x.job || len(has.data) != len(x.data) {
		panic(fmt.Sprintf("graph: a node has %d checkpoints of job %d up to record %d in memory, "+
			"but %d of job %d up to record %d on disk", len(x.data), x.job, x.last, len(has.data), has.job, has.last))
	}
	for step, data := range x.data {
		if string(has.data[step]) != string(data) {
			panic(fmt.Sprintf("graph: the checkpoint before step %d of job %d differs between disk and memory",
				step, x.job))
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
