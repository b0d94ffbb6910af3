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
	matcher    *matcher
	ops        []*operation // in the order of their start
	events     map[trace.ID]bool
	repeats    map[trace.ID]int  // how many events like this one were left out
	introduces map[trace.ID]bool // the first event that names a clue
	faults     []history.Window
	horizon    trace.ID // the last event that can matter
}

const (
	maxChain    = 60 // direct causes of one reply
	maxDetour   = 6  // of those, if they do not lead back to the request
	maxSources  = 2  // messages that brought a node the data of its answer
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
	s.introduces = map[trace.ID]bool{}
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
		s.followClient(op)
	}
	s.dropSideEffects()
	for _, op := range s.ops {
		s.addCarriers(op.carriers)
	}
	for _, op := range s.ops {
		s.followReplies(op)
		s.addSources(op)
	}
	s.addMentions(clues)
	if in.broken != nil {
		s.addCrash(in.broken)
	} else if events := s.sorted(); len(events) > 0 && len(s.ops) > 0 {
		s.horizon = events[len(events)-1].ID
	}
	s.addContext()
	return s
}

// findHorizon sets the moment at which the violation was visible.
func (s *slice) findHorizon(in incident) {
	for _, op := range s.ops {
		s.horizon = max(s.horizon, op.last().ID)
	}
	switch mentioned := times(in.reason); {
	case in.broken != nil:
		s.horizon = s.lastAt(in.broken.At)
	case len(mentioned) > 0 && (len(s.ops) != 1 || slices.Max(mentioned) > s.Event(s.horizon).At):
		s.horizon = max(s.horizon, s.lastAt(slices.Max(mentioned)+time.Millisecond))
	case len(s.ops) <= 1: // what happens to a single operation may show only later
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

// addRelated adds the last operations that wrote the same data, and one that ran at the same time as one of those. It adds
// none if the story already has a write and its observer.
func (s *slice) addRelated(clues []string) {
	if len(s.ops) == 0 || len(s.ops) > 1 && slices.ContainsFunc(s.ops, writes) {
		return
	}
	last := s.ops[len(s.ops)-1]
	candidates, added := s.sharingData(last, clues), 0
	for _, op := range candidates[:min(len(candidates), maxScanned)] {
		concurrent := slices.ContainsFunc(s.ops, func(o *operation) bool { return o.invoke.ID < op.last().ID && op.invoke.ID < o.last().ID })
		if slices.Contains(s.ops, op) || added > maxRelated || added == maxRelated && !concurrent {
			continue
		}
		s.findCarriers(op)
		sameLog := writes(op) && (!writes(last) || op.firstWrite().Name == last.firstWrite().Name)
		if sameLog || !s.hasDisks() && op.ok() && s.matcher.signature(op).attempts == 1 { // a read is rarely unique
			op.related = true
			s.ops, added = append(s.ops, op), added+1
		}
	}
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
	if writes(op) || !s.exactCauses() || len(s.ops) > 1 && op == s.ops[len(s.ops)-1] || len(s.ops) == 1 && op == s.ops[0] {
		return
	}
	for _, e := range op.own { // a node may store the effect of a request in a form of its own
		if e.Kind == nodes.ActionReceive && !isClient(e.Node) {
			op.carriers = append(op.carriers, s.effects(e, nodes.ActionWrite)...)
		}
	}
	slices.SortFunc(op.carriers, byID)
}

func byID(a, b *trace.Event) int { return int(a.ID) - int(b.ID) }

// followClient adds what the client of an operation sent and received, and how nodes reacted to its requests.
func (s *slice) followClient(op *operation) {
	s.add(op.invoke, op.end, s.reply(op))
	for _, e := range op.own {
		if e.ID > s.horizon {
			break
		}
		if s.add(e); e.Kind == nodes.ActionReceive && !isClient(e.Node) && s.Source != trace.GoPrograms {
			s.addReactions(e)
		}
	}
}

// dropSideEffects forgets the copies of a request that were made after its reply, in groups and on nodes that no operation
// of the slice used, such as a mirror in another region.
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
				return !during(op, e) && !repliers[e.Peer]
			}
			return !during(op, e) && !sc.covers(e)
		})
	}
}

// followReplies adds the chain of direct causes of each reply, back to an event that the slice has. A chain that leads to
// none belongs to other requests, and only its end is added.
func (s *slice) followReplies(op *operation) {
	for _, reply := range op.own {
		if reply.Kind != nodes.ActionSend || isClient(reply.Node) || reply.ID > s.horizon {
			continue
		}
		chain := s.causes(reply, op.invoke.ID)
		joins := slices.IndexFunc(chain, func(e *trace.Event) bool { return e.Op == op.invoke.Op || slices.Contains(op.carriers, e) })
		if joins < 0 {
			joins = min(len(chain), maxDetour)
		}
		s.add(chain[:joins]...)
	}
}

