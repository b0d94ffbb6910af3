package page

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file decides what the sequence diagram of a story shows. picture.go draws it.

// A sequence is the sequence diagram of a story, with a lane for each node or client and a column for each step.
type sequence struct {
	lanes   []string
	columns []column
	bands   []trace.Band
	left    int // the number of steps that have no column
}

// A column is one column of the sequence diagram. It shows a story step, or the caption of a fault that has no step.
type column struct {
	at     time.Duration
	step   int // index in Story.Steps, or caption
	key    bool
	kind   explain.StepKind
	label  string
	title  string
	arrows []arrow
	marks  map[string]mark // by lane
}

const (
	caption    = -1
	briefSteps = 18 // fit on a screen
)

// An arrow stands for the messages of one step from one lane to another.
type arrow struct {
	from, to string
	fate     fate
	took     time.Duration // from the send to the receive
}

// A fate is the delivery outcome of a message. If one arrow stands for several messages, the fate with the highest
// value is shown.
type fate int

const (
	sent fate = iota // the step does not say more
	lost
	delayed
	delivered
)

// A mark is a symbol on a lane of the sequence diagram. If a step has several marks for one lane, the mark with the
// highest value is shown.
type mark int

const (
	noMark mark = iota
	eventMark
	writeMark
	syncMark
	faultMark
	lossMark
)

var (
	eventMarks = map[trace.Kind]mark{
		nodes.ActionWrite: writeMark, nodes.ActionFile: writeMark, nodes.ActionSynced: syncMark, nodes.ActionLost: lossMark,
		nodes.ActionCrash: faultMark,
	}
	stepMarks = map[explain.StepKind]mark{explain.LossStep: lossMark, explain.FaultStep: faultMark}
)

// newSequence returns the sequence of a story that has steps. t may be nil. If brief is set, a story of more than
// briefSteps steps is reduced to its key steps and the steps that its findings cite.
func newSequence(story explain.Story, t *trace.Trace, brief bool) *sequence {
	if t == nil {
		t = &trace.Trace{}
	}
	s, key := &sequence{lanes: slices.Clone(story.Lanes)}, KeySteps(story.Steps)
	for i, step := range story.Steps {
		c := column{at: step.At, step: i, kind: step.Kind, label: cmp.Or(step.Label, step.Text), title: step.Text}
		c.key, c.marks = slices.Contains(key, i), map[string]mark{}
		s.fill(&c, step, t)
		s.columns = append(s.columns, c)
	}
	if brief && len(s.columns) > briefSteps {
		s.reduce(story.Findings)
	}
	s.addBands(t, mainGroup(story, t))
	return s
}

// reduce drops the steps that are neither key steps nor cited by a finding, and the lanes that the remaining steps do
// not need. A step that affects many nodes alike, such as a power loss, keeps its lanes only if none of them would
// otherwise be shown.
func (s *sequence) reduce(findings []explain.Finding) {
	all := len(s.columns)
	s.columns = slices.DeleteFunc(s.columns, func(c column) bool {
		return !c.key && !slices.ContainsFunc(findings, func(f explain.Finding) bool { return slices.Contains(f.Steps, c.step) })
	})
	s.left = all - len(s.columns)
	needed := map[string]bool{}
	for _, c := range s.columns {
		for _, a := range c.arrows {
			needed[a.from], needed[a.to] = true, true
		}
	}
	for _, c := range s.columns {
		lanes := slices.Collect(maps.Keys(c.marks))
		if c.kind == explain.DiskStep || !slices.ContainsFunc(lanes, func(lane string) bool { return needed[lane] }) {
			for _, lane := range lanes {
				needed[lane] = true
			}
		}
	}
	s.lanes = slices.DeleteFunc(s.lanes, func(lane string) bool { return !needed[lane] })
}

// fill adds the arrows and marks of a step to its column.
func (s *sequence) fill(c *column, step explain.Step, t *trace.Trace) {
	for _, id := range step.Events {
		e := t.Event(id)
		if e == nil {
			continue
		}
		if a, ok := arrowOf(e, t); ok && s.admit(a.from, step) && s.admit(a.to, step) {
			c.addArrow(a)
		} else if m := eventMarks[e.Kind]; m != noMark && s.admit(e.Node, step) {
			c.marks[e.Node] = max(c.marks[e.Node], m)
		}
	}
	if a, ok := operationArrow(step, t); ok && len(c.arrows) == 0 && s.admit(a.from, step) && s.admit(a.to, step) {
		c.addArrow(a)
	}
	if len(c.arrows) > 0 || len(c.marks) > 0 {
		return
	}
	for _, lane := range step.Lanes {
		if s.admit(lane, step) {
			c.marks[lane] = cmp.Or(stepMarks[step.Kind], eventMark)
		}
	}
}

