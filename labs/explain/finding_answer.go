package explain

import (
	"fmt"
	"slices"
	"time"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file has the findings about the state of the node that answered a read.

// answerWithoutPeers detects that a node answered from its local state without contacting its peers, and describes the
// data missing from that state.
func (s *slice) answerWithoutPeers(op *operation) *observation {
	if !s.alone(op) || !op.ok() || len(s.Nodes) < 2 || op.related || len(op.carriers) > 0 && op != s.ops[len(s.ops)-1] {
		return nil
	}
	if s.comparedReplicas() != nil {
		return nil
	}
	answer := s.answer(op)
	o := &observation{events: []*trace.Event{answer}}
	o.text = fmt.Sprintf("%s answered %s from its own state, without waiting for any other node.", s.name(answer.Node), request(op))
	bare := o.text
	if write := s.lackedWrite(op, answer); write != nil {
		o.text += fmt.Sprintf(" It had not received %s.", request(write))
	}
	if own, next := s.deposal(answer); next != nil {
		since := span(answer.At - next.won.At)
		if s.isPolled(next.won) {
			since = "at least " + since
		}
		o.text += fmt.Sprintf(" It had been the %s, but %s had taken over %s earlier.", leaderOf(own.group), s.name(next.candidate), since)
		o.events = append(o.events, slices.Concat(own.victory(), next.victory())...)
	}
	var reads []*trace.Event
	if request := s.Event(answer.Cause); request != nil {
		reads = s.effects(request, nodes.ActionClock)
	}
	if o.text == bare && !s.followsWrite(op) && (len(reads) == 0 || reads[0].Detail == "") {
		return nil // many correct systems answer so, and nothing suggests that this state was stale
	}
	if o.text == bare {
		s.describeArrival(o, answer)
	}
	if len(reads) > 0 {
		o.text += " Before it answered, it read its wall clock" + inFunction(reads[0])
		if reads[0].Detail != "" {
			o.text += ", which was " + reads[0].Detail
		}
		o.text, o.events = o.text+".", append(o.events, reads[0])
	}
	return o
}

// comparedReplicas returns the nodes of a violation that only asks several nodes the same question about no particular key,
// which each answers by itself. Such a request is local by design. It returns nil for other violations.
func (s *slice) comparedReplicas() []string {
	cited := slices.DeleteFunc(slices.Clone(s.ops), func(op *operation) bool { return op.related })
	var answers []*trace.Event
	for _, op := range cited {
		if op.invoke.Body != cited[0].invoke.Body || len(s.matcher.keysOf(op)) > 0 || writes(op) || !s.alone(op) {
			return nil
		}
		answers = append(answers, s.answer(op))
	}
	if replicas := lanesOf(answers, nodeOf); len(replicas) > 1 {
		return replicas
	}
	return nil
}

// divergentWrite detects that only some of the compared replicas wrote a request.
func (s *slice) divergentWrite(op *operation) *observation {
	replicas := s.comparedReplicas()
	copies := slices.DeleteFunc(op.ofKind(nodes.ActionWrite, s.horizon), func(w *trace.Event) bool { return !slices.Contains(replicas, w.Node) })
	writers := lanesOf(copies, nodeOf)
	if len(writers) == 0 || len(writers) == len(replicas) || op.inferred {
		return nil
	}
	text := fmt.Sprintf("Of the compared nodes %s, the trace has a write of %s only on %s.", list(replicas), request(op), s.list(writers))
	if !op.ok() {
		text += " That request was not acknowledged."
	}
	return &observation{text, copies[:1]}
}

// describeArrival adds to a finding when the last write reached the node that answered, and which other node led its group.
func (s *slice) describeArrival(o *observation, answer *trace.Event) {
	for _, write := range slices.Backward(s.ops) {
		copies := slices.DeleteFunc(write.ofKind(nodes.ActionWrite, answer.ID), func(w *trace.Event) bool { return w.Node != answer.Node })
		if len(copies) == 0 {
			continue
		}
		o.text += fmt.Sprintf(" It had written %s to %s %s earlier.", request(write), fileName(copies[0].Name), span(answer.At-copies[0].At))
		o.events = append(o.events, copies[0])
		for _, e := range slices.Backward(s.victories(answer.ID)) {
			if e.group == copies[0].Group && e.involves(answer.Node) {
				if e.candidate != answer.Node {
					o.text += fmt.Sprintf(" The %s was %s.", leaderOf(e.group), s.name(e.candidate))
				}
				break
			}
		}
		return
	}
}

// lackedWrite returns an operation that had succeeded before op started, but had not reached the node that answered op.
func (s *slice) lackedWrite(op *operation, answer *trace.Event) *operation {
	for _, earlier := range s.ops {
		if earlier != op && earlier.ok() && earlier.end.ID < op.invoke.ID && len(earlier.carriers) > 0 && s.lacked(earlier, answer.Node, answer) {
			return earlier
		}
	}
	return nil
}

// deposal returns the last election that the sender of an answer had won, and the last one that another node had won since.
// Both are nil if there is none, if the sender had crashed since its victory, or if it had heard from that leader more than a
// second before the answer.
func (s *slice) deposal(answer *trace.Event) (own, next *election) {
	groups := s.scope().groups
	for _, e := range s.victories(answer.ID) {
		switch {
		case e.group != "" && !slices.Contains(groups, e.group):
		case e.candidate == answer.Node:
			own, next = e, nil
		case own != nil && e.group == own.group && e.involves(answer.Node) && !e.outdatedBy(own):
			next = e
		}
	}
	if next == nil || len(within(s.crashes[answer.Node], own.won.ID, answer.ID)) > 0 {
		return nil, nil
	}
	follows := func(e trace.Event) bool {
		return fromPeer(&e, answer.Node) && e.Peer == next.candidate && e.Cause >= next.won.ID && s.Content(&e).Group == own.group
	}
	if slices.ContainsFunc(s.between(next.won.ID, s.lastAt(answer.At-time.Second)), follows) {
		return nil, nil
	}
	return own, next
}

// followsWrite reports whether op started so soon after a write that a replica may not have applied the write yet.
func (s *slice) followsWrite(op *operation) bool {
	const lag = 100 * time.Millisecond
	return slices.ContainsFunc(s.ops, func(w *operation) bool {
		return w != op && (!w.related || w.missed) && writes(w) && w.last().ID < op.invoke.ID && op.invoke.At-w.last().At < lag
	})
}
