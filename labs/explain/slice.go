package explain

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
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
	introduces map[trace.ID]bool // events that are key steps, such as the first one that names a clue
	names      []string          // the clues and other names that it follows
	faults     []history.Window
	badRead    *badRead           // nil if no write was found that a read saw in part or missed
	described  map[*election]bool // the elections that a finding has
	horizon    trace.ID           // the last event that can matter

	circumstantial map[string]bool // by the text of an observation
}

const (
	maxChain    = 60 // direct causes of one reply
	maxDetour   = 6  // of those, if they do not lead back to the request
	maxSources  = 2  // messages that brought a node the data of its answer
	maxAlike    = 3  // events of one type between the same nodes that contain the same request
	maxMentions = 60 // a clue in more events than this identifies nothing
	maxScanned  = 40 // operations or writes that one search examines
)

// An incident describes the violation or node crash to explain.
type incident struct {
	keys   []string // see history.Result
	times  []time.Duration
	cited  []int         // operations, by their index in the history
	broken *nodes.Broken // the node that crashed, if no guarantee was violated

	evidence []history.Op    // the cited operations in the order of [labs.Run.Evidence]; may be nil
	progress bool            // the guarantee is about recovery or availability
	crashes  []*nodes.Broken // all of the run
	run      *labs.Run       // is needed only with passing
	passing  *passingLogs    // may be nil
}

func emptySlice(t *trace.Trace) *slice {
	x := newIndex(t)
	return emptySliceOf(x, newMatcher(x))
}

func emptySliceOf(x *index, m *matcher) *slice {
	return &slice{
		index: x, matcher: m, events: map[trace.ID]bool{}, repeats: map[trace.ID]int{}, introduces: map[trace.ID]bool{},
		described: map[*election]bool{}, circumstantial: map[string]bool{},
	}
}

// newSlice returns the causal slice of an incident: the trace events that led to it. Faults, crashes and leader changes
// are added later; see slice_context.go.
func newSlice(t *trace.Trace, in incident) *slice {
	s := emptySlice(t)
	s.ops = s.focus(in.times, in.cited)
	clues := s.clues(in.keys)
	s.findHorizon(in)
	s.addAttempts()
	for _, op := range s.ops {
		s.findCarriers(op)
	}
	s.addObserved(in.keys)
	s.addDivergent()
	s.addRelated(clues)
	slices.SortFunc(s.ops, byStart)
	for _, op := range s.ops {
		s.followClient(op)
	}
	s.dropSideEffects()
	for _, op := range s.ops {
		if next := s.replacement(op); next != nil { // only a late copy can have undone the next write
			s.addCarriers(within(op.carriers, next.invoke.ID, s.horizon))
		} else {
			s.addCarriers(op.carriers)
		}
	}
	for _, op := range s.ops {
		s.followReplies(op)
		s.addSources(op)
		s.addAfterDrops(op)
	}
	s.addPendingTraffic()
	s.addAssignment(clues)
	s.addMoments(in.times, in.keys)
	s.addMentions(clues)
	if in.broken != nil {
		s.addCrash(in.broken)
	} else if events := s.sorted(); len(events) > 0 && len(s.ops) > 0 {
		s.horizon = events[len(events)-1].ID
	}
	return s
}

// findHorizon sets s.horizon to the event at which the violation became visible. Later events cannot matter.
func (s *slice) findHorizon(in incident) {
	for _, op := range s.ops {
		s.horizon = max(s.horizon, op.last().ID)
	}
	switch mentioned := in.times; {
	case in.broken != nil:
		s.horizon = s.lastAt(in.broken.At)
	case len(mentioned) > 0 && (len(s.ops) != 1 || slices.Max(mentioned) > s.Event(s.horizon).At):
		s.horizon = max(s.horizon, s.lastAt(slices.Max(mentioned)+time.Millisecond))
	case len(s.ops) <= 1: // what happens to a single operation may show only later
		s.horizon = trace.ID(len(s.Events))
	}
}

func byID(a, b *trace.Event) int { return int(a.ID) - int(b.ID) }

// followClient adds to the causal slice the messages that an operation's client sent and received, and the nodes'
// reactions to its requests.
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

// followReplies adds the chain of direct causes of each reply, back to an event that is already in the causal slice. A
// chain that reaches no such event belongs to other requests, so only its last events are added.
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

// causes returns the chain of direct causes of an event, the nearest first. The chain ends at a timer, at a client
// request, or at the event given by the parameter "since".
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

// addReactions adds to the causal slice the messages and disk writes with which a node reacts to a request.
func (s *slice) addReactions(receive *trace.Event) {
	for _, e := range s.effects(receive, nodes.ActionSend, nodes.ActionWrite, nodes.ActionFile) {
		if !e.Routine && !isClient(e.Peer) {
			s.addWithOutcome(e)
		}
	}
}

// addMentions adds the events that mention a clue, which is an id or key from the violation's reason. It skips clues
// that occur in many events.
func (s *slice) addMentions(clues []string) {
	for _, name := range clues {
		if slices.ContainsFunc(s.ops, func(op *operation) bool { return op.names(name) }) {
			continue // it is data that many requests share, or the carriers have it
		}
		found := s.mentioning(name, 0, s.horizon)
		switch n := len(distinctTexts(found)); {
		case n > maxMentions/2 && len(s.events) > 0:
			s.addRecords(found)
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

// addRecords adds the writes among these events, unless they are many. For each file of the causal slice, it takes the
// writes of the node that wrote there first, and their copies.
func (s *slice) addRecords(events []*trace.Event) {
	sc, writer := s.scope(), map[string]string{} // by file
	var all, chosen []*trace.Event
	for _, e := range events {
		if e.Kind == nodes.ActionWrite && sc.covers(e) {
			if all, writer[e.Name] = append(all, e), cmp.Or(writer[e.Name], e.Node); writer[e.Name] == e.Node {
				chosen = append(chosen, e)
			}
		}
	}
	if len(chosen) <= maxMentions/3 {
		s.addCopies(chosen, all)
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

// addKey adds an event, which may be nil, as a key step.
func (s *slice) addKey(e *trace.Event) {
	if e != nil {
		s.add(e)
		s.introduces[s.Content(e).ID] = true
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
