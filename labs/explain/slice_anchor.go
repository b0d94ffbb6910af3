package explain

import (
	"slices"
	"strings"
	"time"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file finds the origin of a node's state when no client request explains that state. It follows the ids in the
// node's messages, and the node's last disk writes.

const (
	maxCandidates = 16 // names whose mentions are counted
	maxNames      = 3  // names whose origins are added
	maxOrigins    = 5  // earlier events for one name
	maxLastWrite  = 3  // last writes of a node
	maxMoments    = 6  // times in a reason whose events are added
)

// addAnchor adds to the causal slice an input event of a node, and the events that led to it. It also adds the earlier
// events that mention the same ids as the input or its results.
func (s *slice) addAnchor(input *trace.Event, results []*trace.Event) {
	chain := append([]*trace.Event{input}, s.causes(input, s.lastAt(input.At-time.Second))...)
	chain = chain[:min(len(chain), maxDetour+1)]
	s.add(chain...)
	for _, e := range []*trace.Event{input, s.Event(chain[len(chain)-1].Cause)} { // the request that started it
		if e != nil && s.byIndex[e.Op] != nil {
			s.add(e, s.byIndex[e.Op].invoke)
		}
	}
	if !s.addOrigins(slices.Concat(results, chain), input.ID) {
		s.addLastWrites(input.Node, scopeOf(slices.Concat(results, s.sorted())).groups, input.ID)
	}
}

// rareNames returns the ids in these events that occur in at most limit different texts of the trace, the rarest first.
func (s *slice) rareNames(events []*trace.Event, limit int) (names []string) {
	counts := map[string]int{}
	for _, e := range events {
		for _, f := range slices.Concat(objects(s.Content(e).Body)...) {
			isID := f.quoted && len(f.value) >= 3 && len(f.value) <= 64 && strings.ContainsAny(f.value, digits)
			if _, seen := counts[f.value]; seen || !isID || len(counts) == maxCandidates || slices.Contains(s.Nodes, f.value) {
				continue
			}
			counts[f.value] = len(distinctTexts(s.mentioning(f.value, 0, trace.ID(len(s.Events)))))
			if n := counts[f.value]; n > 1 && n <= limit {
				names = append(names, f.value)
			}
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return counts[a] - counts[b] })
	return names
}

// addOrigins adds earlier events that share a rare id with the given events, such as the write and the deletion of an
// object. It reports whether it found any.
func (s *slice) addOrigins(events []*trace.Event, before trace.ID) bool {
	followed := 0
	for _, name := range s.rareNames(events, maxMentions) {
		earlier := slices.DeleteFunc(s.mentioning(name, 0, before), func(e *trace.Event) bool { return s.events[e.ID] })
		distinct := distinctTexts(earlier)
		if len(distinct) > maxOrigins { // where it came from, and what last happened to it
			distinct = slices.Concat(distinct[:1], distinct[len(distinct)-maxOrigins+1:])
		}
		if len(distinct) > 0 && followed < maxNames {
			s.addCopies(distinct, earlier)
			s.names, followed = append(s.names, name), followed+1
		}
	}
	return followed > 0
}

// addCopies adds the chosen events, and each event in the second list that has the same text as a chosen event at about
// the same time.
func (s *slice) addCopies(chosen, all []*trace.Event) {
	for _, e := range all {
		if slices.ContainsFunc(chosen, func(c *trace.Event) bool { return sameText(c, e) && e.At >= c.At && e.At-c.At <= foldWithin }) {
			s.add(e)
			s.addTrigger(e)
		}
	}
}

// mentioning returns the inter-node messages, writes and reported events that mention the given name and lie between
// two events.
func (s *slice) mentioning(name string, from, to trace.ID) (found []*trace.Event) {
	events := s.between(from, to)
	for i := range events {
		if e := &events[i]; mayCarry(e) && (mentions(e.Text, name) || mentions(e.Body, name)) {
			found = append(found, e)
		}
	}
	return found
}

func sameText(a, b *trace.Event) bool {
	return a.Kind == b.Kind && a.Type == b.Type && a.Text == b.Text
}

// distinctTexts returns the first event with each text. It omits a message that only delivers data which the receiver
// then writes.
func distinctTexts(events []*trace.Event) (distinct []*trace.Event) {
	type text struct{ kind, typ, text string }
	seen, replicated := map[text]bool{}, map[trace.ID]bool{}
	for _, e := range events {
		replicated[e.Cause] = replicated[e.Cause] || e.Kind == nodes.ActionWrite
	}
	replication := map[string]bool{} // types of message
	for _, e := range events {
		replication[e.Type] = replication[e.Type] || e.Kind == nodes.ActionSend && e.Group != "" && replicated[e.Cause]
	}
	for _, e := range events {
		if t := (text{string(e.Kind), e.Type, e.Text}); !seen[t] && !(e.Kind == nodes.ActionSend && replication[e.Type]) {
			seen[t], distinct = true, append(distinct, e)
		}
	}
	return distinct
}

// addLastWrites adds a node's last disk writes before an event. If groups is not empty, only writes in those consensus
// groups count.
func (s *slice) addLastWrites(node string, groups []string, before trace.ID) {
	write := func(e *trace.Event) bool {
		return e.Kind == nodes.ActionWrite && e.Node == node && !e.Routine && (len(groups) == 0 || slices.Contains(groups, e.Group))
	}
	for n, e := 0, s.previous(before, write); e != nil && n < maxLastWrite; n, e = n+1, s.previous(e.ID, write) {
		s.add(e)
	}
}

// addStateOrigins adds the origin of the state from which the last operation was answered.
func (s *slice) addStateOrigins() {
	op := s.ops[len(s.ops)-1]
	reply := s.reply(op)
	if reply == nil || !s.exactCauses() {
		return
	}
	var own []*trace.Event // the latest first
	for _, e := range slices.Backward(s.sorted()) {
		if e.ID > op.invoke.ID && e.Kind == nodes.ActionSend && !isClient(e.Node) {
			own = append(own, e)
		}
	}
	if s.addOrigins(own, op.invoke.ID) || s.citesWrite() {
		return
	}
	node := reply.Node // or the node that a gateway got the answer from
	if cause := s.Event(reply.Cause); cause != nil && cause.Kind == nodes.ActionReceive && !isClient(cause.Peer) {
		if s.previous(reply.ID, func(e *trace.Event) bool { return s.events[e.ID] && e.Kind == nodes.ActionWrite }) == nil {
			node = cause.Peer
		}
	}
	s.addLastWrites(node, s.scope().groups, reply.ID)
}

// citesWrite reports whether the violation itself cites an operation whose request reached a disk.
func (s *slice) citesWrite() bool {
	return slices.ContainsFunc(s.ops, func(op *operation) bool { return !op.related && writes(op) })
}

// addMoments takes the nodes and times that a violation names, and adds the reports of those nodes at those times. If the
// violation cites operations, the time must be exact, because most of its times are those of the operations.
func (s *slice) addMoments(moments []time.Duration, keys []string) {
	tolerance := time.Millisecond
	if len(s.ops) > 0 {
		tolerance = 0
	}
	for _, at := range moments[:min(len(moments), maxMoments)] {
		var nearest *trace.Event
		events := s.between(s.lastAt(at-tolerance-1), s.lastAt(at+tolerance))
		for i := range events {
			e := &events[i]
			named := s.Event(e.Cause) != nil && (e.Kind == trace.Emit || e.Kind == trace.Leader) && slices.Contains(keys, e.Node)
			if named && (nearest == nil || (e.At-at).Abs() < (nearest.At-at).Abs()) {
				nearest = e
			}
		}
		if nearest == nil {
			continue
		}
		s.addKey(nearest)
		if input := s.Event(nearest.Cause); len(s.ops) == 0 {
			s.addAnchor(input, []*trace.Event{nearest})
			s.addBeforeReport(s.Content(input))
		} else if s.isReport(s.Content(input)) {
			s.add(input)
		}
	}
}

// isReport reports whether e is a message that its receiver, such as a monitor, only records for the checkers.
func (x *index) isReport(e *trace.Event) bool {
	return e.Kind == nodes.ActionSend && slices.ContainsFunc(x.effects(e, nodes.ActionReceive), func(receive *trace.Event) bool {
		return len(x.effects(receive, trace.Emit)) > 0 && len(x.effects(receive, nodes.ActionSend, nodes.ActionWrite)) == 0
	})
}

// addBeforeReport adds what changed the state in a node's report: the node's last input, and the writes that followed it.
// It also adds the node's previous report of that type.
func (s *slice) addBeforeReport(report *trace.Event) {
	if !s.isReport(report) {
		return
	}
	if input := s.Event(report.Cause); input != nil {
		s.addKey(input)
		s.add(s.effects(input, nodes.ActionWrite)...)
	}
	s.addKey(s.previous(report.ID, func(e *trace.Event) bool { return e.Node == report.Node && e.Type == report.Type && s.isReport(e) }))
}

// addCrash adds the input that a node handled when it broke, and the last lines of its log.
func (s *slice) addCrash(b *nodes.Broken) {
	const logLines = 5
	input := s.previous(s.horizon+1, func(e *trace.Event) bool { return e.Node == string(b.Node) && inputRank(e) == 1 })
	if input != nil {
		s.addAnchor(input, nil)
	}
	logged := func(e *trace.Event) bool { return e.Node == string(b.Node) && isOutput(e) }
	boot := s.previous(s.horizon+1, func(e *trace.Event) bool { return e.Node == string(b.Node) && e.Kind == nodes.ActionBoot })
	for n, e := 0, s.previous(s.horizon+1, logged); e != nil && n < logLines; n, e = n+1, s.previous(e.ID, logged) {
		if boot != nil && e.ID < boot.ID {
			break
		}
		s.add(e)
	}
}
