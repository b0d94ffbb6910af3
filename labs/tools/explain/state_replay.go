package explain

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"time"

	"faultlab/internal/state"
	"faultlab/labs/inspect"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file replays the run of a design to read what the calls of its nodes changed.

// A call identifies the calls of a node at one instant.
type call struct {
	node string
	at   time.Duration
}

// readStates sets r.states. A first replay finds the transitions. Reading all of a node's memory is slow, so a second
// replay does that only around the steps of the story.
func (r *replayer) readStates() error {
	x := r.x
	if x.Run.Traits().UserCode() || x.Trace == nil || len(x.Trace.Events) == 0 {
		return nil
	}
	r.begin("reading states", 2)
	in := x.incident()
	s := newSlice(x.Trace, in)
	replay := func(until time.Duration, watch func(*inspect.Cursor)) bool {
		cursor, err := inspect.Open(r.ctx, r.lab, r.again(x.Run))
		if err != nil {
			if r.ctx.Err() == nil {
				x.note("The steps lack the changes of state, because the run could not be replayed again: %v.", err)
			}
			return false
		}
		defer cursor.Close()
		watch(cursor)
		_ = cursor.RunTo(until) // a run that a crash has ended keeps the calls before it
		r.advance(x.Run.Work())
		return true
	}
	w := newWatch(in.about(), trace.Describer(r.lab.System))
	w.answers = s.answeringCalls()
	until := s.Event(s.horizon).At + 2*time.Second // a cited request may end later than its operation
	if !replay(min(until, x.Run.History.End), func(c *inspect.Cursor) {
		w.attach(c)
		for _, op := range in.evidence {
			if traced := s.byIndex[op.Index]; traced != nil && s.leads(traced) {
				r.states.requests = append(r.states.requests, c.Names(op)...)
			}
		}
	}) {
		return nil
	}
	if w.failure != nil {
		x.note("The steps lack the changes of state, because DescribeState panicked: %v.", w.failure)
		w.found = nil
	}
	r.states.transitions, r.states.replicas = w.found, slices.Collect(maps.Keys(w.last))
	in.states = r.states
	steps := s.story(nil, in).Steps
	if len(steps) == 0 {
		return nil
	}
	wanted := s.callsOf(steps)
	selects := func(a nodes.Action) bool { return wanted[call{string(a.Node), a.At}] }
	replay(steps[len(steps)-1].At, func(c *inspect.Cursor) {
		c.Watch(state.Filter{}, selects, func(changed bool, step func() inspect.Step) {
			if changed {
				r.states.calls = append(r.states.calls, step())
			}
		})
	})
	return nil
}

// states holds what replays have read from the nodes of a design.
type states struct {
	requests    []string // the names of the leading requests in log entries
	transitions []transition
	replicas    []replica      // in no order
	calls       []inspect.Step // with the changes of all memory, as Go values
}

// described reports whether the design has worded a change of its state.
func (s states) described() bool {
	return slices.ContainsFunc(s.transitions, func(t transition) bool { return len(t.changes) > 0 })
}

// about returns the first names, requests and replies that the violation cites.
func (in incident) about() (all []any) {
	const maxNames = 24
	var names []string
	for _, key := range in.keys {
		if !isNumber(key) && !slices.Contains(names, key) && len(names) < maxNames {
			names, all = append(names, key), append(all, key)
		}
	}
	for _, op := range in.evidence[:min(len(in.evidence), maxFocus)] {
		all = append(all, op.In, op.Out)
	}
	return all
}

// callsOf returns the calls of the steps. It includes the calls on both sides of a restart, so that the states can be
// compared.
func (s *slice) callsOf(steps []Step) map[call]bool {
	calls := map[call]bool{}
	for _, step := range steps {
		for _, lane := range step.Lanes {
			calls[call{lane, step.At}] = true
		}
		for _, id := range step.Events {
			if crash := s.Event(id); crash.Kind == nodes.ActionCrash {
				isInput := func(e *trace.Event) bool { return e.Node == crash.Node && inputRank(e) == 1 }
				calls[call{crash.Node, cmp.Or(s.previous(id, isInput), crash).At}] = true
				calls[call{crash.Node, cmp.Or(s.following(id, isInput), crash).At}] = true
			}
		}
	}
	return calls
}

// bookkeeping matches the paths of Raft's own state, of waiting clients, and of copies of the last command.
var bookkeeping = regexp.MustCompile(`\]\.(log\.|(state\.)?index$)|\.(last\[|writing\b|waiting\[)`)

// addChanges sets the field Changes of the steps. The changes of a restart belong to the last step of the node's outage.
func (s *slice) addChanges(steps []Step, calls []inspect.Step) {
	const most = 8 // of one call
	order := func(c state.Change) int {
		if bookkeeping.MatchString(c.Path) {
			return 2
		} else if s.isNamedIn(c.Path + " " + c.Before + " " + c.After) {
			return 0
		}
		return 1
	}
	for _, c := range calls {
		node, boot := c.Cause.Node, c.Cause.Kind == nodes.ActionBoot
		for i, step := range slices.Backward(steps) {
			outage := boot && step.Kind == FaultStep && step.At < c.Cause.At
			if !slices.Contains(step.Lanes, node) || step.At != c.Cause.At && !outage {
				continue
			}
			c.Changes = slices.Clone(c.Changes)
			slices.SortStableFunc(c.Changes, func(a, b state.Change) int { return order(a) - order(b) })
			lines := c.Lines(most)
			if boot {
				lines = slices.Insert(lines, 0, "at its restart, before it has caught up with its log")
			}
			for _, line := range lines {
				steps[i].Changes = append(steps[i].Changes, node+": "+line)
			}
			break
		}
	}
}
