package explain

import (
	"slices"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file finds the node that answered an operation, and the messages that it had received by then.

// answer returns the message in which the result of an operation first appeared, or nil. That is the reply to the client,
// unless a gateway only passed on the request and its result.
func (s *slice) answer(op *operation) *trace.Event {
	reply := s.reply(op)
	if reply == nil || !s.exactCauses() {
		return reply
	}
	chain := s.causes(reply, op.invoke.ID)
	if len(chain) != 5 || chain[4].Op != op.invoke.Op || len(s.effects(chain[4], nodes.ActionSend)) != 1 {
		return reply
	}
	if !hasFields(chain[3], s.matcher.fields(op)) {
		return reply
	}
	return chain[1]
}

// hasFields reports whether the body of an event has all the fields. It returns false if there are no fields.
func hasFields(e *trace.Event, fields []field) bool {
	has := slices.Concat(objects(e.Body)...)
	return len(fields) > 0 && !slices.ContainsFunc(fields, func(f field) bool { return !slices.Contains(has, f) })
}

// alone reports whether a node answered the operation as soon as it got the request, without a message from another node.
func (s *slice) alone(op *operation) bool {
	answer := s.answer(op)
	if answer == nil {
		return false
	}
	if s.exactCauses() {
		request := s.Event(answer.Cause)
		return request != nil && request.Kind == nodes.ActionReceive && (request.Op == op.invoke.Op || answer != s.reply(op))
	}
	// The causes in this trace are guesses, so the order of the events decides.
	input := s.previous(answer.ID, func(e *trace.Event) bool {
		return e.Kind == nodes.ActionReceive && e.Node == answer.Node && (e.Op == op.invoke.Op || !isClient(e.Peer))
	})
	return input != nil && input.Op == op.invoke.Op && !s.hasGap(input.At, answer.At)
}

// addSources handles an operation that a node answered from its local state. It adds the last messages about the
// operation's keys that the node had received.
func (s *slice) addSources(op *operation) {
	if !s.alone(op) {
		return
	}
	answer := s.answer(op)
	source := func(e *trace.Event) bool {
		if !fromPeer(e, answer.Node) {
			return false
		}
		sent := s.Content(e)
		return !sent.Routine && slices.ContainsFunc(op.invoke.Keys, func(key string) bool { return slices.Contains(sent.Keys, key) })
	}
	for n, e := 0, s.previous(answer.Cause, source); e != nil && n < maxSources; n, e = n+1, s.previous(e.ID, source) {
		if answer.At-e.At > aftermath {
			break
		}
		s.add(e)
	}
}

// fromPeer reports whether e is a message that the node receives from another node.
func fromPeer(e *trace.Event, node string) bool {
	return e.Kind == nodes.ActionReceive && e.Node == node && e.Peer != node && !isClient(e.Peer)
}
