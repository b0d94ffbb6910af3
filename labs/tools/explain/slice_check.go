package explain

import (
	"slices"
	"time"

	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file builds the story of a check that the user wrote. Its message is free text, so lab does not know what the
// numbers in that message mean.

// readMessage sets s.marks from the message of a user's check, and returns the incident without the numbers among its
// keys. If the check cites nothing, the incident cites the operations that have a value of the message.
func (s *slice) readMessage(in incident) incident {
	s.marks = slices.DeleteFunc(marksOf(in.reason), func(m mark) bool {
		return !slices.Contains(in.keys, m.value) || s.isNode(m.value)
	})
	in.keys = slices.DeleteFunc(slices.Clone(in.keys), isNumber)
	if len(in.times) > 0 { // the check has seen nothing later
		s.horizon = max(1, s.lastAt(slices.Max(in.times)+time.Millisecond))
	}
	if len(in.cited) == 0 {
		for _, op := range s.withValueOfMessage() {
			in.cited = append(in.cited, op.invoke.Op)
		}
	}
	return in
}

// withValueOfMessage returns the operations that have a value of the message under the same name. If there is none, it
// returns those whose result contains the first value.
func (s *slice) withValueOfMessage() []*operation {
	for _, m := range s.marks {
		if ops := s.having(m.inEvent); ops != nil {
			return ops
		}
	}
	if len(s.marks) == 0 {
		return nil
	}
	return s.having(s.marks[0].inResult)
}

// addCheck sets the key to the first value of the message that a cited operation has. It then gives roles to the way of
// each cited request through the nodes, and to the changes of leader up to the violation.
func (s *slice) addCheck() {
	cited := slices.DeleteFunc(slices.Clone(s.ops), func(op *operation) bool { return !op.cited })
	if len(cited) == 0 {
		return
	}
	first, last := s.horizon, trace.ID(0)
	var exchanged []*trace.Event
	for _, op := range cited {
		exchanged = append(exchanged, op.exchange()...)
		first, last = min(first, op.invoke.ID), max(last, op.last().ID)
		s.addWay(op)
	}
	if len(cited) == 1 { // the check has seen its fate
		last = s.evident
		s.addReplyToCheck(first)
	}
	sc := s.scope()
	leaders := s.matching(first, last, func(e *trace.Event) bool {
		return e.Kind == trace.Leader && (len(sc.groups) == 0 || sc.covers(e))
	})
	for i, e := range leaders {
		s.add(major, e)
		s.roles[e.ID] = upsetRole
		if i == 0 || i == len(leaders)-1 {
			s.roles[e.ID] = needRole
		}
	}
	for _, has := range []func(mark, *trace.Event) bool{mark.inResult, mark.inEvent} { // the last match becomes the key
		for _, m := range slices.Backward(s.marks) {
			if slices.ContainsFunc(exchanged, func(e *trace.Event) bool { return has(m, e) }) {
				s.key, s.names = m.value, slices.Insert(s.names, 0, m.value)
			}
		}
	}
}

// addReplyToCheck adds the last reply that a check of the client got after an event, and before it was false.
func (s *slice) addReplyToCheck(after trace.ID) {
	reply := s.previous(s.evident+1, func(e *trace.Event) bool {
		return e.Kind == nodes.ActionSend && e.Peer == trace.Lane(tracetext.Checks)
	})
	if reply != nil && reply.ID > after {
		s.add(major, reply)
		s.roles[reply.ID] = requestRole
	}
}

// addWay gives a role to the first message with an operation's data on each link, and to the log lines with that data.
func (s *slice) addWay(op *operation) {
	type link struct{ from, to string }
	used := map[link]bool{}
	for _, e := range op.carriers {
		l := link{e.Node, e.Peer}
		if e.Kind == trace.Log || e.Kind == nodes.ActionSend && !used[l] && e.At < op.last().At+foldWithin {
			used[l], s.roles[e.ID] = true, requestRole
		}
	}
}
