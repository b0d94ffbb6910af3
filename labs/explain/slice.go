package explain

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// A slice is the part of a trace that led to a violation. In a busy cluster nearly every event happens before the
// violation in Lamport's sense, so a slice is narrower. It has:
//
//   - the operations of the violation, and the chain of direct causes of each reply;
//   - the messages and writes that contain their requests, with the answers, fsyncs and losses of those;
//   - the faults, crashes and leader changes of the nodes and groups that these touch (slice_context.go).
type slice struct {
	*index
	matcher *matcher
	ops     []*operation // in the order of their start
	events  map[trace.ID]bool
	repeats map[trace.ID]int // how many events like this one were left out
	faults  []history.Window
	horizon trace.ID // the last event that can matter
}

const (
	maxChain    = 24 // direct causes of one reply
	maxAlike    = 3  // events of one type between the same nodes that contain the same request
	maxMentions = 60 // a clue in more events than this identifies nothing
	maxScanned  = 40 // operations that are examined to find the related ones
)

// An incident is what a slice explains.
type incident struct {
	reason string
	cited  []int         // operations, by their index in the history
	broken *nodes.Broken // the node that crashed, if no guarantee was violated
}

func newSlice(t *trace.Trace, in incident) *slice {
	x := newIndex(t)
	s := &slice{index: x, matcher: newMatcher(x), events: map[trace.ID]bool{}, repeats: map[trace.ID]int{}}
	s.ops = x.focus(in.reason, in.cited)
	clues := x.clues(in.reason)
	s.findHorizon(in)
	s.addAttempts()
	for _, op := range s.ops {
		s.findCarriers(op)
	}
	s.addRelated(clues)
	slices.SortFunc(s.ops, byStart)
	for _, op := range s.ops {
		s.follow(op)
	}
	s.addMentions(clues)
	if in.broken != nil {
		s.addCrash(in.broken)
	}
	s.addContext()
	return s
}

// findHorizon sets the moment at which the violation was visible.
func (s *slice) findHorizon(in incident) {
	for _, op := range s.ops {
		s.horizon = max(s.horizon, op.last().ID)
	}
	switch {
	case in.broken != nil:
		s.horizon = s.lastAt(in.broken.At)
	case len(s.ops) > 0:
	case lastTime(in.reason) > 0:
		s.horizon = s.lastAt(lastTime(in.reason) + time.Millisecond)
	default:
		s.horizon = trace.ID(len(s.Events))
	}
}

// addAttempts adds the earlier operations that sent the same request as a followed one, if the client got no answer to them.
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

// addRelated adds the last operations that wrote the same data, unless the story already has a write and its observer.
func (s *slice) addRelated(clues []string) {
	if len(s.ops) == 0 || len(s.ops) > 1 && slices.ContainsFunc(s.ops, writes) {
		return
	}
	candidates, added := s.sharingData(s.ops[len(s.ops)-1], clues), 0
	for _, op := range candidates[:min(len(candidates), maxScanned)] {
		if slices.Contains(s.ops, op) {
			continue
		}
		if s.findCarriers(op); writes(op) {
			op.related = true
			s.ops = append(s.ops, op)
			if added++; added == maxRelated {
				return
			}
		}
	}
}

// writes reports whether the request of the operation reached a disk.
func writes(op *operation) bool {
	return slices.ContainsFunc(op.carriers, func(e *trace.Event) bool { return e.Kind == nodes.ActionWrite })
}

// findCarriers finds the events that contain the request of an operation. The attempts of one request share them by time.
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
}

// follow adds the events of one operation.
func (s *slice) follow(op *operation) {
	s.add(op.invoke, op.end)
	for _, e := range op.own {
		if e.ID > s.horizon {
			break
		}
		s.add(e)
		switch {
		case isClient(e.Node):
		case e.Kind == nodes.ActionSend:
			s.addCauses(e, op.invoke.ID)
		case e.Kind == nodes.ActionReceive && s.Source != trace.GoPrograms:
			s.addReactions(e)
		}
	}
	s.addCarriers(op.carriers)
}

