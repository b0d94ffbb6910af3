package explain

import (
	"regexp"
	"slices"
	"strings"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file adds messages that contain no request, but show what happened on a link that a request depended on.

// addAfterDrops handles a request that never reached the node that answered the last operation. It adds the last dropped
// copy, the next message of that type that got through on the same link, and the answer to it.
func (s *slice) addAfterDrops(op *operation) {
	read := s.ops[len(s.ops)-1]
	if op == read || read.end == nil {
		return
	}
	var dropped *trace.Event
	for _, e := range op.carriers {
		if e.Kind != nodes.ActionSend || e.Peer != s.replier(read) {
			continue
		}
		if len(s.effects(e, nodes.ActionReceive)) > 0 {
			return
		}
		if len(s.effects(e, nodes.ActionDrop)) > 0 {
			dropped = e
		}
	}
	if dropped == nil {
		return
	}
	s.addKey(dropped)
	next := s.following(dropped.ID, func(e *trace.Event) bool {
		if !fromPeer(e, dropped.Peer) || e.Peer != dropped.Node || e.Cause < dropped.ID {
			return false
		}
		sent := s.Content(e)
		return sent.Type == dropped.Type && sent.Group == dropped.Group && !sent.Routine
	})
	if next == nil || next.ID > s.horizon {
		return
	}
	s.addKey(next)
	answers := s.effects(next, nodes.ActionSend)
	if i := slices.IndexFunc(answers, func(e *trace.Event) bool { return e.Peer == next.Peer }); i >= 0 && answers[i].ID <= s.horizon {
		s.addKey(answers[i])
	}
}

const (
	maxPendingSent     = 2 // forms of message that a story shows of those sent during a read
	maxPendingReceived = 4 // and of those received
)

// addPendingTraffic handles a read that waited, in a trace whose causes cannot show what it waited for. It adds the last
// message of each form that the node exchanged with other nodes in that time, and the last one that it had sent before.
func (s *slice) addPendingTraffic() {
	if s.exactCauses() || len(s.ops) < 2 {
		return
	}
	read := s.ops[len(s.ops)-1]
	answer := s.answer(read)
	if answer == nil || !read.ok() || writes(read) || !s.matcher.storesNothing(read) || s.alone(read) {
		return
	}
	sent := func(e *trace.Event) bool {
		return e.Kind == nodes.ActionSend && e.Node == answer.Node && !isClient(e.Peer) && !s.isReport(e) && s.isControl(e)
	}
	received := func(e *trace.Event) bool { return fromPeer(e, answer.Node) && s.isControl(s.Content(e)) }
	if before := s.previous(read.invoke.ID, sent); before != nil && read.invoke.At-before.At < foldWithin {
		s.add(before)
	}
	s.add(s.lastOfEachForm(read.invoke.ID, answer.ID, sent, maxPendingSent)...)
	for _, e := range s.lastOfEachForm(read.invoke.ID, answer.ID, received, maxPendingReceived) {
		s.add(e)
		if question := s.question(s.Content(e)); question != nil {
			s.addKey(question)
			s.addKey(e)
		}
	}
}

var (
	opaque      = regexp.MustCompile(`^\d+ bytes$`)
	numberValue = regexp.MustCompile(`([: ])(0x[0-9a-f]+|\d+)([ ,}\]]|$)`)
)

// isControl reports whether a message has readable content, and no client's request.
func (s *slice) isControl(send *trace.Event) bool {
	return !opaque.MatchString(send.Text) && !s.matcher.namesRequest(send)
}

// lastOfEachForm returns matching events between two others, the latest first. Messages have the same form if they differ
// only in their numbers.
func (s *slice) lastOfEachForm(from, to trace.ID, match func(*trace.Event) bool, limit int) (last []*trace.Event) {
	seen := map[[3]string]bool{}
	for id := to - 1; id > from && len(last) < limit; id-- {
		if e := s.Event(id); match(e) {
			sent := s.Content(e)
			if form := [3]string{e.Peer, sent.Type, numberValue.ReplaceAllString(sent.Text, "$1$3")}; !seen[form] {
				seen[form], last = true, append(last, e)
			}
		}
	}
	return last
}

// question returns the message that another one answers, or nil. That is the first message with the same long id, if it is
// recent and went in the opposite direction.
func (s *slice) question(answer *trace.Event) *trace.Event {
	const idLength = 12
	for _, id := range words(answer.Text) {
		if len(id) < idLength || !strings.ContainsAny(id, digits) {
			continue
		}
		first := s.following(0, func(e *trace.Event) bool { return e.Kind == nodes.ActionSend && mentions(e.Text, id) })
		if first != nil && first.Node == answer.Peer && first.Peer == answer.Node && answer.At-first.At < aftermath {
			return first
		}
	}
	return nil
}
