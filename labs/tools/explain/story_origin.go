package explain

import (
	"slices"

	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file finds the node from which a wrong reply came, and the retry that led to it.

// suspect returns the fields Node and Forwarder of a story.
func (s *slice) suspect(in incident) (node, forwarder string) {
	if in.broken != nil {
		return string(in.broken.Node), ""
	}
	for _, op := range s.ops {
		if reply := s.reply(op); reply != nil && !op.related {
			if origin := s.origin(op, reply); origin.Node != reply.Node {
				return origin.Node, reply.Node
			}
			return reply.Node, ""
		}
	}
	if named := s.named(s.isNode); len(named) > 0 {
		return named[0], ""
	}
	return "", ""
}

// addOrigin adds how the wrong reply to a read was made: the reply of the node from which it came, and what that node
// noted or read from its clock at that instant.
func (s *slice) addOrigin() {
	if len(s.ops) == 0 || s.ops[0].isStored() || s.reply(s.ops[0]) == nil {
		return
	}
	reply := s.reply(s.ops[0])
	origin := s.origin(s.ops[0], reply)
	if origin != reply {
		s.passedOn = origin
	}
	made := call{origin.Node, origin.At}
	for _, e := range slices.Concat(s.instant(made, nodes.ActionClock), s.instant(made, trace.Probe), []*trace.Event{origin}) {
		if e != reply {
			s.add(major, e)
			s.roles[e.ID] = requestRole
		}
	}
}

// addResends adds, for each leading operation, the last message in which the client's node passed the request on after a
// timeout. The message may have changed, so a name of the violation in a message of the same type is enough.
func (s *slice) addResends() {
	for _, op := range s.ops {
		reply := s.reply(op)
		if reply == nil || !s.leads(op) || !s.exactCauses() {
			continue
		}
		sends := s.matching(op.invoke.ID, reply.ID, func(e *trace.Event) bool {
			return e.Kind == nodes.ActionSend && e.Node == reply.Node && !isClient(e.Peer) && !isRaft(e)
		})
		first := slices.IndexFunc(sends, func(e *trace.Event) bool { return slices.Contains(op.carriers, e) })
		if first < 0 {
			continue
		}
		for _, e := range slices.Backward(sends[first+1:]) {
			renamed := slices.ContainsFunc(s.clues(s.keys), func(name string) bool {
				return mentions(e.Text, name) && !mentions(op.invoke.Text, name)
			})
			if e.Type == sends[first].Type && s.onTimer(e) && (renamed || slices.Contains(op.carriers, e)) {
				s.add(major, e)
				s.roles[e.ID] = upsetRole
				remark := "first sent"
				if renamed { // the message may belong to another request
					s.roles[e.ID] = repeatRole
					remark = name(op.invoke.Node) + "'s request was first passed on"
				}
				s.remarks[e.ID] += " (" + remark + " at " + moment(sends[first].At) + ")"
				break
			}
		}
	}
}

// onTimer reports whether a timer caused an event.
func (x *index) onTimer(e *trace.Event) bool {
	cause := x.Event(e.Cause)
	return cause != nil && cause.Kind == nodes.ActionTimer
}

// deposed returns the group of a cited request that the sender of a reply had led, if another node led it at the time
// of the reply. Otherwise it returns "".
func (s *slice) deposed(reply *trace.Event) string {
	for _, op := range s.ops {
		for _, group := range lanesOf(op.carriers, func(e *trace.Event) string { return e.Group }) {
			leaders := s.matching(0, reply.ID, func(e *trace.Event) bool { return e.Kind == trace.Leader && e.Group == group })
			if op.cited && slices.Contains(lanesOf(leaders, nodeOf), reply.Node) && leaders[len(leaders)-1].Node != reply.Node {
				return group
			}
		}
	}
	return ""
}

// origin returns the message in which the content of an operation's reply first appeared. It follows the messages that
// had all values of the reply, and that a node passed on from the peer to which it had forwarded the request.
func (s *slice) origin(op *operation, reply *trace.Event) *trace.Event {
	isEnvelope := func(f field) bool { return slices.Contains([]string{"type", "msg_id", "in_reply_to"}, f.name) }
	values := slices.DeleteFunc(slices.Concat(objects(reply.Body)...), isEnvelope)
	for s.exactCauses() {
		received := s.Event(reply.Cause)
		if received == nil || !fromPeer(received, reply.Node) {
			break
		}
		if !hasFields(s.Content(received), values) || !s.forwarded(op, received) {
			break
		}
		reply = s.Content(received)
	}
	return reply
}

// forwarded reports whether the receiver of a message had sent an operation's request to the sender, and had done nothing
// else in that step. A leader that replicates a request also writes it, or sends it to several nodes.
func (s *slice) forwarded(op *operation, received *trace.Event) bool {
	fields := s.matcher.fields(op)
	return slices.ContainsFunc(s.between(op.invoke.ID, received.ID), func(e trace.Event) bool {
		if e.Kind != nodes.ActionSend || e.Node != received.Node || e.Peer != received.Peer {
			return false
		}
		cause := s.Event(e.Cause)
		return cause != nil && len(s.effects(cause, nodes.ActionSend, nodes.ActionWrite)) == 1 && hasFields(&e, fields)
	})
}

// hasFields reports whether the body of an event has all the fields. It returns false if there are no fields.
func hasFields(e *trace.Event, fields []field) bool {
	has := slices.Concat(objects(e.Body)...)
	return len(fields) > 0 && !slices.ContainsFunc(fields, func(f field) bool { return !slices.Contains(has, f) })
}

// fromPeer reports whether e is a message that the node receives from another node.
func fromPeer(e *trace.Event, node string) bool {
	return e.Kind == nodes.ActionReceive && e.Node == node && e.Peer != node && !isClient(e.Peer)
}

// answeredAlone reports whether a node of a cluster received nothing from other nodes between the first arrival of a
// request and its reply.
func (x *index) answeredAlone(op *operation) bool {
	reply := x.reply(op)
	if reply == nil || len(x.Nodes) < 2 || x.hasGap(op.invoke.At, reply.At) {
		return false
	}
	i := slices.IndexFunc(op.own, func(e *trace.Event) bool { return e.Kind == nodes.ActionReceive })
	return i >= 0 && op.own[i].Node == reply.Node &&
		x.matching(op.own[i].ID, reply.ID, func(e *trace.Event) bool { return fromPeer(e, reply.Node) }) == nil
}
