package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file words the steps in which a design's state changes.

// turnStep words a turn. The text has the first changes in the order of the design, but those that create or remove
// one of the items come first.
func (s *slice) turnStep(t *turn, items []string) Step {
	const maxChanges = 3
	st := Step{At: t.at, Kind: NodeStep, Lanes: []string{t.node}, Label: t.entry}
	switch who := s.name(t.node); {
	case t.entry != "":
		st.Text = who + " applies " + t.group + " " + s.entriesText(t)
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
	var first, others []update
	for _, c := range t.changes {
		if len(t.changes) > maxChanges && c.createsOrRemoves(items) {
			first = append(first, c)
		} else {
			others = append(others, c)
		}
	}
	for _, c := range append(first, others...)[:min(len(t.changes), maxChanges)] {
		before, after := difference(c.before, c.after)
		st.Text += quoted(c.subject + ": " + cmp.Or(before, "none") + " -> " + cmp.Or(after, "none"))
	}
	if probes := s.instant(t.call, trace.Probe); probes != nil && t.applied <= 2 && t.input.Kind != nodes.ActionBoot {
		rarest := slices.MinFunc(probes, func(a, b *trace.Event) int { return s.probes[a.Text] - s.probes[b.Text] })
		st.Text += quoted("reports: " + rarest.Text)
	}
	st.Label, st.Text = clip(st.Label, maxLabel), sentence(st.Text)
	return st
}

// entriesText words the entries that a turn applies. The state is read only after all of them, so any of them may have
// made the changes. Of several, it quotes the two that fit the changes best, and counts the others.
func (s *slice) entriesText(t *turn) string {
	var texts []string
	for _, e := range t.entries {
		if entry := entryID(e.Text); entry == t.entry || entry == t.second {
			texts = append(texts, s.entryText(entry, t.at))
		}
	}
	text := strings.Join(texts, ", and ")
	if others := int(t.applied) - len(texts); others > 0 {
		text += fmt.Sprintf(" (together with %d more)", others)
	}
	return text
}

// entryText words an entry that a node applies at the given time. In place of a long request that ranks above the
// entry, it names the client and the time.
func (s *slice) entryText(entry string, at time.Duration) string {
	index, command, _ := strings.Cut(entry, ": ")
	text, sent := s.shortened(s.withoutRequests(entry)), time.Duration(-1)
	for _, op := range s.ops {
		request := op.invoke.Type + " " + op.invoke.Text
		if s.leads(op) && len(request) > maxLabel && sent < op.invoke.At && op.invoke.At <= at && command == request {
			sent = op.invoke.At
			text = fmt.Sprintf("%s: the %s that %s sent at %s", index, op.invoke.Type, name(op.invoke.Node), moment(sent))
		}
	}
	return text
}
