package judging

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	"faultlab/nodes/replicated"
)

// This file judges the replies to admin requests, whether a client or the nemesis sent them.

// AllOps yields the operations of the clients, and then the admin requests of the nemesis. The latter have the index -1;
// see [Cite].
func AllOps(h *history.History) iter.Seq[*history.Op] {
	return func(yield func(*history.Op) bool) {
		for i := range h.Ops {
			if !yield(&h.Ops[i]) {
				return
			}
		}
		for _, op := range h.Admin {
			op.Index = -1
			if !yield(&op) {
				return
			}
		}
	}
}

// Cite returns the value of [history.Result.Ops] for operations from [AllOps]. It omits the requests of the nemesis.
func Cite(ops ...*history.Op) (indexes []int) {
	for _, op := range ops {
		if op.Index >= 0 {
			indexes = append(indexes, op.Index)
		}
	}
	return indexes
}

// eventDelay bounds how long a real runtime holds back an event, in order to sort the events by time.
const eventDelay = 200 * time.Millisecond

// Unreported returns the violation that no event confirms the reply to op. On a real runtime, a stall may have delayed
// that event. The result is empty if the history ends too soon to have the event.
func Unreported(h *history.History, op *history.Op, violation history.Result) history.Result {
	if op.Return+eventDelay > h.End {
		return history.Result{}
	}
	return violation.Late(op.Call, op.Return+eventDelay, eventDelay/4)
}

// GroupReplies checks the final replies to leadership transfers and membership changes. Such a reply must be true at some
// time between its request and its arrival, whatever the faults. If the nodes emit no events, the leaders are unknown,
// and the members are known only until a request or a fault may have changed them.
type GroupReplies struct {
	Groups []replicated.Group

	// Request converts a design's request to a [replicated.HandOver] or a [replicated.Reseat]. It returns other requests
	// unchanged.
	Request func(in any) any
}

// Check returns the first false reply.
func (c GroupReplies) Check(h *history.History) (found history.Result) {
	states, judged := c.states(h), 0
	for op := range AllOps(h) {
		_, done := op.Out.(replicated.Done)
		refusal, refused := op.Out.(replicated.Refused)
		if !done && !refused {
			continue
		}
		var group, request, why string
		switch in := c.Request(op.In).(type) {
		case replicated.HandOver:
			group, request = in.Group, fmt.Sprintf("make %s the leader", in.Node)
			why = states[group].falseHandOver(op, in, done)
		case replicated.Reseat:
			group, request = in.Group, fmt.Sprintf("add %v to, and remove %v from, the members", in.In, in.Out)
			why = states[group].falseReseat(op, in, done)
		default:
			continue
		}
		judged++
		if why == "" {
			continue
		}
		reply, kind := "done", anomaly.NoEffect
		if refused {
			reply, kind = fmt.Sprintf("the refusal %q", refusal.Why), anomaly.FalseRejection
		} else if states[group] == nil {
			kind = anomaly.InvalidAccepted
		}
		r := history.Refuted(Cite(op), "at %s, client %s requested to %s of group %s, and node %s replied with %s, but %s",
			Seconds(op.Call), op.Client, request, group, op.Node, reply, why).As(kind)
		if g := states[group]; g != nil && len(g.leaders) > 0 {
			r = Unreported(h, op, r)
		}
		found = found.Or(r)
	}
	if judged == 0 {
		return Inapplicable("no request about leaders or members got a final reply")
	}
	return found.Or(history.Passed("%s about leaders and members held", plural.Count(judged, "final reply")))
}

// A groupState has the leaders and the members of a group over time. Its methods accept nil for an unknown group.
type groupState struct {
	seats   []nodes.ID // the nodes that can be members
	leaders versions[nodes.ID]
	members versions[*raftlog.Seats] // nil stands for unknown members
}

// versions holds the values of a replicated variable by term or log index, each with the time of its first report.
type versions[T any] map[uint64]version[T]

type version[T any] struct {
	value T
	at    time.Duration
}

func (v versions[T]) report(number uint64, value T, at time.Duration) {
	if _, known := v[number]; !known {
		v[number] = version[T]{value, at}
	}
}

