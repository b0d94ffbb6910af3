package explain

import (
	"slices"
	"time"

	"faultlab/internal/spelling"
	"faultlab/labs/tools/trace"
)

// A Story has the operations of a violation, the life of their data across the nodes, and the faults of that period.
type Story struct {
	// Findings are facts about the events, such as a write that a power loss undid, or a failed restart. The most
	// relevant finding comes first.
	Findings []Finding
	Steps    []Step     // in the order of time
	Slice    []trace.ID // all events of the slice, in order; a step may stand for several
	Lanes    []string   // the lanes that the slice touches, in the order for a picture

	// Key and Node are the key or other name that the violation is about, and the node that made the wrong reply or
	// crashed, or else the first that the violation names. Each is "" if it is not known. Forwarder is the node that only passed the result of Node on, or "".
	Key, Node, Forwarder string
}

// A Finding is one notable fact about the events that led to a violation.
type Finding struct {
	Text  string // a few sentences
	Steps []int  // the steps that show it, as indexes in Story.Steps
	// Circumstance means that correct systems have such facts too, as with a torn write from which the node
	// recovered. These findings come last.
	Circumstance bool
}

// A Step is one line of a story.
type Step struct {
	At     time.Duration
	Kind   StepKind
	Lanes  []string   // where it happens; for a message, the sender
	Label  string     // for a picture, at most 48 characters: "MsgApp entry 57"
	Text   string     // "a2 -> a1 and a3: MsgApp: entry 57, append 5202"; further lines are indented
	Events []trace.ID // what it stands for; a fault may have none. A message has its sends, receives and drops.
	Site   []trace.Frame
	// Changes has the handler of a design's node, and what the step changed in that node's memory, as Go values.
	Changes []string
	// Key marks the few steps that tell the story by themselves.
	Key bool
	// Rank orders the steps by importance, from 1. The terminal shows as many of the first as fit.
	Rank int
}

// A StepKind says what a step is about.
type StepKind string

const (
	RequestStep StepKind = "request" // a client starts an operation of the violation
	ResultStep  StepKind = "result"  // the operation ends
	MessageStep StepKind = "message"
	DiskStep    StepKind = "disk"
	LossStep    StepKind = "loss" // a write is lost
	FaultStep   StepKind = "fault"
	NodeStep    StepKind = "node" // a boot, a new leader, a timer, a clock read, a probe or a log line
)

// incident returns the violation to explain, or a node's crash if the violation has no id.
func (x *Explanation) incident() incident {
	run, v := x.Run, x.Violation
	in := incident{
		keys: v.Keys, times: v.Times, cited: v.Ops, evidence: run.Evidence(v.Result), run: run, faults: x.Faults,
		own: spelling.IsGenerated(v.ID), reason: v.Reason, crashes: unexcused(run.Broken), progress: v.Recovery || v.Liveness || v.Timed,
	}
	if v.ID == "" {
		in.broken = run.FirstCrash()
	}
	return in
}

func tellIncident(t *trace.Trace, in incident) Story {
	if t == nil || len(t.Events) == 0 {
		return Story{}
	}
	s := newSlice(t, in)
	story := s.story(slices.Concat(s.recovery(in), s.tornTail(in), s.losses(in), s.uniqueLogLines(in.passing, in.run)), in)
	story.Key = s.key
	story.Node, story.Forwarder = s.suspect(in)
	return story
}

// An observation is a finding with the events that show it.
type observation struct {
	text         string
	events       []*trace.Event
	circumstance bool
}

// story returns the slice in words, with the observations as its findings.
func (s *slice) story(observations []observation, in incident) Story {
	for _, o := range observations {
		for _, e := range o.events {
			s.horizon = max(s.horizon, e.ID)
		}
		s.add(marginal, o.events...)
	}
	s.findGroups(in.replicas)
	all := s.candidates(in)
	for i, c := range all {
		all[i].cited = slices.ContainsFunc(observations, func(o observation) bool { return o.cites(c.Step) })
	}
	story := Story{Steps: rank(all, in.described())}
	s.addChanges(story.Steps, in.calls)
	for _, circumstance := range []bool{false, true} {
		for _, o := range observations {
			if o.circumstance == circumstance {
				story.addFinding(o)
			}
		}
	}
	var events []*trace.Event
	for _, step := range story.Steps {
		story.Slice = append(story.Slice, step.Events...)
	}
	story.Slice = slices.Compact(slices.Sorted(slices.Values(story.Slice)))
	for _, id := range story.Slice {
		events = append(events, s.Event(id))
	}
	story.Lanes = s.lanes(events)
	return story
}

func (o observation) cites(step Step) bool {
	return slices.ContainsFunc(o.events, func(e *trace.Event) bool { return slices.Contains(step.Events, e.ID) })
}

func (story *Story) addFinding(o observation) {
	f := Finding{Text: sentence(o.text), Circumstance: o.circumstance}
	for i, step := range story.Steps {
		if o.cites(step) {
			f.Steps = append(f.Steps, i)
		}
	}
	story.Findings = append(story.Findings, f)
}

// lanes returns the names of the participants in the events: first the clients, and then the nodes.
func (s *slice) lanes(events []*trace.Event) (lanes []string) {
	used := slices.Concat(lanesOf(events, nodeOf), lanesOf(events, peerOf))
	for _, client := range s.Clients {
		lanes = append(lanes, trace.Lane(client))
	}
	return slices.DeleteFunc(append(lanes, s.Nodes...), func(lane string) bool { return !slices.Contains(used, lane) })
}
