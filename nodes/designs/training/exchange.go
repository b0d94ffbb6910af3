package training

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/designs/training/model"
)

// The kinds of pieces that ranks exchange after the last micro-batch of a step, in order.
const (
	ties   = "tie"     // gradients of embeddings, for the stage that owns them
	adds   = "add"     // gradients of a shard, or their partial sum, for the slot that owns the shard
	moves  = "move"    // the updated weights of a slot's shard
	spells = "letters" // updated embeddings, from the stage that owns them
)

// An exchange is a rank's progress in the gradient exchange of one step.
type exchange struct {
	ready    bool    // all micro-batches are done
	tied     []int64 // the embedding gradients from the other stage
	own      []int64 // the gradient of the weights that the part owns; nil until tie has run
	carried  []int64 // the residual that compression holds back for later steps
	early    []Piece // gradients from other slots that arrived before own was set
	total    []int64 // the gradient of this slot's shard, summed over the slots so far
	added    int     // the number of pieces added to total
	moved    [Slots]bool
	lettered bool
	sent     int // bytes of gradients that this rank has sent to other slots in this step
}

// shard divides the weights that p owns among the slots (data-parallel replicas). It returns the index range that the
// given slot updates.
func shard(p model.Part, slot int) (from, to int) {
	return slot * p.Keeps() / Slots, (slot + 1) * p.Keeps() / Slots
}

// tell starts the gradient exchange of a step. The two pipeline stages share the embeddings, and each stage updates
// some of them. tell sends the other stage the gradients for the embeddings that the other stage updates.
func (r *rank) tell(env nodes.Env) {
	from, to, _ := r.part.Rest()
	r.ready = true
	r.send(env, peer(r.slot, r.part.Tied()), Piece{Kind: ties, Sums: slices.Clone(r.sums[from:to])})
	r.tie(env)
}

// add handles a message of the gradient exchange, which carries gradients to sum or updated weights.
func (r *rank) add(env nodes.Env, p Piece) {
	switch p.Kind {
	case ties:
		r.tied = p.Sums
		r.tie(env)
	case adds:
		if r.own == nil {
			r.early = append(r.early, p)
			return
		}
		r.sum(env, p)
	case moves:
		kept, _ := r.part.Kept()
		from, _ := shard(r.part, p.Of)
		copy(r.w.whole[r.part][kept+from:], p.Numbers)
		if next := (r.slot + 1) % Slots; r.w.Task.Exchange == "ring" && next != p.Of {
			r.send(env, peer(next, r.part), Piece{Kind: moves, Of: p.Of, Numbers: p.Numbers})
		}
		r.move(env, p.Of)
	case spells:
		from, _, _ := r.part.Rest()
		copy(r.w.whole[r.part][from:], p.Numbers)
		r.lettered = true
		r.end(env)
	}
}

// tie adds the two pipeline stages' gradients for the shared embeddings, once both gradients are known. This must
// happen before the gradient is sharded. tie then compresses the gradient if the job requires that, and starts to send
// the shards to the other data-parallel replicas.
func (r *rank) tie(env nodes.Env) {
	if !r.ready || r.tied == nil {
		return
	}
	from, to := r.part.Kept()
	r.own = r.sums[from:to]
	if _, _, there := r.part.Tied().Rest(); r.w.bug != shardsFirst {
		for i, x := range r.tied {
			r.own[there+i] += x
		}
	}
	if r.w.Task.Compress {
		r.carried = r.load(env).carried
		model.Compress(r.own, r.carried)
	}
	own := func(slot int) []int64 {
		from, to := shard(r.part, slot)
		return r.own[from:to]
	}
	r.total = slices.Clone(own(r.slot))
	if r.w.Task.Exchange == "ring" {
		before := (r.slot + Slots - 1) % Slots
		r.give(env, (r.slot+1)%Slots, before, own(before))
	} else {
		for slot := range Slots {
			if slot != r.slot {
				r.give(env, slot, slot, own(slot))
			}
		}
	}
	for _, p := range r.early {
		r.sum(env, p)
	}
}

// give sends the gradients of one shard to another data-parallel replica. The two integer arguments are the receiving
// replica and the replica that owns the shard. With compression, zeros are omitted.
func (r *rank) give(env nodes.Env, to, of int, sums []int64) {
	p := Piece{Kind: adds, Of: of, Sums: slices.Clone(sums)}
	if r.w.Task.Compress {
		p.At, p.Sums = []int{}, p.Sums[:0]
		for i, x := range sums {
			if x != 0 {
				p.At, p.Sums = append(p.At, i), append(p.Sums, x)
			}
		}
	}
	r.gave(p)
	r.send(env, peer(to, r.part), p)
}

// sum handles gradients from another data-parallel replica. If they belong to this replica's shard, sum adds them to
// the total, and updates the weights once the total is complete. Otherwise they are passing through the ring. sum then
// adds this replica's gradients for that shard, and forwards the result.
func (r *rank) sum(env nodes.Env, p Piece) {
	if p.Of != r.slot {
		from, to := shard(r.part, p.Of)
		sums := slices.Clone(r.own[from:to])
		merge(sums, p)
		r.give(env, p.Of, p.Of, sums) // with three slots, the next slot in the ring is the owner
		return
	}
	merge(r.total, p)
	if r.added++; r.added == Slots-1 || r.w.Task.Exchange == "ring" {
		r.update(env)
	}
}

func merge(sums []int64, p Piece) {
	for i, x := range p.Sums {
		if p.At != nil {
			i = p.At[i]
		}
		sums[i] += x
	}
}

// update applies the optimizer to this replica's shard of the weights, using the moments on disk. It sends the new
// weights to the other data-parallel replicas, directly or around the ring.
func (r *rank) update(env nodes.Env) {
	m := r.load(env)
	kept, _ := r.part.Kept()
	weights := r.w.whole[r.part][kept+r.from : kept+r.to]
	model.Adam(r.step, weights, m.first, m.second, r.total)
	m.carried = r.carried
	r.store(env, m)
	p := Piece{Kind: moves, Of: r.slot, Numbers: slices.Clone(weights)}
	r.send(env, peer((r.slot+1)%Slots, r.part), p)
	if r.w.Task.Exchange != "ring" {
		r.send(env, peer((r.slot+2)%Slots, r.part), p)
	}
	r.move(env, r.slot)
}

// move records that the shard of the given slot (data-parallel replica) has been updated. Once all shards are updated,
// move sends the other pipeline stage the new values of the shared embeddings that this rank's part owns.
func (r *rank) move(env nodes.Env, slot int) {
	r.moved[slot] = true
	if r.moved != [Slots]bool{true, true, true} {
		return
	}
	kept, _ := r.part.Kept()
	from, to, there := r.part.Tied().Rest()
	r.send(env, peer(r.slot, r.part.Tied()), Piece{Kind: spells, Numbers: slices.Clone(r.w.whole[r.part][kept+there:][:to-from])})
	r.end(env)
}

// end completes the step once all of the rank's weights are updated. It copies the rank's state into a chunk if a
// checkpoint is due, and starts the job's next step, if any.
func (r *rank) end(env nodes.Env) {
	if !r.lettered || r.moved != [Slots]bool{true, true, true} {
		return
	}
	r.did(env)
	if r.step%every == 0 || r.step == r.w.Task.Steps || r.step == r.w.Extra {
		r.copy(env)
	}
	if r.step++; r.step <= r.w.Task.Steps {
		r.start(env, r.step)
	}
}
