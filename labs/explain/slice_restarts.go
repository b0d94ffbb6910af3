package explain

import (
	"path"
	"slices"
	"strings"

	"faultlab/internal/tracetext"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file adds the state that a restarted node had before its crash, and the state with which it came back.

// maxRestored is the number of files that a story shows for one restart.
const maxRestored = 2

// addRestarts handles the last restart of each node that the incident names, and of the first node that broke. If that
// restart is in the causal slice, it adds the node's reports on both sides of it, and the files that the node opened.
func (s *slice) addRestarts(in incident) {
	if s.horizon == 0 {
		return
	}
	first := in.broken
	if len(in.crashes) > 0 {
		first = in.crashes[0]
	}
	for _, node := range s.Nodes {
		broke := first != nil && string(first.Node) == node && first.At <= s.Event(s.horizon).At
		if !broke && !slices.Contains(in.keys, node) {
			continue
		}
		at := s.Event(s.horizon).At
		if broke {
			at = first.At
		}
		l := lifeAt(s.lives(node, in.crashes), at)
		if l == nil || l.previous == nil || l.previous.end == nil || !s.events[l.start.ID] {
			continue
		}
		crash := l.previous.end
		s.addKey(crash)
		s.addKey(l.start)
		report := func(e *trace.Event) bool { return e.Node == node && s.isReport(e) }
		if after := s.following(l.start.ID, report); after != nil && after.ID <= s.horizon {
			s.addKey(after)
			s.addKey(s.previous(crash.ID, func(e *trace.Event) bool { return report(e) && e.Type == after.Type }))
		}
		if s.addRestored(l); broke && l.end != nil && s.exactCauses() {
			s.addLastPromise(l)
		}
	}
}

// addLastPromise handles a process that broke on a message soon after its restart. It adds that message, and the node's last
// write in the same group before the restart, with the messages that the node sent together with that write.
func (s *slice) addLastPromise(l *life) {
	input := s.previous(l.end.ID, func(e *trace.Event) bool { return e.Node == l.node && inputRank(e) == 1 })
	if input == nil || input.Kind != nodes.ActionReceive || input.ID < l.start.ID || l.length(s.End) > aftermath {
		return
	}
	s.addKey(input)
	for _, e := range slices.Backward(l.previous.files) {
		if e.Kind != nodes.ActionWrite || e.Routine || e.Group != s.Content(input).Group || s.syncState(e) != synced {
			continue
		}
		if s.addKey(e); e.Cause != 0 {
			for _, acknowledgement := range s.effects(s.Event(e.Cause), nodes.ActionSend) {
				s.addKey(acknowledgement)
			}
		}
		return
	}
}

// addRestored adds the last files that a process opened at its start, each with its last write and the last log line about
// it. It skips a file whose last write has no readable content.
func (s *slice) addRestored(l *life) {
	added := 0
	for _, open := range slices.Backward(l.opened) {
		if added == maxRestored || open.ID > s.horizon || open.At-l.start.At > aftermath {
			continue
		}
		write := lastWrite(l.previous, open.Name)
		if write == nil || !strings.Contains(write.Text, `"`) || s.hasGap(write.At, open.At) {
			continue
		}
		added++
		s.addKey(write)
		s.add(open)
		directory := path.Base(path.Dir(open.Name)) // with a number, it may be the id of a snapshot
		for _, e := range slices.Backward(l.output) {
			named := mentions(e.Text, path.Base(open.Name)) || strings.ContainsAny(directory, digits) && mentions(e.Text, directory)
			if named && e.ID <= s.horizon && (e.At-open.At).Abs() < foldWithin {
				s.addKey(e)
				break
			}
		}
	}
}

// lastWrite returns the last write to a file up to the end of a life, or nil. It follows renames of the file and of its
// directories.
func lastWrite(l *life, file string) *trace.Event {
	for ; l != nil; l = l.previous {
		for _, e := range slices.Backward(l.files) {
			if e.Kind == nodes.ActionWrite && e.Name == file {
				return e
			}
			if to, renamed := strings.CutPrefix(e.Detail, tracetext.RenamedTo); renamed && strings.HasPrefix(file+"/", to+"/") {
				file = e.Name + file[len(to):]
			}
		}
	}
	return nil
}
