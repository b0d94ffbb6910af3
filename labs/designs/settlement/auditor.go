package settlement

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

// A reading tracks how far the auditors have read the logs of all shards. The history keeps the entries. A reading holds only
// the position from which to continue, and the payments that are still open.
type reading struct {
	layout  *layout
	shards  []string
	size    map[string]uint64
	ends    map[string]int      // consecutive final reads that returned no new entry
	longest map[string]uint64   // the largest size that any client has seen
	base    map[string]uint64   // the known compaction base
	left    map[string]int      // remaining reads of the balances at the base
	heads   map[string][]s.Head // seen, by shard
	under   map[nodes.ID]string // by auditor: the shard that it is reading
	open    map[string]bool     // undecided payments, and prepared parts
	stuck   bool                // a service is lost, so some payments stay undecided until they expire
	turn    int
	grew    time.Duration // when a reply last showed that any log may have grown
	calls   map[nodes.ID]int
}

func newReading(l *layout) *reading {
	r := &reading{
		layout: l, size: map[string]uint64{}, ends: map[string]int{}, longest: map[string]uint64{}, heads: map[string][]s.Head{}, under: map[nodes.ID]string{},
		open: map[string]bool{}, calls: map[nodes.ID]int{}, base: map[string]uint64{}, left: map[string]int{},
	}
	for _, shard := range l.shards {
		r.shards = append(r.shards, shard.name)
	}
	return r
}

// from returns all ledger nodes, starting with a different one each time.
func (r *reading) from() []nodes.ID {
	r.turn++
	at := r.turn % len(r.layout.ledger)
	return slices.Concat(r.layout.ledger[at:], r.layout.ledger[:at])
}

// next continues reading a shard that no other auditor is reading. Occasionally it rereads entries, or requests a consistency
// proof between two heads.
func (r *reading) next(c *labs.Client, phase history.Phase, busy bool) (any, []nodes.ID) {
	final := phase == history.Final
	if final {
		if r.calls[c.ID]++; r.calls[c.ID] > finalMax {
			return nil, nil
		}
		// Each read takes one turn for its shard and one for its node. Reads that never overlap, as after a rest, would
		// therefore visit only every second shard.
		if restAfter(r.calls[c.ID]) > 0 {
			r.turn += c.Rand.IntN(len(r.shards))
		}
	}
	if !final {
		shard := r.shards[c.Rand.IntN(len(r.shards))]
		if r.left[shard] > 0 {
			r.left[shard]--
			return s.GetEntries{Shard: shard, First: r.base[shard], Count: 1}, r.from()
		}
		switch n := c.Rand.IntN(100); {
		case n < 12 && r.size[shard] > 0:
			return s.GetEntries{Shard: shard, First: c.Rand.Uint64N(r.size[shard]), Count: 1 + c.Rand.Uint64N(24)}, r.from()
		case n < 24 && len(r.heads[shard]) > 1:
			a, b := r.heads[shard][c.Rand.IntN(len(r.heads[shard]))].Size, r.heads[shard][c.Rand.IntN(len(r.heads[shard]))].Size
			if a, b = min(a, b), max(a, b); a > 0 {
				return s.GetConsistency{Shard: shard, Old: a, New: b}, r.from()
			}
		}
	}
	for range r.shards {
		r.turn++
		shard := r.shards[r.turn%len(r.shards)]
		if final && r.ends[shard] >= endings && r.size[shard] >= r.longest[shard] && !busy && !r.awaitsPayments() {
			continue
		}
		taken := false
		for id, at := range r.under {
			taken = taken || id != c.ID && at == shard
		}
		if taken {
			continue
		}
		r.under[c.ID] = shard
		return s.GetEntries{Shard: shard, First: r.size[shard], Count: page}, r.from()
	}
	return nil, nil
}

// awaitsPayments reports whether the auditors must wait for a payment to end.
func (r *reading) awaitsPayments() bool {
	for name := range r.open {
		if !r.stuck || strings.Contains(name, partOf) {
			return true
		}
	}
	return false
}

const partOf = " in " // separates a payment from the shard of one of its parts

// done advances the position past the entries that op read.
func (r *reading) done(op *history.Op) {
	id := nodes.ID(clientOf(op.Client))
	in, ok := op.In.(s.GetEntries)
	switch out := op.Out.(type) {
	case s.Head:
		r.longest[out.Shard] = max(r.longest[out.Shard], out.Size)
		r.heads[out.Shard] = append(r.heads[out.Shard], out)
	case s.Entries:
		if out.Base > r.base[in.Shard] {
			r.base[in.Shard], r.left[in.Shard] = out.Base, 2
		}
		list := r.heads[in.Shard]
		if n := len(list); out.Head.Size > 0 && (n == 0 || list[n-1].Size+100 < out.Head.Size) {
			r.heads[in.Shard] = append(list, out.Head)
		}
		if in.First != r.size[in.Shard] {
			break
		}
		if len(out.Entries) == 0 && out.Base > in.First { // the unread entries have been compacted
			r.size[in.Shard] = out.Base
			break
		}
		r.size[in.Shard] = max(r.size[in.Shard], out.First+uint64(len(out.Entries)))
		r.longest[in.Shard] = max(r.longest[in.Shard], out.Head.Size)
		if r.ends[in.Shard]++; len(out.Entries) > 0 || op.Phase != history.Final || op.Call < r.grew {
			r.ends[in.Shard] = 0
		}
		for _, data := range out.Entries {
			r.note(data, op.Return)
		}
	}
	if ok && r.under[id] == in.Shard {
		delete(r.under, id)
	}
}

// follow takes a payer's operation of the final phase, and the sizes of the logs that the payer has seen. The auditors
// must read that far. After a write, they must find the end of each log again.
func (r *reading) follow(op *history.Op, sizes map[string]uint64) {
	for shard, size := range sizes {
		r.longest[shard] = max(r.longest[shard], size)
	}
	if paid, ok := op.Out.(s.Paid); ok {
		home := ledger.Home(paid.Payment)
		r.longest[home] = max(r.longest[home], paid.Index+1)
	}
	switch op.In.(type) {
	case s.Pay, s.CloseWindow, s.Plant, s.Reconcile, s.Compact:
		clear(r.ends)
		r.grew = op.Return
	}
}

// note updates the set of open payments and parts with an entry. A window can close without a request, and then adds
// entries to other shards, so the auditors must find the end of each log again.
func (r *reading) note(data []byte, now time.Duration) {
	e, err := ledger.Decode(data)
	if err != nil {
		return // the checkers report it
	}
	part := e.Payment + partOf + e.Shard
	switch e.Kind {
	case "accepted":
		r.open[e.Payment] = true
	case "decided":
		delete(r.open, e.Payment)
	case "prepared":
		r.open[part] = true
	case "posted", "released":
		delete(r.open, part)
	case "closed", "settled":
		clear(r.ends)
		r.grew = now
	}
}

// clientOf returns the client that an identity belongs to.
func clientOf(identity string) string {
	for i := range len(identity) {
		if identity[i] == '.' {
			return identity[:i]
		}
	}
	return identity
}
