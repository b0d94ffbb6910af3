package explain

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// A slice is the part of a trace that a story may show. It has:
//
//   - the operations of the violation (slice_focus.go, and slice_check.go for a user's check);
//   - the life of their requests and of the violated key: the events that mention them, on any node (slice_life.go);
//   - the faults, admin actions, leaders and uncommon events of that period (slice_context.go).
//
// The role of a step decides its rank (story_rank.go). The weight of an event only orders the steps of one role.
type slice struct {
	*index
	matcher  *matcher
	ops      []*operation         // the most important first
	weights  map[trace.ID]float64 // of the events in the slice
	roles    map[trace.ID]role    // of the events whose role does not follow from their kind
	groups   map[string]service   // that served the cited operations
	keys     []string             // of the violation
	numbers  []string             // in the text of the violation; its keys may lack them
	own      bool                 // see incident.own
	marks    []mark               // in the message of the user's check
	remarks  map[trace.ID]string  // facts to add to the step of an event
	names    []string             // the keys, values and ids that the slice follows, the most specific first
	key      string               // see Story.Key
	faults   []candidate
	passedOn *trace.Event // the message that another node passed on as the wrong reply, or nil
	evident  trace.ID     // the event at which the violation showed
	horizon  trace.ID     // the last event that can matter
}

// The weights of events. Some are then reduced for distance or repetition.
const (
	essential = 10.0 // an operation of the violation
	major     = 7.0  // a write or message with its data
	minor     = 4.0
	marginal  = 2.0
)

// An incident describes the violation or node crash to explain.
type incident struct {
	own    bool // the user wrote the check
	reason string
	keys   []string // see history.Result
	times  []time.Duration
	cited  []int         // operations, by their index in the history
	broken *nodes.Broken // the node that crashed, if no guarantee was violated

	evidence []history.Op    // the cited operations in the order of [labs.Run.Evidence]; may be nil
	progress bool            // the guarantee is about recovery or availability
	crashes  []*nodes.Broken // all of the run
	faults   []Fault         // with the results of their tests; may be nil
	run      *labs.Run       // is needed only with passing
	passing  *passingLogs    // may be nil
	states
}

func emptySlice(t *trace.Trace) *slice {
	x, end := newIndex(t), trace.ID(len(t.Events))
	return &slice{
		index: x, matcher: newMatcher(x), weights: map[trace.ID]float64{}, remarks: map[trace.ID]string{},
		roles: map[trace.ID]role{}, evident: end, horizon: end,
	}
}

// newSlice returns the slice of an incident. The trace must have events.
func newSlice(t *trace.Trace, in incident) *slice {
	s := emptySlice(t)
	s.own = in.own
	if s.own {
		in = s.readMessage(in)
	}
	s.ops = s.focus(in)
	s.findHorizon(in)
	if len(in.keys) == 0 && len(s.ops) > 0 { // the checker gave only a text
		in.keys = slices.DeleteFunc(s.clues(s.dataOf(in.reason)), func(w string) bool { return !mentions(s.ops[0].invoke.Text, w) })
	}
	s.keys = in.keys
	s.numbers = slices.DeleteFunc(words(in.reason), func(w string) bool { return !isNumber(w) })
	s.addOperations(in.keys)
	s.addFurtherCited(in.evidence)
	s.addKeys(in.keys)
	if s.own {
		s.addCheck()
	}
	s.addOrigin()
	s.addResends()
	s.noteHiddenDifference()
	s.addLastRead(in.cited)
	s.addMoments(in.times, in.keys)
	if in.broken != nil {
		s.addCrash(string(in.broken.Node))
	}
	s.addContext(in)
	return s
}

// findHorizon sets s.evident and s.horizon.
func (s *slice) findHorizon(in incident) {
	var last trace.ID
	for _, op := range s.ops {
		last = max(last, op.last().ID)
	}
	if in.broken != nil {
		last = max(1, s.lastAt(in.broken.At))
	} else if len(in.times) > 0 {
		last = max(last, s.lastAt(slices.Max(in.times)+time.Millisecond))
	}
	s.evident = cmp.Or(last, s.evident)
	if len(s.ops) != 1 { // the fate of a single operation may show only later
		s.horizon = s.evident
	}
	for _, f := range in.faults {
		w, at := f.Window, s.Event(s.horizon).At
		switch {
		case !f.Kept || f.Need == Unnecessary:
		case w.Start > at && f.Need == Untested:
		case w.Start > at: // it may have destroyed the cited data
			s.horizon = min(s.lastAt(max(w.Start, w.End))+1, trace.ID(len(s.Events)))
		case w.End > at && len(s.ops) == 0 && in.broken == nil && !in.own: // the violation names only the start of its cause
			s.horizon = s.lastAt(w.End + aftermath)
			s.evident = s.horizon
		}
	}
}

// add adds events, which may be nil, or raises their weight. A message is added whole, with its receives and drops.
func (s *slice) add(weight float64, events ...*trace.Event) {
	for _, e := range events {
		if e == nil || e.ID > s.horizon || s.weights[e.ID] >= weight {
			continue
		}
		s.weights[e.ID] = weight
		s.add(weight, s.Content(e))
		if e.Kind == nodes.ActionSend {
			s.add(weight, s.effects(e, nodes.ActionReceive, nodes.ActionDrop)...)
		}
	}
}

func byID(a, b *trace.Event) int { return int(a.ID) - int(b.ID) }

// sorted returns the events of the slice in the order of time.
func (s *slice) sorted() (all []*trace.Event) {
	for _, id := range slices.Sorted(maps.Keys(s.weights)) {
		all = append(all, s.Event(id))
	}
	return all
}
