package explain

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/plural"
	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file describes a node that did not recover: how its process ended, what it logged last, and which damaged files it
// had opened.

// recovery returns the finding about the recovery of a node, or nothing.
func (s *slice) recovery(in incident) []observation {
	lives := make([][]*life, len(s.Nodes))
	for i, node := range s.Nodes {
		lives[i] = s.lives(node, in.crashes)
	}
	if o := s.failedRecovery(in, lives); o != nil {
		return []observation{*o}
	}
	o, stuck := s.damagedRestart(in, lives)
	if o == nil {
		return nil
	}
	o.circumstance = !stuck
	return []observation{*o}
}

// tellExit returns the story of a node that exited and did not recover, in a run that has no violation. The story is empty
// if there is no such node.
func tellExit(t *trace.Trace) Story {
	if t == nil || len(t.Events) == 0 {
		return Story{}
	}
	s := emptySlice(t)
	found := s.recovery(incident{progress: true})
	if found == nil || found[0].circumstance {
		return Story{}
	}
	s.add(major, found[0].events...)
	s.addFaults(s.scope(), s.core(), nil)
	return s.story(found, incident{})
}

// failedRecovery detects that a node's process ended without a fault, and that the node did not run again. If several
// nodes did, it describes the first.
func (s *slice) failedRecovery(in incident, lives [][]*life) *observation {
	if s.horizon == 0 {
		return nil
	}
	var all [][]*life // of each node that failed
	for i, own := range lives {
		failed := failedLives(own, s.Event(s.horizon).At, s.End)
		if len(failed) == 0 && in.progress {
			failed = failedLives(own, s.End, s.End)
		}
		if len(failed) > 0 && (in.broken == nil || string(in.broken.Node) == s.Nodes[i]) {
			all = append(all, failed)
		}
	}
	if len(all) == 0 {
		return nil
	}
	slices.SortStableFunc(all, func(a, b []*life) int { return byID(a[0].end, b[0].end) })
	l, later := all[0][0], all[0][1:]
	// After a long life, only a file that the last lines name can have to do with the exit.
	lines, brief := lastWords(l), l.restart && l.length(s.End) < aftermath
	suspects := s.suspects(l, lines)
	if !brief {
		suspects = slices.DeleteFunc(suspects, func(f suspect) bool { return !f.named })
	}
	if in.broken != nil && !brief && len(suspects) == 0 && len(later) == 0 {
		return nil // the verdict already says all that is known
	}
	o := &observation{events: []*trace.Event{l.end}}
	sent := func(e trace.Event) bool { return e.Kind == nodes.ActionSend && e.Node == l.node }
	switch {
	case brief && slices.ContainsFunc(s.between(l.start.ID, l.end.ID), sent):
		o.text = fmt.Sprintf("%s restarted at %s and sent messages, but %s after the restart it %s.",
			s.name(l.node), moment(l.start.At), span(l.length(s.End)), l.exit)
		o.events = append(o.events, l.start)
	case brief && l.start != l.end: // a container's start is known only from its log lines
		o.text = fmt.Sprintf("%s could not restart. It started at %s, and %s later it %s.",
			s.name(l.node), moment(l.start.At), span(l.length(s.End)), l.exit)
		o.events = append(o.events, l.start)
	case brief:
		o.text = fmt.Sprintf("%s could not restart. At %s it %s.", s.name(l.node), moment(l.end.At), l.exit)
	default:
		o.text = fmt.Sprintf("At %s, %s %s.", moment(l.end.At), s.name(l.node), l.exit)
	}
	if len(later) > 0 {
		o.text += fmt.Sprintf(" %s failed too.", plural.Count(len(later), "later start"))
	}
	o.quote(lines)
	s.describeFiles(o, suspects)
	if len(later) > 0 && !brief { // the exit may have been right, and the failure to restart wrong
		next, again := later[0], lastWords(later[0])
		o.text += fmt.Sprintf("\nAt %s, %s started again, and %s.", moment(next.start.At), s.name(l.node), next.exit)
		o.events = append(o.events, next.start, next.end)
		o.quote(again)
		s.describeFiles(o, s.suspects(next, again))
		later = later[1:]
	}
	var others []string
	for _, failed := range all[1:] {
		others, later = append(others, failed[0].node), append(later, failed[1:]...)
	}
	if len(others) > 0 {
		o.text += fmt.Sprintf("\nThere was also an exit without a recovery on %s.", s.list(others))
	}
	for _, repeated := range later {
		s.forget(repeated)
	}
	return o
}

