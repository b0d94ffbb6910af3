package explain

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file words the steps in which a design's state changes.

// turnStep words a turn. The text has the first changes, in the order of the design.
func (s *slice) turnStep(t *turn) Step {
	const maxChanges = 3
	st := Step{At: t.at, Kind: NodeStep, Lanes: []string{t.node}, Label: t.entry}
	switch who := s.name(t.node); {
	case t.entry != "":
		st.Text = who + " applies " + t.group + " " + s.shortened(s.withoutRequests(s.referring(t)))
		if t.applied > 1 {
			st.Text += fmt.Sprintf(" (one of %d entries)", t.applied)
		}
		if t.repeats != nil && len(t.changes) == 0 {
			st.Text += " (again; no change is seen)"
		}
	case t.input.Kind == nodes.ActionBoot:
		st.Label, st.Text = "restart", who+" restarts"
	case t.input.Kind == nodes.ActionTimer:
		st.Label = "timer " + t.input.Name
		st.Text = who + " handles its " + st.Label
	default:
		st.Label = s.content(&t.input)
		st.Text = who + " receives from " + s.name(t.input.Peer) + ": " + st.Label
	}
	if t.differs == t.node {
		st.Text += fmt.Sprintf("; its state at %s entry %d differs from before", t.group, t.index)
	} else if t.differs != "" {
		st.Text += fmt.Sprintf("; its state at %s entry %d differs from what %s had there", t.group, t.index, t.differs)
	}
	for _, c := range t.changes[:min(len(t.changes), maxChanges)] {
		before, after := difference(c.before, c.after)
		st.Text += quoted(c.subject + ": " + cmp.Or(before, "none") + " -> " + cmp.Or(after, "none"))
	}
	if probes := s.instant(t.call, trace.Probe); probes != nil && t.applied <= 1 && t.input.Kind != nodes.ActionBoot {
		st.Text += quoted("reports: " + probes[0].Text)
	}
	st.Label, st.Text = clip(st.Label, maxLabel), sentence(st.Text)
	return st
}

// referring returns a turn's entry. In place of a long request that ranks above the turn, it names the client and the time.
func (s *slice) referring(t *turn) string {
	entry, sent := t.entry, time.Duration(-1)
	for _, op := range s.ops {
		request := op.invoke.Type + " " + op.invoke.Text
		if s.leads(op) && len(request) > maxLabel && sent < op.invoke.At && op.invoke.At <= t.at && t.command() == request {
			sent = op.invoke.At
			entry = strings.TrimSuffix(t.entry, request) + name(op.invoke.Node) + "'s " + op.invoke.Type + " of " + moment(sent)
		}
	}
	return entry
}
