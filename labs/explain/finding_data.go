package explain

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file has the findings about the writes that a bad read observed or missed. slice_data.go finds those writes.

// maxStages is the number of writes that a finding shows of one operation.
const maxStages = 6

// readOfWrites describes how the reply to a bad read relates to the writes that it saw in part or missed.
func (s *slice) readOfWrites() *observation {
	b := s.badRead
	o := &observation{events: []*trace.Event{b.read.end}}
	write := b.writes()[0]
	switch {
	case b.transfers != nil:
		o.text = s.wrongTotalText(b)
	case b.isPartial():
		o.text = fmt.Sprintf("%s saw only a part of %s, %s. The reply has its %s in %s, but lacks its %s in %s.",
			request(b.read), request(write), timing(write, b.read), b.has.value, b.has.key, b.lacks.value, b.lacks.key)
	default:
		o.text = fmt.Sprintf("The reply to %s lacks the %s of %s, %s.", request(b.read), b.lacks.value, request(write), timing(write, b.read))
		if b.has != nil {
			o.text += fmt.Sprintf(" It has the older %s of %s.", b.has.value, request(b.has.write))
			o.events = append(o.events, b.has.write.invoke)
		}
	}
	for _, op := range b.writes() {
		o.events = append(o.events, op.invoke)
	}
	if b.isPartial() {
		s.describeSides(o, write, b.read)
		for _, op := range append(b.writes(), b.read) {
			for _, e := range s.stages(op, b.read.end.ID) {
				s.add(e)
				s.introduces[e.ID] = true
			}
		}
	}
	return o
}

func (s *slice) wrongTotalText(b *badRead) string {
	direction := "less"
	if b.got > b.want {
		direction = "more"
	}
	text := fmt.Sprintf("The reply to %s comes to %d, which is %d %s than %d.",
		request(b.read), b.got, max(b.got-b.want, b.want-b.got), direction, b.want)
	first := b.transfers[0]
	if len(b.transfers) == 1 {
		text += fmt.Sprintf(" That is the amount of %s, %s.", request(first), timing(first, b.read))
	} else {
		second := b.transfers[1]
		text += fmt.Sprintf(" Two amounts make up that difference: those of %s, %s, and of %s, %s.",
			request(first), timing(first, b.read), request(second), timing(second, b.read))
	}
	if keys := s.matcher.keysOf(b.read); len(keys) == 0 || len(s.matcher.sharedKeys(first, keys)) > 1 {
		text += " So the read probably saw only one side of a transfer."
	}
	return text
}

// timing returns a relative clause that says when a write ended, compared with a read.
func timing(write, read *operation) string {
	switch {
	case write.end == nil || write.end.ID > read.invoke.ID:
		return "which was in progress during the read"
	case !write.ok():
		return "whose outcome is unknown"
	}
	return "which was acknowledged " + span(read.invoke.At-write.end.At) + " before the read started"
}

// describeSides adds to a finding what the node that answered a read had received about each key of a write. It does so only
// if the node had news of some of those keys, and not of others.
func (s *slice) describeSides(o *observation, write, read *operation) {
	answer := s.answer(read)
	if answer == nil || s.hasGap(write.invoke.At, answer.At) {
		return
	}
	var news *trace.Event
	var arrived, missing []string
	for _, key := range s.matcher.sharedKeys(write, s.matcher.keysOf(read)) {
		last := s.previous(answer.ID, func(e *trace.Event) bool {
			if e.ID <= write.invoke.ID || !fromPeer(e, answer.Node) {
				return e.ID <= write.invoke.ID
			}
			sent := s.Content(e)
			request := func(op *operation) bool { return slices.Contains(op.carriers, sent) }
			return slices.Contains(sent.Keys, key) && !slices.ContainsFunc(s.ops, request)
		})
		if last.ID <= write.invoke.ID {
			missing = append(missing, key)
		} else {
			news, arrived = last, append(arrived, key)
		}
	}
	if news == nil || missing == nil {
		return
	}
	sent := s.Content(news)
	o.text += fmt.Sprintf(" When %s answered, it had received news of %s (%s from %s at %s), but none of %s.", s.name(answer.Node),
		strings.Join(arrived, ", "), sent.Type, s.name(news.Peer), moment(news.At), strings.Join(missing, ", "))
	o.events, s.names = append(o.events, news), append(s.names, arrived...)
	for _, group := range scopeOf(write.carriers).groups { // the last message of that type about the other side
		last := s.previous(answer.ID, func(e *trace.Event) bool {
			return fromPeer(e, answer.Node) && s.Content(e).Type == sent.Type && s.Content(e).Group == group
		})
		if last != nil && group != sent.Group {
			o.text += fmt.Sprintf(" Its last such message in %s came at %s (%s).", group, moment(last.At), quote(s.Content(last)))
			o.events = append(o.events, last)
		}
	}
}

// stages returns the first copy of each different write that an operation caused before an event. If the operation's request
// is not recognizable in any write, it returns the writes and messages of its node while that node handled it.
func (s *slice) stages(op *operation, before trace.ID) (all []*trace.Event) {
	candidates := op.ofKind(nodes.ActionWrite, before)
	if i := slices.IndexFunc(op.own, func(e *trace.Event) bool { return e.Kind == nodes.ActionReceive }); i >= 0 && len(candidates) == 0 {
		candidates = op.ofKind(nodes.ActionSend, before)
		unrecognized := len(op.carriers) == 0 && !s.exactCauses()
		events := s.between(op.own[i].ID, min(before, op.last().ID))
		for k := range events {
			if e := &events[k]; unrecognized && e.Node == op.own[i].Node && mayCarry(e) && e.Kind != trace.Log {
				candidates = append(candidates, e)
			}
		}
	}
	for i, e := range candidates {
		copies := func(first *trace.Event) bool {
			return sameText(first, e) && first.Group == e.Group || e.Body != "" && first.Body == e.Body || s.sameRecord(first, e)
		}
		if i == maxMentions {
			break
		} else if slices.ContainsFunc(candidates[:i], copies) {
			continue
		}
		if stage := s.stage(e); stage != "" { // of several attempts, the last one took effect
			all = slices.DeleteFunc(all, func(o *trace.Event) bool { return o.Node == e.Node && o.Name == e.Name && s.stage(o) == stage })
		}
		all = append(all, e)
	}
	return all[:min(len(all), maxStages)]
}
