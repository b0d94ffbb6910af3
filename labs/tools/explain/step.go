package explain

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file groups the trace events that led to a violation into steps, the lines of a [Story].

// A draft holds the events of one [Step] before the step's text is generated.
type draft struct {
	heads  []*trace.Event // events of one kind that say the same: a message to several nodes, a write on several replicas
	others []*trace.Event // their deliveries and fsyncs, and the messages of a client
}

func (d *draft) head() *trace.Event { return d.heads[0] }

const (
	// foldWithin is the time within which events that say the same become one step.
	foldWithin = 250 * time.Millisecond
	// atOnce is the time within which events count as simultaneous. Only simultaneous messages become one step.
	atOnce = 2 * time.Millisecond
)

// drafts groups the events of the causal slice into story steps, in time order. Faults are not included.
func (s *slice) drafts() []*draft {
	var all []*draft
	of := map[trace.ID]*draft{}
	open := 0 // steps before this index take no further heads
	for _, e := range s.sorted() {
		if e.Kind == nodes.ActionTimer || e.Kind == nodes.ActionSynced {
			continue // the steps of its effects name a timer, and the step of a write has its fsync
		}
		for open < len(all) && e.At-all[open].head().At > foldWithin {
			open++
		}
		d := of[s.parent(e)]
		if d != nil {
			d.others = append(d.others, e)
		} else if i := slices.IndexFunc(all[open:], func(d *draft) bool { return s.folds(d, e) }); i >= 0 {
			d = all[open+i]
			d.heads = append(d.heads, e)
		} else {
			d = &draft{heads: []*trace.Event{e}}
			all = append(all, d)
			if e.Kind == trace.Invoke || e.Kind == trace.Return || s.endsOperation(e) || e.Kind == trace.Leader {
				open = len(all)
			}
		}
		of[e.ID] = d
		if e.Kind == nodes.ActionWrite {
			if fate := s.fate(e); fate != nil && fate.Kind == nodes.ActionSynced && s.syncState(e) == synced {
				d.others = append(d.others, fate)
			}
		}
	}
	return all
}

// parent returns the id of the event into whose story step e is merged, or 0 if there is none.
func (s *slice) parent(e *trace.Event) trace.ID {
	switch e.Kind {
	case nodes.ActionReceive, nodes.ActionDrop, trace.Return:
		return e.Cause
	case trace.Log: // lab's note about a power loss repeats the event of the file
		for o := e; o != nil && o.At == e.At && tracetext.IsNote(e.Text); o = s.Event(o.ID - 1) {
			if o.Kind == nodes.ActionFile && o.Node == e.Node && strings.HasSuffix(e.Text, o.Name+": "+o.Detail) {
				return o.ID
			}
		}
	case nodes.ActionSend:
		if op := s.byIndex[e.Op]; op != nil && len(op.own) > 0 && op.own[0] == e && isClient(e.Node) {
			return op.invoke.ID
		}
	}
	return 0
}

// endsOperation reports whether e is the reply that the client of an operation took as the result.
func (s *slice) endsOperation(e *trace.Event) bool {
	op := s.byIndex[e.Op]
	return op != nil && s.reply(op) == e
}

// folds reports whether e can be merged into the step d, because it differs only in its node or its receiver.
func (s *slice) folds(d *draft, e *trace.Event) bool {
	h := d.head()
	if h.Kind != e.Kind || e.Op != trace.NoOp || h.Op != trace.NoOp || e.Kind == trace.Leader {
		return false
	}
	if h.Detail != e.Detail && e.Kind != nodes.ActionWrite { // replicas write at different offsets
		return false
	}
	if e.Kind == nodes.ActionLost {
		return s.sameLoss(h, e)
	}
	if slices.ContainsFunc(d.heads, func(h *trace.Event) bool { return h.Node == e.Node && h.Peer == e.Peer }) {
		return false
	}
	if h.Type != e.Type || h.Name != e.Name || h.Group != e.Group || e.At-h.At > foldWithin {
		return false
	}
	same := textOf(h) == textOf(e)
	switch e.Kind {
	case nodes.ActionSend:
		senders, receivers := lanesOf(d.heads, nodeOf), lanesOf(d.heads, peerOf)
		oneEnd := len(senders) == 1 && h.Node == e.Node || len(receivers) == 1 && h.Peer == e.Peer
		return same && oneEnd && e.At-h.At <= atOnce
	case nodes.ActionCrash, nodes.ActionBoot: // a rolling restart must not read as a simultaneous one
		return same && e.At-h.At <= atOnce
	case nodes.ActionWrite:
		return same && s.syncState(h) == s.syncState(e)
	}
	return same
}

// A syncState says whether a write was made durable promptly.
type syncState int

const (
	synced       syncState = iota
	syncedLater            // the node did not request an fsync for it, but a later one covered it
	interrupted            // the node went down during its fsync, or before it could request one
	syncedInVain           // the fsync completed, but the write was lost, as when the directory of a new file was not synced
	notSynced              // the node never requested an fsync
	syncUnknown            // the trace lacks the events that would tell
)

func (s *slice) syncState(write *trace.Event) syncState {
	const prompt = 50 * time.Millisecond // a program without handlers requests its fsync within this time
	fate, end := s.fate(write), trace.ID(len(s.Events))
	if fate != nil {
		end = fate.ID
	}
	if crashes := within(s.crashes[write.Node], write.ID, end); len(crashes) > 0 && (fate == nil || fate.Kind == nodes.ActionLost) {
		end = crashes[0].ID // a file system may report the loss only at the next boot
	}
	events := within(s.syncs[write.Node], write.ID, end)
	i := slices.IndexFunc(events, func(e *trace.Event) bool { return e.Name == "" || e.Name == write.Name })
	durable := fate != nil && fate.Kind == nodes.ActionSynced
	switch {
	case durable && i >= 0 && (events[i].At == write.At || !s.exactCauses() && events[i].At-write.At <= prompt):
		return synced
	case s.hasGap(write.At, cmp.Or(fate, s.Event(end)).At), fate == nil && i >= 0:
		return syncUnknown
	case fate == nil && s.Event(end).Kind != nodes.ActionCrash && !s.exactCauses() && s.Event(end).At-write.At <= prompt:
		return syncUnknown // the trace ends too soon
	case durable:
		return syncedLater
	case fate != nil && s.syncedBy[write.ID] != nil && s.syncedBy[write.ID].ID < end:
		return syncedInVain
	case i >= 0, s.Event(end).At == write.At, !s.exactCauses() && s.Event(end).At-write.At < atOnce:
		return interrupted
	}
	return notSynced
}
