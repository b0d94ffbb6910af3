package explain

import (
	"slices"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file finds related operations to explain in addition to those that the checker cited, and the events that
// contain their requests.

// addAttempts adds the earlier, unanswered operations that sent the same request as an operation that is being
// explained.
func (s *slice) addAttempts() {
	for _, op := range slices.Clone(s.ops) {
		for _, other := range s.matcher.attempts(s.matcher.fields(op)) {
			if other.invoke.ID < op.invoke.ID && other.invoke.Body == op.invoke.Body && !other.ok() && !slices.Contains(s.ops, other) {
				other.related = true
				s.ops = append(s.ops, other)
				break
			}
		}
	}
}

// addRelated adds the last operations that wrote the same data, and one operation concurrent with one of those writes.
// It adds nothing if the explanation already has a write and an operation that observes it.
func (s *slice) addRelated(clues []string) {
	changes := func(op *operation) bool { return writes(op) && !s.matcher.onlyReads(op) }
	if len(s.ops) == 0 || s.badRead != nil || len(s.ops) > 1 && slices.ContainsFunc(s.ops, changes) {
		return
	}
	last := s.ops[len(s.ops)-1]
	candidates, added := s.sharingData(last, clues), 0
	for _, op := range candidates[:min(len(candidates), maxScanned)] {
		concurrent := slices.ContainsFunc(s.ops, func(o *operation) bool { return o.invoke.ID < op.last().ID && op.invoke.ID < o.last().ID })
		enough := added > maxRelated || added == maxRelated && !concurrent
		if enough || slices.Contains(s.ops, op) || s.matcher.onlyReads(op) {
			continue
		}
		s.findCarriers(op)
		sameLog := writes(op) && (!changes(last) || op.firstWrite().Name == last.firstWrite().Name)
		if sameLog || !writes(last) && s.changesDisk(op) || !s.hasDisks() && op.ok() && s.matcher.signature(op).attempts == 1 { // a read is rarely unique
			op.related = true
			s.ops, added = append(s.ops, op), added+1
		}
	}
}

// addDivergent handles two nodes that gave different replies to the same request. It adds the writes of the values that only
// one reply has. If the replies show no such value, as with digests, it adds a write that only one of the nodes has stored.
func (s *slice) addDivergent() {
	if len(s.ops) != 2 || s.badRead != nil {
		return
	}
	a, b := s.ops[0], s.ops[1]
	differ := a.ok() && b.ok() && a.invoke.Body == b.invoke.Body && a.end.Body != b.end.Body
	if !differ || s.replier(a) == s.replier(b) || writes(a) || writes(b) {
		return
	}
	replies := map[string]int{} // for each value, a bit for each reply that has it
	for i, op := range s.ops {
		for _, f := range replyFields(op) {
			replies[f.value] |= 1 << i
		}
	}
	differs := func(f field) bool {
		return isValue(f) && (replies[f.value] == 1 || replies[f.value] == 2) && s.matcher.isUnique(f)
	}
	found := s.earlier(b, func(op *operation) bool {
		return slices.ContainsFunc(slices.Concat(objects(op.invoke.Body)...), differs)
	})
	if a.end.IsCut() || b.end.IsCut() || len(found) == 0 {
		found = s.storedByOne(s.replier(a), b)
	}
	for _, op := range found[:min(len(found), maxRelated)] {
		s.addOperation(op)
	}
}

// storedByOne returns at most one operation: the last write with an unknown outcome that was stored either by the given
// node or by the node that answered the read, but not by both.
func (s *slice) storedByOne(node string, read *operation) []*operation {
	unknown := s.earlier(read, func(op *operation) bool {
		return !op.ok() && len(s.matcher.keysOf(op)) > 0 && !s.matcher.storesNothing(op)
	})
	for _, op := range unknown[:min(len(unknown), maxScanned)] {
		signature := s.matcher.signature(op)
		stored := func(node string) bool {
			return slices.ContainsFunc(s.between(op.invoke.ID, s.horizon), func(e trace.Event) bool {
				return e.Kind == nodes.ActionWrite && e.Node == node && s.matcher.carries(&e, signature)
			})
		}
		if stored(node) != stored(s.replier(read)) {
			return []*operation{op}
		}
	}
	return nil
}

// addAssignment adds the reply from which the client of the last operation first learned of a clue in its request, if
// that reply also has a number of the request. An example is the assignment of a shard with a position in it.
func (s *slice) addAssignment(clues []string) {
	if len(s.ops) == 0 {
		return
	}
	last := s.ops[len(s.ops)-1]
	passedOn := func(f field) bool {
		return f.isNumber() && slices.ContainsFunc(s.matcher.fields(last), func(g field) bool { return g.value == f.value })
	}
	for _, name := range slices.DeleteFunc(slices.Clone(clues), func(name string) bool { return !last.names(name) }) {
		for _, op := range s.index.ops {
			if op.invoke.Node != last.invoke.Node {
				continue
			}
			if op.names(name) {
				break
			}
			if op.ok() && mentions(op.end.Text, name) && slices.ContainsFunc(replyFields(op), passedOn) {
				s.add(op.invoke, op.end)
				s.add(op.own...)
				return
			}
		}
	}
}

// changesDisk reports whether a node wrote to disk on the way to the reply, though perhaps not the request itself.
func (s *slice) changesDisk(op *operation) bool {
	reply := s.reply(op)
	return reply != nil && op.ok() && slices.ContainsFunc(s.causes(reply, op.invoke.ID), func(e *trace.Event) bool {
		return len(s.effects(e, nodes.ActionWrite)) > 0
	})
}

// firstWrite returns the first disk write that contains the request of the operation, or nil.
func (op *operation) firstWrite() *trace.Event {
	if i := slices.IndexFunc(op.carriers, func(e *trace.Event) bool { return e.Kind == nodes.ActionWrite }); i >= 0 {
		return op.carriers[i]
	}
	return nil
}

// writes reports whether the request of the operation reached a disk.
func writes(op *operation) bool { return op.firstWrite() != nil }

// findCarriers finds the events that contain the request of an operation. If the request was retried, the events are
// divided among the attempts by time.
func (s *slice) findCarriers(op *operation) {
	signature, until := s.matcher.signature(op), s.horizon
	for _, other := range s.matcher.attempts(signature.fields) {
		if other.invoke.ID > op.invoke.ID && (slices.Contains(s.ops, other) || op.ok()) {
			until = min(until, other.invoke.ID)
		}
	}
	events := s.between(op.invoke.ID, until)
	for i := range events {
		if e := &events[i]; mayCarry(e) && s.matcher.carries(e, signature) {
			op.carriers = append(op.carriers, e)
		}
	}
	if writes(op) || !s.exactCauses() || len(s.ops) > 1 && op == s.ops[len(s.ops)-1] && !op.missed || len(s.ops) == 1 && op == s.ops[0] {
		return
	}
	var direct []*trace.Event // a node may store the effect of a request in a form of its own
	for _, e := range op.own {
		if e.Kind == nodes.ActionReceive && !isClient(e.Node) {
			direct = append(direct, s.effects(e, nodes.ActionWrite)...)
		}
	}
	for i := range events {
		e := &events[i]
		copies := func(w *trace.Event) bool {
			return w.Node != e.Node && w.Name == e.Name && sameText(w, e) && e.At-w.At <= foldWithin
		}
		if slices.Contains(direct, e) || slices.ContainsFunc(direct, copies) {
			op.carriers, op.inferred = append(op.carriers, e), true
		}
	}
	slices.SortFunc(op.carriers, byID)
}
