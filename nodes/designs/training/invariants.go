package training

import (
	"fmt"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
)

// This file holds the invariants of the nodes, and the measurements that workers report because no client can see them.
// A violation is a bug in this package, so it panics. The invariants of coordinators and workers are not checked when a
// known bug is enabled, because the lab must find that bug.

// Holds checks the invariants of the state, and panics if one is violated.
func (s *state) Holds() {
	if s.Job > 0 {
		checkHosts(s.Hosts)
	}
	if s.Workers < Fewest || s.Workers > Most || len(s.Lives) != len(s.Hosts) {
		panic(fmt.Sprintf("training: invalid coordinator state: the worker limit is %d, "+
			"and generation %d has %d hosts with %d incarnations", s.Workers, s.Generation, len(s.Hosts), len(s.Lives)))
	}
	for i := range s.Jobs {
		if j := &s.Jobs[i]; j.Saved > j.Steps || j.Saved > 0 && len(j.Sums) != Ranks {
			panic(fmt.Sprintf("training: job %s has an invalid checkpoint: step %d of %d, with %d chunks",
				name(i+1), j.Saved, j.Steps, len(j.Sums)))
		}
		if first := slices.IndexFunc(s.Jobs, func(j job) bool { return j.ID == s.Jobs[i].ID }); first < i {
			panic(fmt.Sprintf("training: jobs %s and %s have the same request id %q",
				name(first+1), name(i+1), s.Jobs[i].ID))
		}
	}
}

// checkHosts panics if a rank has no host, or if a worker hosts ranks of two different parts of the model.
func checkHosts(hosts []nodes.ID) {
	if len(hosts) != Ranks || slices.Contains(hosts, "") {
		panic(fmt.Sprintf("training: every rank must have a host, but the hosts are %v", hosts))
	}
	for rank, host := range hosts {
		if first := slices.Index(hosts, host); model.Of(first) != model.Of(rank) {
			panic(fmt.Sprintf("training: worker %s hosts ranks %d and %d, which hold different parts of the model",
				host, first, rank))
		}
	}
}

func (s *store) found() (f Found) {
	for _, c := range s.chunks {
		f.Chunks = append(f.Chunks, Stored{c.Job, c.Step, c.Rank, c.sum})
	}
	return f
}

// lookAtDisk calls checkDisk if the store has written at least 8 checkpoints' worth of records since the last check.
func (s *store) lookAtDisk() {
	if s.last >= s.checked+8*Ranks {
		s.checkDisk()
	}
}

// checkDisk panics if the store's state on disk differs from its state in memory. It also panics if the store still has
// a chunk of an outdated checkpoint.
func (s *store) checkDisk() {
	s.checked = s.last
	has := &store{log: s.log}
	if err := has.read(); err != nil || has.last != s.last || len(has.chunks) != len(s.chunks) || len(has.jobs) != len(s.jobs) {
		panic(fmt.Sprintf("training: a storage node has %d chunks of %d jobs up to record %d in memory, "+
			"but %d chunks of %d jobs up to record %d on disk",
			len(s.chunks), len(s.jobs), s.last, len(has.chunks), len(has.jobs), has.last))
	}
	for _, c := range s.chunks {
		if o := has.find(c.Job, c.Step, c.Rank); o == nil || o.sum != c.sum {
			panic(fmt.Sprintf("training: the chunk of rank %d of job %s at step %d differs between disk and memory",
				c.Rank, c.Job, c.Step))
		}
		if slices.ContainsFunc(s.jobs, func(j Checkpoint) bool { return j.Job == c.Job && j.Step > c.Step }) {
			panic(fmt.Sprintf("training: a storage node still has a chunk of job %s at step %d, "+
				"although a later checkpoint is complete", c.Job, c.Step))
		}
	}
}

// A took records the messages that a rank has received in the current step.
type took struct {
	oldest int                // the oldest generation of any of them
	pieces [len(kinds)]uint64 // by kind, one bit for each combination of Piece.From and Piece.Of
}

var kinds = [...]string{reads, learns, scores, ties, adds, moves, spells}

// fresh resets the rank's record of received messages at the start of a step.
func (r *rank) fresh() { r.took = took{oldest: r.w.Generation} }

// check records a message that the rank has received. It panics if the message is for an earlier step, or is a
// duplicate.
func (r *rank) check(p Piece) {
	r.oldest = min(r.oldest, p.Generation)
	if r.w.bug != "" {
		return
	}
	all, bit := &r.pieces[slices.Index(kinds[:], p.Kind)], uint64(1)<<(p.From*micros+p.Of)
	if p.Step < r.step || *all&bit > 0 {
		panic(fmt.Sprintf("training: rank %d, in step %d, received a duplicate or outdated message: "+
			"%s %d from rank %d for step %d", r.number, r.step, p.Kind, p.Of, p.From, p.Step))
	}
	*all |= bit
}

// seen holds the counters that a worker has accumulated since its last Stepped event.
type seen struct {
	late int // dropped pieces of older generations
}

func (w *worker) turnedAway() { w.late++ }

func (r *rank) gave(p Piece) { r.sent += 8*len(p.Sums) + 2*len(p.At) }

// did emits the Stepped event for the step that the rank has completed.
func (r *rank) did(env nodes.Env) {
	w := r.w
	e := Stepped{Generation: w.Generation, Step: r.step, Rank: r.number, Sum: model.Sum(w.whole[r.part]), Oldest: r.oldest, Late: w.late, Held: w.holds(), Sent: r.sent}
	if r.part == 0 {
		for i := range micros {
			e.Samples = append(e.Samples, r.sample(r.slot*micros+i))
		}
	}
	env.Emit(e)
	w.late = 0
}

// holds returns how many numbers a worker has in memory in the middle of a step. It counts the weights, the summed
// gradients, the current micro-batch's gradient, the moments of one shard, and any loaded chunks.
func (w *worker) holds() int {
	n, moving := len(w.gradient), 0
	for _, r := range w.ranks {
		n += len(r.sums)
		moving = max(moving, 2*(r.to-r.from))
	}
	for _, weights := range w.whole {
		n += len(weights)
	}
	for _, c := range w.chunks {
		from, to := shard(model.Of(c.Rank), c.Rank/model.Parts)
		n += 3 * (to - from)
	}
	return n + moving
}
