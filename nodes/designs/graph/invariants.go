package graph

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file holds the invariants, and the checksums by which nodes and the lab compare states, edges and values. A
// violation is a bug in this package, so it panics. Most invariants are not checked with a known bug, which the lab must
// find from outside.

// A past holds a shard's Stamp and Last at the previous call of Holds.
type past struct{ stamp, last uint64 }

// Holds panics if the shard's timestamp or its counter of edge updates has decreased, if the shard holds a community
// that it records as moved away, or if the outbox is out of order.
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

// checkVertex panics if the change of vertex n from its old state to the state v is invalid. An outgoing edge may be
// created once and removed once, each time at the shard's current timestamp. The record of an incoming edge must not be
// replaced by an older record.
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
	// A job reads the edges at an earlier timestamp, so a change to the past would alter its snapshot. For the same
	// reason, a link that changes a weight ends the old edge and adds a new one, and only the new one may be live.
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
	// Only a removed edge may disappear, as it does when the next job starts.
	for _, e := range old.Out {
		if e.Died == 0 && !slices.ContainsFunc(v.Out, same(e)) {
			panic(fmt.Sprintf("graph: the edge from %d to %d disappeared without being unlinked", n, e.Vertex))
		}
	}
	// A link that arrives after the drop must be cut at its source, and not recorded here.
	if old.Dropped > 0 && slices.ContainsFunc(v.Back, func(e Edge) bool { return e.Died == 0 && !slices.Contains(old.Back, e) }) {
		panic(fmt.Sprintf("graph: an edge leads to vertex %d, which was dropped", n))
	}
	// Back keeps one record per source, even after an unlink. Otherwise a late update for the link would revive the
	// edge.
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

// checkAdopted checks a community that has just moved to this shard. It panics if the data includes a vertex of another
// community. It also panics if a vertex deletion or an outgoing edge has a timestamp above the shard's timestamp.
func (s *shard) checkAdopted(community int) {
	for n, v := range s.Parts[community].Vertices {
		if late := func(e Edge) bool { return max(e.Born, e.Died) > s.Stamp }; s.bug == "" && (CommunityOf(n) != community || v.Dropped > s.Stamp || slices.ContainsFunc(v.Out, late)) {
			panic(fmt.Sprintf("graph: shard %s adopted vertex %d, which has a timestamp above %d or is not in "+
				"community %d", s.Name, n, s.Stamp, community))
		}
	}
}

// Holds panics if the coordinator's state violates an invariant. Each community's location and any move in progress
// must be valid. Jobs must run one at a time and in order. Of the finished jobs, exactly the most recent ResultsKept
// jobs must have a result. No finished job may have a checkpoint.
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

// The type told records whether a query has been answered.
type told struct{ once bool }

// tells records that a query was answered, and panics if it had been answered before.
func (t *told) tells() {
	if t.once {
		panic("graph: a query was answered twice")
	}
	t.once = true
}

// checkTotals panics unless the number of vertices that ran the step, summed over all shards, equals the number of
// vertices in the snapshot.
func (d *driver) checkTotals(t Totals) {
	if want := int64(Vertices - len(d.task.Dropped)); d.s.bug == "" && t.Count != want {
		panic(fmt.Sprintf("graph: step %d of job %d ran on %d vertices, but the graph has %d",
			d.Step, d.Job, t.Count, want))
	}
}

// checkMail panics unless a step received exactly one batch from each shard, sent in the previous step. It also panics
// if the worker still holds outdated batches or outdated checkpoint records.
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

// EdgeSum returns the checksum of an edge. The checksum of a graph is the sum over its edges.
func EdgeSum(from int, t Tie) uint64 {
	return pack.Mix(uint64(from)<<40 + uint64(t.Vertex)<<16 + uint64(t.Weight))
}

// SumOf returns the checksum of a vertex's value. The checksum of a job's result is the sum over all vertices.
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

// Sum returns a checksum of the shard's state, by which replicas are compared.
func (s *shard) Sum() uint64 {
	return s.Total ^ pack.Mix(s.Stamp<<16+uint64(len(s.Outbox))) ^ pack.Mix(s.Last<<16+uint64(s.Job)<<8+uint64(len(s.Left)))
}

// Sum returns a checksum of the coordinator's state, by which replicas are compared.
func (s *jobs) Sum() uint64 {
	sum := pack.Hash(fmt.Sprint(s.Places, s.Moves, s.Move != nil))
	for i, j := range s.Jobs {
		sum += pack.Mix(uint64(i)<<48 ^ j.Sum ^ uint64(j.Attempt)<<32 ^ uint64(len(j.Whole))<<16 ^ uint64(j.Steps) ^ j.Task.At<<20)
	}
	return sum
}

// checkFounding panics if the initial graph is not the one for which communities.txt was generated.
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

const founded = 0xa1a29029c1950e35 // the initial graph's checksum; update it together with communities.txt

// checkDisk panics if a shard's checkpoints on disk differ from those in memory.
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

// A Tally is the event in which a replica of a shard or of S periodically reports the checksum of its state.
type Tally struct {
	replicated.StateDigest
	Waiting int `json:"waiting,omitempty"` // the number of edge updates in the shard's outbox
}

func tally(d replicated.StateDigest, s replicated.State) any {
	t := Tally{StateDigest: d}
	if s, ok := s.(*shard); ok {
		t.Waiting = len(s.Outbox)
	}
	return t
}
