package explain

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// losses adds to the slice what power losses and disk faults did to the files of its nodes. It returns a finding about
// the loss that is closest to the slice's data, or nothing.
func (s *slice) losses(in incident) (first []observation) {
	core := s.core()
	for _, node := range s.scope().nodes {
		for _, l := range s.lives(node, in.crashes) {
			for _, d := range l.damage {
				s.add(0.8*major*nearness(core, d.event.At, d.event.At), d.event)
				used := slices.ContainsFunc(within(core, 0, d.event.ID), func(e *trace.Event) bool {
					return e.Kind == nodes.ActionWrite && e.Node == node && path.Dir(e.Name) == path.Dir(d.file)
				})
				if used && first == nil && d.outage != nil && d.ofEntry() && d.event.ID <= s.horizon {
					text := fmt.Sprintf("The power loss at %s changed %s on %s: %s. %s",
						moment(d.outage.At), d.file, s.name(node), d.what, missingSync(d, nil))
					first = []observation{{text: text, events: []*trace.Event{d.event}}}
					s.add(essential, d.outage)
				}
			}
		}
	}
	lost := slices.DeleteFunc(s.sorted(), func(e *trace.Event) bool { return e.Kind != nodes.ActionLost || s.weights[e.ID] < minor })
	if first != nil || len(lost) == 0 {
		return first
	}
	e := slices.MaxFunc(lost, func(a, b *trace.Event) int { // among equals, the earliest write is the source of the others
		return cmp.Or(cmp.Compare(s.weights[a.ID], s.weights[b.ID]), cmp.Compare(b.Cause, a.Cause))
	})
	lost = slices.DeleteFunc(lost, func(o *trace.Event) bool { return !s.sameLoss(e, o) })
	text := fmt.Sprintf("At %s, %s lost a write to %s, because %s: %s",
		moment(e.At), s.list(lanesOf(lost, nodeOf)), fileName(e.Name), lossReason(e),
		cmp.Or(s.excerpt(s.Content(e)), s.Content(e).Detail))
	followed := slices.ContainsFunc(s.ops, func(op *operation) bool { return op.isStored() })
	other := s.own && followed && !s.carriesCited(s.Content(e))
	return []observation{{text: text, events: lost, circumstance: other}}
}

// tornTail detects that a node kept the remains of a torn write in a file, appended to the file, and then read it at
// another start. It describes the last such start before the violation.
func (s *slice) tornTail(in incident) (last []observation) {
	for _, node := range s.scope().nodes {
		lives := s.lives(node, in.crashes)
		for i, l := range lives {
			for _, torn := range s.tornWrites(l) {
				appended := firstAppend(l, torn.Name)
				if appended == nil {
					continue
				}
				reread := lastReading(lives[i:], torn.Name, s.evident)
				if reread == nil || last != nil && reread.ID <= last[0].events[2].ID {
					continue
				}
				text := fmt.Sprintf("The power loss at %s tore the last write of %s to %s. %s kept the torn bytes, appended after "+
					"them at %s, and read the file again when it started at %s.", moment(torn.At), s.name(node), fileName(torn.Name),
					sentence(s.name(node)), moment(appended.At), moment(reread.At))
				last = []observation{{text: text, events: []*trace.Event{torn, appended, reread}}}
			}
		}
	}
	return last
}

// tornWrites returns the losses of the writes that the power loss before a life has torn.
func (s *slice) tornWrites(l *life) []*trace.Event {
	if l.previous == nil || l.previous.end == nil {
		return nil
	}
	return s.matching(l.previous.end.ID, l.start.ID, func(e *trace.Event) bool {
		return e.Kind == nodes.ActionLost && e.Node == l.node && strings.HasSuffix(e.Detail, tracetext.Torn)
	})
}

// firstAppend returns the first change of a process to a file, if that is a write at the end that the file had when the
// process opened it. Otherwise it returns nil.
func firstAppend(l *life, file string) *trace.Event {
	ofFile := func(e *trace.Event) bool {
		return e.Name == file && e.Kind != nodes.ActionSync && e.Kind != nodes.ActionSynced
	}
	open, change := slices.IndexFunc(l.opened, ofFile), slices.IndexFunc(l.files, ofFile)
	if open < 0 || change < 0 {
		return nil
	}
	_, offset, isWrite := strings.CutLast(l.files[change].Detail, " at offset ")
	if n, err := strconv.ParseInt(offset, 10, 64); !isWrite || err != nil || l.opened[open].Detail != tracetext.OpenedFile(n) {
		return nil
	}
	return l.files[change]
}

// lastReading returns the last time before an event at which a process after the first life opened a file. It stops when
// the file is truncated or replaced.
func lastReading(lives []*life, file string, before trace.ID) (open *trace.Event) {
	replaces := func(e *trace.Event) bool {
		return e.Kind == nodes.ActionFile && (e.Name == file || e.Detail == tracetext.RenamedTo+file)
	}
	for i, l := range lives[1:] {
		if l.previous == nil || slices.ContainsFunc(lives[i].files, replaces) {
			break
		}
		if at := slices.IndexFunc(l.opened, func(e *trace.Event) bool { return e.Name == file && e.ID < before }); at >= 0 {
			open = l.opened[at]
		}
	}
	return open
}

// sameLoss reports whether two nodes lost the same write, at the same time and for the same reason.
func (x *index) sameLoss(a, b *trace.Event) bool {
	return a.At == b.At && a.Name == b.Name && a.Detail == b.Detail && x.Content(a).Text == x.Content(b).Text
}
