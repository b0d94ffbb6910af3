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
	names      []string          // the clues and other names that it follows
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

func emptySlice(t *trace.Trace) *slice {
	x := newIndex(t)
	return emptySliceOf(x, newMatcher(x))
}

func emptySliceOf(x *index, m *matcher) *slice {
	return &slice{index: x, matcher: m, events: map[trace.ID]bool{}, repeats: map[trace.ID]int{}, introduces: map[trace.ID]bool{}}
}

// newSlice returns the slice of an incident, without its context.
func newSlice(t *trace.Trace, in incident) *slice {
	s := emptySlice(t)
	s.ops = s.focus(in.reason, in.cited)
	clues := s.clues(in.reason)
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
	if len(s.ops) == 0 {
		s.addMoments(in.reason)
	}
	s.addMentions(clues)
	if in.broken != nil {
		s.addCrash(in.broken)
	} else if events := s.sorted(); len(events) > 0 && len(s.ops) > 0 {
		s.horizon = events[len(events)-1].ID
	}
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
		if sameLog || !writes(last) && s.changesDisk(op) || !s.hasDisks() && op.ok() && s.matcher.signature(op).attempts == 1 { // a read is rarely unique
			op.related = true
			s.ops, added = append(s.ops, op), added+1
		}
	}
}

// changesDisk reports whether a node wrote to disk on the way to the reply, though perhaps not the request itself.
func (s *slice) changesDisk(op *operation) bool {
	reply := s.reply(op)
	return reply != nil && op.ok() && slices.ContainsFunc(s.causes(reply, op.invoke.ID), func(e *trace.Event) bool {
		return len(s.effects(e, nodes.ActionWrite)) > 0
	})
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
	var direct []*trace.Event // a node may store the effect of a request in a form of its own
	for _, e := range op.own {
		if e.Kind == nodes.ActionReceive && !isClient(e.Node) {
			direct = append(direct, s.effects(e, nodes.ActionWrite)...)
		}
	}
	for i := range events {
		e := &events[i]
		copies := func(w *trace.Event) bool {
			return w.Node != e.Node && w.Name == e.Name && sameText(w, e) && e.At-w.At <= foldWithin
		}
		if slices.Contains(direct, e) || slices.ContainsFunc(direct, copies) {
			op.carriers, op.inferred = append(op.carriers, e), true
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
	carriers = s.withoutCatchUp(carriers)
	alike, like := map[likeness][]*trace.Event{}, map[*trace.Event]likeness{}
	for _, e := range carriers {
		l := likeness{string(e.Kind), e.Type, e.Node, e.Peer, e.Name}
		if e.Kind == nodes.ActionSend && s.fruitless(e, carriers) { // a search for the leader, or a retransmission
			l = likeness{"", e.Type, e.Node, "", ""}
		}
		alike[l], like[e] = append(alike[l], e), l
	}
	for _, e := range carriers {
		all, limit := alike[like[e]], maxAlike
		if like[e].kind == "" {
			limit = 1
		}
		if i := slices.Index(all, e); i >= limit && i < len(all)-1 {
			continue
		} else if i > limit {
			s.repeats[e.ID] = i - limit
		}
		s.addWithOutcome(e)
		s.addTrigger(e)
	}
}

// withoutCatchUp leaves out the messages with which a node later brings a slow replica what it wrote and sent before, and
// that replica's writes. It keeps them if the replica talks to a client of the slice.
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

// fruitless reports whether a message was sent alone, and its receiver neither wrote its content nor passed it on.
func (s *slice) fruitless(send *trace.Event, carriers []*trace.Event) bool {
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
	for _, name := range clues {
		if slices.ContainsFunc(s.ops, func(op *operation) bool { return op.names(name) }) {
			continue // it is data that many requests share, or the carriers have it
		}
		found := s.mentioning(name, 0, s.horizon)
		switch n := len(distinctTexts(found)); {
		case n > maxMentions/2 && len(s.events) > 0:
			continue
		case n > maxMentions/2: // there is nothing else to start from
			found = found[len(found)-maxMentions/3:]
		case len(s.ops) > 0:
			sc := s.scope()
			found = slices.DeleteFunc(found, func(e *trace.Event) bool { return !sc.covers(e) && !sc.covers(&trace.Event{Node: e.Peer}) })
		}
		if s.addCarriers(found); len(found) > 0 {
			s.introduces[found[0].ID], s.names = true, append(s.names, name)
		}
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