// addCauses adds the chain of direct causes of an event, back to a timer or to the event since.
func (s *slice) addCauses(e *trace.Event, since trace.ID) {
	if s.Source == trace.GoPrograms { // the last input of a process with many goroutines is rarely the cause
		return
	}
	for range maxChain {
		if e = s.Event(e.Cause); e == nil || e.ID <= since || isClient(e.Node) || isClient(e.Peer) {
			return
		}
		s.add(e)
	}
}

// addReactions adds what a node sends and writes when it receives a request.
func (s *slice) addReactions(receive *trace.Event) {
	for _, e := range s.effects(receive, nodes.ActionSend, nodes.ActionWrite, nodes.ActionFile) {
		if !e.Routine && !isClient(e.Peer) {
			s.addWithOutcome(e)
		}
	}
}

// addCarriers adds events that contain a request or a clue. Of many that are alike it adds the first ones and the last.
func (s *slice) addCarriers(carriers []*trace.Event) {
	type likeness struct{ kind, typ, node, peer, name string }
	alike := map[likeness][]*trace.Event{}
	like := func(e *trace.Event) likeness { return likeness{string(e.Kind), e.Type, e.Node, e.Peer, e.Name} }
	for _, e := range carriers {
		alike[like(e)] = append(alike[like(e)], e)
	}
	for _, e := range carriers {
		all := alike[like(e)]
		last := e == all[len(all)-1]
		if limit := maxAlike; len(all) > 2*limit && !last && !slices.Contains(all[:limit], e) {
			continue
		} else if len(all) > 2*limit && last {
			s.repeats[e.ID] = len(all) - limit - 1
		}
		s.addWithOutcome(e)
		if cause := s.Event(e.Cause); cause != nil && s.exactCauses() && (cause.Kind == nodes.ActionTimer || cause.Kind == nodes.ActionBoot) {
			s.add(cause)
		}
	}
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

// addMentions adds the events that name a rare clue.
func (s *slice) addMentions(clues []string) {
	events := s.between(0, s.horizon)
	for _, name := range clues {
		var found []*trace.Event
		for i := range events {
			if e := &events[i]; mayCarry(e) && (mentions(e.Text, name) || mentions(e.Body, name)) {
				found = append(found, e)
			}
		}
		switch {
		case len(found) <= maxMentions:
			s.addCarriers(found)
		case len(s.ops) == 0: // there is nothing else to start from
			s.addCarriers(found[len(found)-maxMentions/3:])
		}
	}
}

// addCrash adds the input that a node handled when it broke, and the last lines of its log.
func (s *slice) addCrash(b *nodes.Broken) {
	const logLines = 8
	on := func(kinds ...trace.Kind) func(*trace.Event) bool {
		return func(e *trace.Event) bool { return e.Node == string(b.Node) && slices.Contains(kinds, e.Kind) }
	}
	if input := s.previous(s.horizon+1, on(nodes.ActionReceive, nodes.ActionTimer, nodes.ActionBoot)); input != nil {
		s.add(input)
		s.addCauses(input, s.lastAt(input.At-time.Second))
		if op := s.byIndex[input.Op]; op != nil {
			s.add(op.invoke)
		}
	}
	for before, n := s.horizon+1, 0; n < logLines; n++ {
		line := s.previous(before, on(trace.Log))
		if line == nil {
			break
		}
		s.add(line)
		before = line.ID
	}
}

// add adds events, which may be nil. A message is always added whole: its send, and its receives or drops.
func (s *slice) add(events ...*trace.Event) {
	for _, e := range events {
		if e == nil || s.events[e.ID] {
			continue
		}
		s.events[e.ID] = true
		if content := s.Content(e); content != e {
			s.add(content)
		}
		if e.Kind == nodes.ActionSend {
			for _, end := range s.effects(e, nodes.ActionReceive, nodes.ActionDrop) {
				if end.ID <= s.horizon {
					s.add(end)
				}
			}
		}
	}
}

// sorted returns the events of the slice in the order of time.
func (s *slice) sorted() []*trace.Event {
	all := make([]*trace.Event, 0, len(s.events))
	for id := range s.events {
		all = append(all, s.Event(id))
	}
	slices.SortFunc(all, func(a, b *trace.Event) int { return int(a.ID) - int(b.ID) })
	return all
}
