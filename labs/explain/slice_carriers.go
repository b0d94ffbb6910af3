package explain

import (
	"slices"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file selects the carriers that an explanation shows. A carrier is a message, write or other event that contains
// a client's request.

// dropSideEffects discards copies of a request that were made after its reply, such as on a mirror in another region.
// It applies only to groups and nodes that none of the operations being explained used.
func (s *slice) dropSideEffects() {
	var used []*trace.Event
	during := func(op *operation, e *trace.Event) bool { return !op.ok() || e.ID < op.end.ID }
	for _, op := range s.ops {
		used = append(used, op.own...)
		used = append(used, slices.DeleteFunc(slices.Clone(op.carriers), func(e *trace.Event) bool { return !during(op, e) })...)
		if reply := s.reply(op); reply != nil {
			used = append(used, s.causes(reply, op.invoke.ID)...)
		}
	}
	sc := scopeOf(append(used, s.sorted()...))
	if len(sc.groups) == 0 {
		return // nothing tells a replica from a mirror
	}
	repliers := map[string]bool{}
	for _, op := range s.ops {
		repliers[op.last().Peer] = true
	}
	for _, op := range s.ops {
		op.carriers = slices.DeleteFunc(op.carriers, func(e *trace.Event) bool {
			if e.Group == "" && e.Kind == nodes.ActionSend {
				return !during(op, e) && (!repliers[e.Peer] || s.answersClient(e))
			}
			return !during(op, e) && (!sc.covers(e) || s.answersClient(e))
		})
	}
}

// answersClient reports whether a gateway passes the message on to a client, whose read has found the request's data.
func (s *slice) answersClient(send *trace.Event) bool {
	return slices.ContainsFunc(s.effects(send, nodes.ActionReceive), func(receive *trace.Event) bool {
		return slices.ContainsFunc(s.effects(receive, nodes.ActionSend), func(e *trace.Event) bool { return isClient(e.Peer) })
	})
}

// addCarriers adds events that contain a request, or an id or key from the violation's reason. If many events are
// similar, it adds only the first few and the last.
func (s *slice) addCarriers(carriers []*trace.Event) {
	type likeness struct{ kind, typ, node, peer, name, stage string }
	carriers = s.withoutCatchUp(carriers)
	caused := map[trace.ID]int{} // the number of carriers with each cause
	for _, e := range carriers {
		caused[e.Cause]++
	}
	total, seen, like := map[likeness]int{}, map[likeness]int{}, map[*trace.Event]likeness{}
	for _, e := range carriers {
		l := likeness{string(e.Kind), e.Type, e.Node, e.Peer, e.Name, ""}
		if e.Kind == nodes.ActionWrite { // an abort is not like a commit
			l.stage = s.stage(e)
		}
		if e.Kind == nodes.ActionSend && s.fruitless(e, caused) { // a search for the leader, or a retransmission
			l = likeness{"", e.Type, e.Node, "", "", ""}
		}
		total[l], like[e] = total[l]+1, l
	}
	for _, e := range carriers {
		i, limit := seen[like[e]], maxAlike
		if like[e].kind == "" {
			limit = 1
		}
		if seen[like[e]]++; i >= limit && i < total[like[e]]-1 {
			continue
		} else if i > limit {
			s.repeats[e.ID] = i - limit
		}
		s.addWithOutcome(e)
		s.addTrigger(e)
	}
}

// replacement returns the write that replaced the value of op, if the last operation read that value all the same. It
// returns nil otherwise.
func (s *slice) replacement(op *operation) *operation {
	read, keys := s.ops[len(s.ops)-1], s.matcher.keysOf(op)
	if !op.ok() || len(keys) != 1 || !s.matcher.onlyReads(read) {
		return nil
	}
	replied := func(f field) bool {
		return isValue(f) && slices.ContainsFunc(replyFields(read), func(g field) bool { return g.value == f.value })
	}
	seen := func(w *operation) bool { return slices.ContainsFunc(s.matcher.accesses(w)[0].fields, replied) }
	for _, next := range s.ops {
		between := next.ok() && op.end.ID < next.invoke.ID && next.end.ID < read.invoke.ID
		if between && slices.Equal(s.matcher.keysOf(next), keys) && !s.matcher.storesNothing(next) && seen(op) && !seen(next) {
			return next
		}
	}
	return nil
}

// withoutCatchUp omits the messages with which a node later resends data to a lagging replica, and that replica's
// writes. It keeps them if the replica talks to the client of an operation that is being explained.
func (s *slice) withoutCatchUp(carriers []*trace.Event) []*trace.Event {
	if !s.exactCauses() {
		return carriers
	}
	type stream struct{ node, typ, group string }
	wrote, replicates, late := map[trace.ID]bool{}, map[stream]bool{}, map[trace.ID]bool{}
	for _, e := range carriers {
		wrote[e.Cause] = wrote[e.Cause] || e.Kind == nodes.ActionWrite
	}
	return slices.DeleteFunc(slices.Clone(carriers), func(e *trace.Event) bool {
		if cause := s.Event(e.Cause); e.Kind != nodes.ActionSend {
			return cause != nil && late[cause.Cause]
		}
		key := stream{e.Node, e.Type, e.Group}
		replicates[key] = replicates[key] || wrote[e.Cause]
		late[e.ID] = e.Group != "" && replicates[key] && !wrote[e.Cause] &&
			!slices.ContainsFunc(s.ops, func(op *operation) bool { return op.last().Peer == e.Peer })
		return late[e.ID]
	})
}

// addTrigger adds the timer or the boot that caused an event, if one did.
func (s *slice) addTrigger(e *trace.Event) {
	if cause := s.Event(e.Cause); cause != nil && s.exactCauses() && (cause.Kind == nodes.ActionTimer || cause.Kind == nodes.ActionBoot) {
		s.add(cause)
	}
}

// fruitless reports whether a message was sent alone, and its receiver neither wrote nor forwarded its content. The map
// counts, for each event, the events that it caused and that contain the request.
func (s *slice) fruitless(send *trace.Event, caused map[trace.ID]int) bool {
	receives := s.effects(send, nodes.ActionReceive)
	return s.exactCauses() && len(receives) > 0 && caused[receives[0].ID] == 0 && caused[send.Cause] == 1
}

// addWithOutcome adds a write with its fsync or loss, or a message with its deliveries and the direct answers to it.
func (s *slice) addWithOutcome(e *trace.Event) {
	s.add(e)
	if e.Kind == nodes.ActionWrite {
		if fate := s.fate(e); fate != nil && fate.ID <= s.horizon {
			s.add(fate)
		}
		return
	}
	for _, end := range s.effects(e, nodes.ActionReceive, nodes.ActionDrop) {
		if end.ID > s.horizon {
			continue
		}
		s.add(end)
		if s.Source == trace.GoPrograms {
			continue
		}
		for _, answer := range s.effects(end, nodes.ActionSend) {
			if answer.Peer == e.Node && answer.Peer != answer.Node && !answer.Routine && (answer.Group == "" || e.Group == "" || answer.Group == e.Group) {
				s.add(answer)
				break
			}
		}
	}
}
