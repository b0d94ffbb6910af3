package training

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/training/model"
)

// What ranks send each other once all texts are through, in this order.
const (
	ties   = "tie"     // the gradient of letters that the other stage keeps
	adds   = "add"     // gradients of the weights that another slot moves, or what they come to so far
	moves  = "move"    // weights that a slot has moved
	spells = "letters" // weights of letters that the other stage keeps
)

// An exchange is how far a rank has come with the gradients of a step.
type exchange struct {
	ready    bool    // all texts are through
	tied     []int64 // from the other stage
	own      []int64 // the gradient of what the part keeps; nil: it is not known yet
	carried  []int64 // what is left of it for later steps
	early    []Piece // gradients that came before that
	total    []int64 // of the weights that this slot moves
	added    int     // pieces in it
	moved    [Slots]bool
	lettered bool
	sent     int // bytes of gradients that this rank has sent in this step
}

// shard is which of the weights that a part keeps a slot moves.
func shard(p model.Part, slot int) (from, to int) {
	return slot * p.Keeps() / Slots, (slot + 1) * p.Keeps() / Slots
}

// tell gives the other stage the gradient of the letters that it keeps.
func (r *rank) tell(env nodes.Env) {
	from, to, _ := r.part.Rest()
	r.ready = true
	r.send(env, peer(r.slot, r.part.Tied()), Piece{Kind: ties, Sums: slices.Clone(r.sums[from:to])})
	r.tie(env)
}

// add takes in a piece of the exchange.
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

// tie adds up both stages' gradients of letters, before anything is divided among slots.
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

// give sends gradients of the weights that a slot moves, without the zeros if they are compressed.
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

// sum adds gradients from another slot. In a ring they go on, with this slot's own, until they reach the one that moves the weights.
func (r *rank) sum(env nodes.Env, p Piece) {
	if p.Of != r.slot {
		from, to := shard(r.part, p.Of)
		sums := slices.Clone(r.own[from:to])
		merge(sums, p)
		r.give(env, p.Of, p.Of, sums) // of three slots the next one is the last one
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

// update moves this slot's weights, with the moments from disk.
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

// move notes that a slot's weights are new. With the last of them the other stage is told of its letters.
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

// end ends a step once all weights are new, and begins the next one.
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
