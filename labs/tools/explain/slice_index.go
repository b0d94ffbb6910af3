package explain

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// An index wraps a trace with lookup tables for its events and operations.
type index struct {
	*trace.Trace
	firstEffect, nextEffect []trace.ID // by id: lists of the events that have the same cause
	ops                     []*operation
	byIndex                 map[int]*operation
	bands                   []trace.Band
	syncedBy                map[trace.ID]*trace.Event // by write: the first completed fsync that covers it
	syncs, crashes          map[string][]*trace.Event // by node
	probes                  map[string]int            // how often each was reached
	hasWrites               bool
}

// An operation is a client's operation in a trace.
type operation struct {
	invoke *trace.Event
	end    *trace.Event   // its Return; nil if the trace ends before it
	own    []*trace.Event // the messages between the client and nodes

	// These fields are set only for the operations that are being explained.
	carriers []*trace.Event // messages between nodes, writes and events that contain the request
	cited    bool           // by the violation
	timed    bool           // the violation gives the time of its start or end, or a user's check cites it
	related  bool           // it is followed, although the violation does not cite it
}

func newIndex(t *trace.Trace) *index {
	x := &index{Trace: t, byIndex: map[int]*operation{}, bands: slices.DeleteFunc(t.Bands(), trace.Band.IsAdmin)}
	x.probes = map[string]int{}
	x.firstEffect, x.nextEffect = make([]trace.ID, len(t.Events)+1), make([]trace.ID, len(t.Events)+1)
	for i := len(t.Events) - 1; i >= 0; i-- {
		if e := &t.Events[i]; e.Cause != 0 {
			x.nextEffect[e.ID], x.firstEffect[e.Cause] = x.firstEffect[e.Cause], e.ID
		}
	}
	for i := range t.Events {
		e := &t.Events[i]
		switch op := x.byIndex[e.Op]; {
		case e.Kind == trace.Invoke:
			x.byIndex[e.Op] = &operation{invoke: e}
			x.ops = append(x.ops, x.byIndex[e.Op])
		case e.Kind == trace.Probe:
			x.probes[e.Text]++
		case op == nil:
		case e.Kind == trace.Return:
			op.end = e
		case e.Kind != nodes.ActionConn && !t.Content(e).Routine:
			op.own = append(op.own, e)
		}
	}
	x.indexDisks()
	return x
}

// indexDisks fills in syncedBy, syncs and crashes.
func (x *index) indexDisks() {
	x.syncedBy, x.syncs, x.crashes = map[trace.ID]*trace.Event{}, map[string][]*trace.Event{}, map[string][]*trace.Event{}
	type file struct{ node, name string } // the name "" stands for all files of the node
	unsynced := map[file][]trace.ID{}
	for i := range x.Events {
		e := &x.Events[i]
		switch f := (file{e.Node, e.Name}); e.Kind {
		case nodes.ActionWrite:
			x.hasWrites = true
			if unsynced[f] = append(unsynced[f], e.ID); f.name != "" {
				f.name = ""
				unsynced[f] = append(unsynced[f], e.ID)
			}
		case nodes.ActionSynced:
			writes := unsynced[f]
			for ; len(writes) > 0 && writes[0] <= e.Ref; writes = writes[1:] {
				x.syncedBy[writes[0]] = cmp.Or(x.syncedBy[writes[0]], e)
			}
			unsynced[f] = writes
		case nodes.ActionSync:
			x.syncs[e.Node] = append(x.syncs[e.Node], e)
		case nodes.ActionCrash:
			x.crashes[e.Node] = append(x.crashes[e.Node], e)
		}
	}
}

// within returns the events of a sorted list whose ids are in the range (from, to].
func within(events []*trace.Event, from, to trace.ID) []*trace.Event {
	after := func(id trace.ID) int { return sort.Search(len(events), func(i int) bool { return events[i].ID > id }) }
	return events[after(min(from, to)):after(to)]
}

// ok reports whether the operation succeeded.
func (op *operation) ok() bool { return op.end != nil && op.end.Detail == string(history.OK) }