// during returns the values that were reported before op returned, and were not superseded before it was called.
func (v versions[T]) during(op *history.Op) (values []T) {
	for _, number := range slices.Backward(slices.Sorted(maps.Keys(v))) {
		if v[number].at <= op.Return {
			values = append(values, v[number].value)
		}
		if v[number].at < op.Call {
			break
		}
	}
	return values
}

// states returns the state of each group, by name.
func (c GroupReplies) states(h *history.History) map[string]*groupState {
	states := map[string]*groupState{}
	for _, g := range c.Groups {
		founders := versions[*raftlog.Seats]{0: {value: &raftlog.Seats{Voters: g.Voters}}}
		states[g.Name] = &groupState{slices.Concat(g.Voters, g.Spares), versions[nodes.ID]{}, founders}
	}
	for i := range h.Events {
		switch e := h.Events[i].Event.(type) {
		case raftlog.Leads:
			if g := states[e.Group]; g != nil {
				g.leaders.report(e.Term, e.Node, h.Events[i].At)
			}
		case raftlog.Seats:
			if g := states[e.Group]; g != nil {
				g.members.report(e.Index, new(e), h.Events[i].At)
			}
		}
	}
	for name, g := range states {
		if len(g.leaders) == 0 {
			g.members.report(1, nil, c.firstChange(h, name))
		}
	}
	return states
}

// firstChange returns the first time at which a request or a fault may have changed the members of a group.
func (c GroupReplies) firstChange(h *history.History, group string) time.Duration {
	first := history.Endless
	for _, w := range h.Windows {
		if Unseats.Has(w.Kind) {
			first = min(first, w.Start)
		}
	}
	for op := range AllOps(h) {
		if in, is := c.Request(op.In).(replicated.Reseat); is && in.Group == group {
			first = min(first, op.Call)
		}
	}
	return first
}

// mayHold reports whether the members may have satisfied a condition at some time during op.
func (g *groupState) mayHold(op *history.Op, condition func(*raftlog.Seats) bool) bool {
	return slices.ContainsFunc(g.members.during(op), func(s *raftlog.Seats) bool { return s == nil || condition(s) })
}

const noSuchSeat = "that group does not exist, or cannot have that member"

// canSeat reports whether the group exists, and all the nodes can be its members.
func (g *groupState) canSeat(ids ...nodes.ID) bool { return g != nil && hasAll(g.seats, ids) }

// falseHandOver returns why the reply done, or else a refusal, was false during the whole of op, or "".
func (g *groupState) falseHandOver(op *history.Op, in replicated.HandOver, done bool) string {
	lacksVote := func(s *raftlog.Seats) bool { return !slices.Contains(s.Voters, in.Node) }
	switch possible := g.canSeat(in.Node); {
	case done && !possible:
		return noSuchSeat
	case done && len(g.leaders) > 0 && !slices.Contains(g.leaders.during(op), in.Node):
		return fmt.Sprintf("the leaders during the request were %v", g.leaders.during(op))
	case !done && possible && !g.mayHold(op, lacksVote):
		return fmt.Sprintf("%s was a voter during the whole request", in.Node)
	}
	return ""
}

// falseReseat returns why the reply done, or else a refusal, was false during the whole of op, or "".
func (g *groupState) falseReseat(op *history.Op, in replicated.Reseat, done bool) string {
	reached := func(s *raftlog.Seats) bool {
		return hasAll(s.Voters, in.In) && !hasAny(s.Voters, in.Out) && !hasAny(s.Learners, in.Out)
	}
	impossible := func(s *raftlog.Seats) bool {
		return in.After > max(1, s.Index) || len(in.In) == 0 && hasAll(in.Out, s.Voters)
	}
	switch possible := g.canSeat(in.In...) && !hasAny(in.In, in.Out); {
	case done && !possible:
		return noSuchSeat
	case done && !g.mayHold(op, reached):
		return "the group did not have those members at any time during the request"
	case !done && possible && g.canSeat(in.Out...) && !g.mayHold(op, impossible):
		return "that change was possible during the whole request"
	}
	return ""
}

func hasAll(list, ids []nodes.ID) bool {
	return !slices.ContainsFunc(ids, func(id nodes.ID) bool { return !slices.Contains(list, id) })
}

func hasAny(list, ids []nodes.ID) bool {
	return slices.ContainsFunc(ids, func(id nodes.ID) bool { return slices.Contains(list, id) })
}
