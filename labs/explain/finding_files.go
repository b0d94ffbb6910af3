package explain

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"faultlab/internal/tracetext"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file compares what the nodes wrote to a file of the same name.

// maxBatch is the number of writes that a finding shows of one batch.
const maxBatch = 4

// missingCopy detects that other nodes wrote a request to a file, but the node that gave the last reply did not. The
// finding shows that node's last writes to the file before it crashed, and its first writes after it restarted.
func (s *slice) missingCopy(op *operation) *observation {
	last, node := s.ops[len(s.ops)-1].last(), s.replier(s.ops[len(s.ops)-1])
	if last.Op == op.invoke.Op || !op.ok() || op.inferred || s.hasGap(op.invoke.At, last.At) {
		return nil
	}
	all := op.ofKind(nodes.ActionWrite, last.ID)
	own := slices.DeleteFunc(slices.Clone(all), func(w *trace.Event) bool { return w.Node != node })
	examined := map[string]bool{} // files
	for _, w := range op.ofKind(nodes.ActionWrite, s.horizon+1) {
		if w.Node == node { // a copy that comes after the reply is only late
			examined[w.Name] = true
		}
	}
	i := slices.IndexFunc(all, func(w *trace.Event) bool {
		isNew := !examined[w.Name]
		examined[w.Name] = true
		return isNew && s.lastBatch(node, w.Name, op.invoke.ID, last.ID) != nil
	})
	if i < 0 {
		return nil
	}
	file := all[i].Name
	others := slices.DeleteFunc(slices.Clone(all), func(w *trace.Event) bool { return w.Name != file })
	o := &observation{events: others[:min(len(others), maxAlike*len(s.Nodes))]}
	missing := s.name(node) + " had not by " + moment(last.At)
	if s.mayHide(op, last, func(e *trace.Event) bool { return e.Kind == nodes.ActionWrite && e.Node == node && e.Name == file }) {
		missing = "it is not in the readable part of the writes of " + s.name(node)
	}
	o.text = fmt.Sprintf("%s wrote %s to %s, but %s, although that node wrote other data there",
		s.list(lanesOf(others, nodeOf)), request(op), fileName(file), missing)
	if len(own) > 0 {
		o.text += " and had the request in " + fileName(own[0].Name)
	}
	o.text += "."
	crash := s.previous(last.ID, func(e *trace.Event) bool { return e.Kind == nodes.ActionCrash && e.Node == node })
	if crash == nil || crash.ID < op.invoke.ID {
		return o
	}
	before := s.lastBatch(node, file, op.invoke.ID, crash.ID)
	if setting, number := sharedNumber(before, own, op); setting != "" {
		o.text += fmt.Sprintf(" Just before it went down, it stored %s in %s. Its record of the request has the same number, %s.",
			setting, fileName(file), number)
	}
	o.events = slices.Concat(o.events, before, []*trace.Event{crash}, s.firstBatch(node, file, crash.ID, last.ID))
	return o
}

// unsavedText returns sentences about a node that took a request and wrote to no file until it crashed. They also say which
// files it opened from its restart until an event. The result is "" if the node may have written.
func (s *slice) unsavedText(op *operation, crash, boot, until *trace.Event) string {
	wrote := func(e trace.Event) bool { return e.Kind == nodes.ActionWrite && e.Node == crash.Node }
	if !s.hasDisks() || !op.ok() || s.replier(op) != crash.Node || op.end.ID > crash.ID || s.hasGap(op.invoke.At, crash.At) ||
		slices.ContainsFunc(s.between(op.invoke.ID, crash.ID), wrote) {
		return ""
	}
	text := fmt.Sprintf(" It had written to no file from %s until the crash.", request(op))
	if s.Source != trace.GoPrograms || s.hasGap(boot.At, until.At) { // only that runtime reports every opened file
		return text
	}
	var opened []string
	for _, e := range s.between(boot.ID, until.ID) {
		if e.Node == crash.Node && isOpen(&e) && e.Detail != tracetext.NotFound && e.Detail != tracetext.OpenedDirectory {
			opened = append(opened, fileName(e.Name))
		}
	}
	switch opened = slices.Compact(slices.Sorted(slices.Values(opened))); {
	case len(opened) == 0:
		text += " After the restart, it read no file that it had written earlier."
	case len(opened) <= maxBatch:
		text += " Of the files that it had written earlier, it then opened only " + list(opened) + " for reading."
	}
	return text
}

// readableWrites returns a node's writes to a file between two events. It omits writes for which the trace has only the
// size and no content.
func (s *slice) readableWrites(node, file string, from, to trace.ID) (all []*trace.Event) {
	events := s.between(from, to)
	for i := range events {
		if e := &events[i]; e.Kind == nodes.ActionWrite && e.Node == node && e.Name == file && !onlySize.MatchString(e.Text) {
			all = append(all, e)
		}
	}
	return all
}

var onlySize = regexp.MustCompile(`^\d+ ` + nodes.SizeUnit + `s?$`)

// lastBatch returns the last readable writes between two events that one fsync covers.
func (s *slice) lastBatch(node, file string, from, to trace.ID) []*trace.Event {
	all := s.readableWrites(node, file, from, to)
	if len(all) == 0 {
		return nil
	}
	fate := s.fate(all[len(all)-1])
	return slices.DeleteFunc(all[max(0, len(all)-maxBatch):], func(w *trace.Event) bool { return s.fate(w) != fate })
}

// firstBatch returns the first readable writes between two events that one fsync covers, starting with one that
// contains a request.
func (s *slice) firstBatch(node, file string, from, to trace.ID) []*trace.Event {
	all := s.readableWrites(node, file, from, to)
	i := slices.IndexFunc(all, func(w *trace.Event) bool { return s.matcher.namesRequest(w) })
	if i < 0 {
		return nil
	}
	fate := s.fate(all[i])
	return slices.DeleteFunc(all[i:min(len(all), i+maxBatch)], func(w *trace.Event) bool { return s.fate(w) != fate })
}

var namedNumber = regexp.MustCompile(`\b[A-Za-z][\w.-]*=(\d{2,})\b`)

// sharedNumber searches the writes for a "name=number" pair whose number also occurs in the records, but not in the
// request itself. Such a number is often the position of the request in a log.
func sharedNumber(writes, records []*trace.Event, op *operation) (setting, number string) {
	for _, w := range writes {
		for _, m := range namedNumber.FindAllStringSubmatch(w.Text, -1) {
			has := func(r *trace.Event) bool { return mentions(r.Text, m[1]) || mentions(r.Body, m[1]) }
			if !mentions(op.invoke.Body, m[1]) && slices.ContainsFunc(records, has) {
				return m[0], m[1]
			}
		}
	}
	return "", ""
}

// fileName returns the last two elements of a path.
func fileName(path string) string {
	parts := strings.Split(strings.TrimPrefix(path, "/"), "/")
	return strings.Join(parts[max(0, len(parts)-2):], "/")
}