// isStored reports whether the request of the operation was found in a write.
func (op *operation) isStored() bool {
	return slices.ContainsFunc(op.carriers, func(e *trace.Event) bool { return e.Kind == nodes.ActionWrite })
}

// last returns the operation's Return, or its Invoke if it has none.
func (op *operation) last() *trace.Event { return cmp.Or(op.end, op.invoke) }

// effects returns the events that e caused directly, of the given kinds or of any kind.
func (x *index) effects(e *trace.Event, kinds ...trace.Kind) (all []*trace.Event) {
	for id := x.firstEffect[e.ID]; id != 0; id = x.nextEffect[id] {
		if effect := x.Event(id); len(kinds) == 0 || slices.Contains(kinds, effect.Kind) {
			all = append(all, effect)
		}
	}
	return all
}

// between returns the events whose ids are in the range (from, to].
func (x *index) between(from, to trace.ID) []trace.Event {
	return x.Events[min(from, to):to]
}

// matching returns the events that match, and whose ids are in the range (from, to].
func (x *index) matching(from, to trace.ID, match func(*trace.Event) bool) (found []*trace.Event) {
	for id := from + 1; id <= to; id++ {
		if e := x.Event(id); match(e) {
			found = append(found, e)
		}
	}
	return found
}

// lastAt returns the id of the last event at or before that time.
func (x *index) lastAt(at time.Duration) trace.ID {
	return trace.ID(sort.Search(len(x.Events), func(i int) bool { return x.Events[i].At > at }))
}

// instant returns the events of one kind that a node has at one time.
func (x *index) instant(c call, kind trace.Kind) []*trace.Event {
	return x.matching(x.lastAt(c.at-1), x.lastAt(c.at), func(e *trace.Event) bool { return e.Node == c.node && e.Kind == kind })
}

// previous returns the last event before that id which matches, or nil.
func (x *index) previous(before trace.ID, match func(*trace.Event) bool) *trace.Event {
	for id := int(before) - 1; id > 0; id-- {
		if e := x.Event(trace.ID(id)); match(e) {
			return e
		}
	}
	return nil
}

// following returns the first event after that id which matches, or nil.
func (x *index) following(after trace.ID, match func(*trace.Event) bool) *trace.Event {
	for e := x.Event(after + 1); e != nil; e = x.Event(e.ID + 1) {
		if match(e) {
			return e
		}
	}
	return nil
}

// exactCauses reports whether the causes in the trace are known rather than guessed.
func (x *index) exactCauses() bool { return x.Source == trace.Simulator }

// hasDisks reports whether the trace has the writes of the nodes.
func (x *index) hasDisks() bool { return x.Source == trace.Simulator || x.Source == trace.GoPrograms }

// hasGap reports whether the trace lacks events at some time from one moment to another.
func (x *index) hasGap(from, to time.Duration) bool {
	return slices.ContainsFunc(x.Gaps, func(g trace.Gap) bool { return g.From <= to && from <= g.To })
}

// reply returns the send of the reply that ended the operation, or nil.
func (x *index) reply(op *operation) *trace.Event {
	if op.end == nil || x.Event(op.end.Cause) == nil {
		return nil
	}
	if send := x.Event(x.Event(op.end.Cause).Cause); send != nil && send.Kind == nodes.ActionSend {
		return send
	}
	return nil
}

// fate returns the fsync that made a write durable, or the event that discarded it. It returns nil if there is neither.
func (x *index) fate(write *trace.Event) *trace.Event {
	if lost := x.effects(write, nodes.ActionLost); len(lost) > 0 {
		return lost[0]
	}
	return x.syncedBy[write.ID]
}

// band returns the [trace.Band] (an interval such as a pause) of the given kind that covers the node at the given time,
// or nil.
func (x *index) band(kind trace.BandKind, node string, at time.Duration) *trace.Band {
	for i := range x.bands {
		if b := &x.bands[i]; b.Kind == kind && b.From <= at && at <= b.To && slices.Contains(b.Nodes, node) {
			return b
		}
	}
	return nil
}

func isClient(lane string) bool {
	_, client := trace.Client(lane)
	return client
}
