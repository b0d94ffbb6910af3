package trace

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/tracetext"
	"faultlab/nodes"
)

// A Line is a line of a node's log.
type Line struct {
	At   time.Duration
	Node nodes.ID
	Text string
}

// FromLogs reconstructs a trace for a run that did not record one. The trace has the operations and events of the
// history, the log lines, and the outages that the fault windows imply.
func FromLogs(source Source, system nodes.System, h *history.History, lines []Line) *Trace {
	actions := outages(h.Windows)
	for _, e := range h.Events {
		if e.Node != "" { // the others sum up the run
			actions = append(actions, nodes.Action{At: e.At, Kind: Emit, Node: nodes.ID(e.Node), Body: e.Event})
		}
	}
	for _, l := range lines {
		actions = append(actions, nodes.Action{At: l.At, Kind: Log, Node: l.Node, Body: l.Text})
	}
	slices.SortStableFunc(actions, func(a, b nodes.Action) int { return cmp.Compare(a.At, b.At) })
	p := newPlayer(len(actions), h.Ops)
	for _, a := range actions {
		p.play(a)
	}
	t := p.finish(source, system, h)
	for i := range t.Events {
		t.Events[i].Cause = 0 // without messages, the last boot would count as the cause of every line
	}
	t.Gaps = []Gap{{0, t.End}}
	why := "This run did not record a trace"
	if source == Containers {
		why = "Messages between containers are not recorded"
	}
	t.Notes = append(t.Notes, why+", so the trace has only operations, faults, leader changes and log lines.")
	if slices.ContainsFunc(t.Faults, func(w history.Window) bool { return len(w.Down) > 0 }) {
		t.Notes = append(t.Notes, "Crashes, boots and pauses are shown at the start and the end of their faults.")
	}
	return t
}

// crashes maps each kind of fault that crashes nodes to the Detail text of its crash events. Pauses and membership
// changes also list nodes as down, but are not crashes.
var crashes = map[string]string{
	"kill": nodes.Killed, "starve": nodes.Killed, "power-loss": tracetext.PowerLoss, "wipe": "wiped", "disk": "disk fault",
	"restart-all": "restarted during this fault", "upgrade": "restarted during this fault",
	"rolling-restart": "restarted during this fault",
}

// outages returns the crashes, boots, pauses and resumptions that fault windows imply. A node that several faults hold
// down boots when the last of them ends.
func outages(windows []history.Window) (actions []nodes.Action) {
	type state struct {
		node   string
		paused bool
	}
	ends := map[state]int{} // index in actions of the end of the last outage
	for _, w := range windows {
		if !w.Took || w.Kind == "membership" {
			continue
		}
		start := nodes.Action{At: w.Start, Kind: nodes.ActionCrash, Detail: cmp.Or(crashes[w.Kind], "down")}
		end := nodes.Action{At: w.End, Kind: nodes.ActionBoot, Detail: nodes.Restart.String()}
		switch w.Kind {
		case "pause":
			start.Kind, start.Detail, end.Kind, end.Detail = nodes.ActionPause, "", nodes.ActionResume, ""
		case "wipe":
			end.Detail = nodes.Replaced.String()
		}
		for _, node := range w.Down {
			s := state{node, w.Kind == "pause"}
			start.Node, end.Node = nodes.ID(node), nodes.ID(node)
			actions = append(actions, start)
			last := end
			if i, known := ends[s]; known && actions[i].At > w.Start {
				last.At, actions[i].Kind = max(end.At, actions[i].At), ""
			}
			if !slices.Contains(w.Permanent, node) {
				ends[s], actions = len(actions), append(actions, last)
			}
		}
	}
	return slices.DeleteFunc(actions, func(a nodes.Action) bool { return a.Kind == "" })
}

// A player passes actions to a recorder after the run, and adds the operations of the history at their times.
type player struct {
	*Recorder
	calls, returns []*history.Op // those that are yet to be recorded, in the order of time
}

// newPlayer returns a player with room for that number of actions.
func newPlayer(actions int, ops ...[]history.Op) *player {
	p := &player{Recorder: NewRecorder()}
	for _, part := range ops {
		for i := range part {
			p.calls = append(p.calls, &part[i])
		}
	}
	room := min(actions+2*len(p.calls), MaxEvents)
	p.events, p.bodies = make([]Event, 0, room), make([]any, 0, room)
	p.returns = slices.Clone(p.calls)
	slices.SortStableFunc(p.returns, func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
	return p
}

// play records an action, which must not be earlier than the previous one.
func (p *player) play(a nodes.Action) ID {
	p.advance(a.At)
	return p.Record(a)
}

// advance records the operations that are called at or before the given time, and the returns strictly before that
// time. So within one instant, an operation's call precedes its request message, and the reply message precedes its
// return.
func (p *player) advance(to time.Duration) {
	name := func(op *history.Op) string {
		client, _, _ := strings.Cut(op.Client, ".")
		return client
	}
	for len(p.returns) > 0 {
		switch next := p.returns[0]; {
		case len(p.calls) > 0 && p.calls[0].Call <= min(to, next.Return):
			p.Invoked(name(p.calls[0]), p.calls[0])
			p.calls = p.calls[1:]
		case next.Return < to:
			p.Returned(name(next), next)
			p.returns = p.returns[1:]
		default:
			return
		}
	}
}

// finish records the remaining operations, and returns the trace.
func (p *player) finish(source Source, system nodes.System, h *history.History) *Trace {
	p.advance(1<<63 - 1)
	t := p.Finish(source, system, h)
	if n := len(t.Events); n > 0 {
		t.End = max(t.End, t.Events[n-1].At) // nodes log while they are shut down
	}
	return t
}