// addSources adds the last messages about its keys that a node received before it answered a request from its own state.
func (s *slice) addSources(op *operation) {
	if !s.alone(op) {
		return
	}
	reply := s.reply(op)
	source := func(e *trace.Event) bool {
		if e.Kind != nodes.ActionReceive || e.Node != reply.Node || isClient(e.Peer) {
			return false
		}
		sent := s.Content(e)
		return !sent.Routine && slices.ContainsFunc(op.invoke.Keys, func(key string) bool { return slices.Contains(sent.Keys, key) })
	}
	for n, e := 0, s.previous(reply.Cause, source); e != nil && n < maxSources; n, e = n+1, s.previous(e.ID, source) {
		if reply.At-e.At > aftermath {
			break
		}
		s.add(e)
	}
}

// causes returns the chain of direct causes of an event, the nearest first. It ends at a timer, at the request of a client,
// or at the event since.
func (s *slice) causes(e *trace.Event, since trace.ID) (chain []*trace.Event) {
	if s.Source == trace.GoPrograms { // the last input of a process with many goroutines is rarely the cause
		return nil
	}
	for op := e.Op; len(chain) < maxChain; {
		if e = s.Event(e.Cause); e == nil || e.ID <= since || isClient(e.Node) || isClient(e.Peer) && e.Op != op {
			break
		}
		chain = append(chain, e)
	}
	return chain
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
	like := func(e *trace.Event) likeness {
		if e.Kind == nodes.ActionSend && s.refused(e, carriers) { // a search for the leader may try many nodes
			return likeness{"refused", e.Type, e.Node, "", ""}
		}
		return likeness{string(e.Kind), e.Type, e.Node, e.Peer, e.Name}
	}
	for _, e := range carriers {
		alike[like(e)] = append(alike[like(e)], e)
	}
	for _, e := range carriers {
		all := alike[like(e)]
		last := e == all[len(all)-1]
		if len(all) > maxAlike+1 && last {
			s.repeats[e.ID] = len(all) - maxAlike - 1
		} else if !slices.Contains(all[:min(len(all), maxAlike+1)], e) || len(all) > maxAlike+1 && e == all[maxAlike] {
			continue
		}
		s.addWithOutcome(e)
		if cause := s.Event(e.Cause); cause != nil && s.exactCauses() && (cause.Kind == nodes.ActionTimer || cause.Kind == nodes.ActionBoot) {
			s.add(cause)
		}
	}
}

// refused reports whether a message was sent alone, and its receiver neither wrote its content nor passed it on.
func (s *slice) refused(send *trace.Event, carriers []*trace.Event) bool {
	receives := s.effects(send, nodes.ActionReceive)
	return s.exactCauses() && len(receives) > 0 && !slices.ContainsFunc(carriers, func(e *trace.Event) bool {
		return e.Cause == receives[0].ID || e != send && e.Cause == send.Cause
	})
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
		if slices.ContainsFunc(s.ops, func(op *operation) bool { return op.names(name) }) {
			continue // it is data that many requests share, or the carriers have it
		}
		var found []*trace.Event
		for i := range events {
			if e := &events[i]; mayCarry(e) && (mentions(e.Text, name) || mentions(e.Body, name)) {
				found = append(found, e)
			}
		}
		switch {
		case len(found) > maxMentions && len(s.ops) > 0:
			continue
		case len(found) > maxMentions: // there is nothing else to start from
			found = found[len(found)-maxMentions/3:]
		case len(s.ops) > 0:
			sc := s.scope()
			found = slices.DeleteFunc(found, func(e *trace.Event) bool { return !sc.covers(e) && !sc.covers(&trace.Event{Node: e.Peer}) })
		}
		if s.addCarriers(found); len(found) > 0 {
			s.introduces[found[0].ID] = true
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
		chain := s.causes(input, s.lastAt(input.At-time.Second))
		chain = append([]*trace.Event{input}, chain[:min(len(chain), maxDetour)]...)
		s.add(chain...)
		for _, e := range []*trace.Event{input, s.Event(chain[len(chain)-1].Cause)} { // the request that started it
			if e != nil && s.byIndex[e.Op] != nil {
				s.add(e, s.byIndex[e.Op].invoke)
			}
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
	slices.SortFunc(all, byID)
	return all
}