// admit reports whether the diagram has a lane for a node or client, after adding the lane if it is missing. A fault
// adds no lane, because it may hit many nodes that have no other part in the story.
func (s *sequence) admit(lane string, step explain.Step) bool {
	if slices.Contains(s.lanes, lane) {
		return true
	}
	if lane == "" || step.Kind == explain.FaultStep {
		return false
	}
	s.lanes = append(s.lanes, lane)
	return true
}

// arrowOf returns the arrow of an event, and whether the event is part of a message between two lanes.
func arrowOf(e *trace.Event, t *trace.Trace) (a arrow, ok bool) {
	switch e.Kind {
	case nodes.ActionSend:
		a = arrow{from: e.Node, to: e.Peer}
	case nodes.ActionDrop:
		a = arrow{from: e.Peer, to: e.Node, fate: lost}
	case nodes.ActionReceive:
		a = arrow{from: e.Peer, to: e.Node, fate: delivered, took: e.At - t.Content(e).At}
		if e.Detail != "" {
			a.fate = delayed
		}
	}
	return a, a.from != "" && a.to != "" && a.from != a.to
}

// operationArrow returns the arrow between a client and its node for a step that starts or ends an operation. It stands in for
// the messages that a trace of containers lacks. Only an operation that succeeded is known to have had a reply.
func operationArrow(step explain.Step, t *trace.Trace) (a arrow, ok bool) {
	for _, id := range step.Events {
		switch e := t.Event(id); {
		case e == nil:
		case e.Kind == trace.Invoke:
			if i := slices.IndexFunc(t.Events, func(end trace.Event) bool { return end.Kind == trace.Return && end.Ref == id }); i >= 0 {
				a = arrow{from: e.Node, to: t.Events[i].Peer}
			}
		case e.Kind == trace.Return && e.Detail == string(history.OK):
			a = arrow{from: e.Peer, to: e.Node}
		}
	}
	return a, a.from != "" && a.to != ""
}

func (c *column) addArrow(a arrow) {
	i := slices.IndexFunc(c.arrows, func(b arrow) bool { return a.from == b.from && a.to == b.to })
	if i < 0 {
		c.arrows = append(c.arrows, a)
	} else if a.fate > c.arrows[i].fate {
		c.arrows[i] = a
	}
}

// mainGroup returns the consensus group to which most of the story's events belong. A node may lead many groups, but
// its lane in the diagram can show only one.
func mainGroup(story explain.Story, t *trace.Trace) (main string) {
	counts := map[string]int{}
	for _, step := range story.Steps {
		for _, id := range step.Events {
			if e := t.Event(id); e != nil && e.Group != "" {
				if counts[e.Group]++; counts[e.Group] > counts[main] {
					main = e.Group
				}
			}
		}
	}
	return main
}

// addBands adds the trace's bands (intervals, such as faults) that overlap the story in time and affect its nodes. A
// fault that no step mentions is added, with a caption, only if a step happens during the fault.
func (s *sequence) addBands(t *trace.Trace, group string) {
	steps := slices.Clone(s.columns)
	first, last := steps[0].at, steps[len(steps)-1].at
	shown := func(lane string) bool { return slices.Contains(s.lanes, lane) }
	for _, b := range slices.DeleteFunc(t.Bands(), trace.Band.IsAdmin) {
		if b.To < first || b.From > last || b.Kind == trace.LeaderBand && b.Group != group ||
			len(b.Nodes) > 0 && len(b.Cuts) == 0 && !slices.ContainsFunc(b.Nodes, shown) {
			continue
		}
		during := func(c column) bool { return b.From <= c.at && c.at <= b.To }
		named := func(c column) bool { return c.kind == explain.FaultStep && during(c) }
		if b.Kind == trace.FaultBand && !slices.ContainsFunc(steps, named) {
			if !slices.ContainsFunc(steps, during) {
				continue
			}
			i := slices.IndexFunc(s.columns, func(c column) bool { return c.at >= b.From && c.step != caption || c.at > b.From })
			s.columns = slices.Insert(s.columns, i, column{at: b.From, step: caption, kind: explain.FaultStep, label: b.Label + " starts"})
		}
		s.bands = append(s.bands, b)
	}
}