// forget removes the events of a life from the causal slice, because it only repeats an earlier failure.
func (s *slice) forget(l *life) {
	for _, e := range slices.Concat([]*trace.Event{l.start, l.end}, l.output) {
		if e.Node == l.node {
			delete(s.weights, e.ID)
		}
	}
}

// damagedRestart detects that a node started with damaged files, and used them. stuck is true if the incident is a lack of
// progress, and no operation has succeeded since.
func (s *slice) damagedRestart(in incident, lives [][]*life) (o *observation, stuck bool) {
	sc := s.scope()
	var latest *life
	var suspects []suspect
	for _, l := range slices.Backward(slices.Concat(lives...)) { // backward, so that few lives need a search
		inScope := l.start.ID <= s.horizon && (in.progress || l.start.ID > sc.first && slices.Contains(sc.nodes, l.node))
		if !inScope || len(l.damage) == 0 || latest != nil && latest.start.ID > l.start.ID {
			continue
		}
		used := slices.DeleteFunc(s.suspects(l, lastWords(l)), func(f suspect) bool { return f.rank < usedDamage })
		if len(used) > 0 {
			latest, suspects = l, used
		}
	}
	if latest == nil {
		return nil, false
	}
	o = &observation{fmt.Sprintf("%s restarted at %s with damaged files.", s.name(latest.node), moment(latest.start.At)), []*trace.Event{latest.start}, false}
	succeeded := func(e *trace.Event) bool {
		return e.Kind == trace.Return && s.byIndex[e.Op] != nil && s.byIndex[e.Op].ok()
	}
	if stuck = in.progress && s.following(latest.start.ID, succeeded) == nil && !s.hasGap(latest.start.At, s.End); stuck {
		o.text += " No operation succeeded after that."
		o.quote(lastWords(latest))
	}
	s.describeFiles(o, suspects)
	return o, stuck
}

// quote adds the last log lines of a process to a finding.
func (o *observation) quote(lines []*trace.Event) {
	if len(lines) == 0 {
		o.text += "\nThe trace has no log line of that process."
		return
	}
	o.text += "\nIt logged:"
	for _, e := range lines {
		o.text += quoted(clip(strings.TrimSpace(logMessage(e)), 2*maxContent))
	}
	o.events = append(o.events, lines...)
}

// lastWords returns the log lines that best say why a process ended: its last errors, and its last lines. A server often
// logs the cause first, and then the steps of its shutdown.
func lastWords(l *life) (lines []*trace.Event) {
	const (
		last     = 2
		searched = 200 // lines; a crash report can be this long
	)
	seen, usual := map[uint64]bool{}, map[uint64]bool{}
	if p := l.previous; p != nil && p.exit == "" {
		for _, e := range p.output[:min(len(p.output), searched)] {
			usual[patternOf(e)] = true // such as a warning at every start
		}
	}
	for i, e := range slices.Backward(l.output[max(0, len(l.output)-searched):]) {
		isLast := i >= min(len(l.output), searched)-last
		recent := l.output[len(l.output)-1].At-e.At < aftermath
		isError := (alarming(e.Text) || e.Type == tracetext.Traceback) && !usual[patternOf(e)]
		if len(lines) < maxQuoted && recent && !seen[patternOf(e)] && (isLast || isError) {
			seen[patternOf(e)], lines = true, append(lines, e)
		}
	}
	slices.Reverse(lines)
	return lines
}

// unexcused returns the crashes that are the fault of the nodes.
func unexcused(broken []*nodes.Broken) []*nodes.Broken {
	return slices.DeleteFunc(slices.Clone(broken), (*nodes.Broken).Excused)
}
