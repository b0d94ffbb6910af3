package explain

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/trace"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A Story describes in words the causal slice of a violation: the trace events that led to it.
type Story struct {
	// Findings are notable facts about the events, such as a reply that was sent before its write was synced. The most
	// relevant finding comes first.
	Findings []Finding
	Steps    []Step     // in the order of time
	Slice    []trace.ID // all events of the slice, in order; a step may stand for several
	Lanes    []string   // the lanes that the slice touches, in the order for a picture

	// Key and Node are the key or other name that the violation is about, and the node whose state was wrong or that
	// crashed. Each is "" if it is not known. Forwarder is the node that only passed the result of Node on, or "".
	Key, Node, Forwarder string
}

// A Finding is one notable fact about the events that led to a violation.
type Finding struct {
	Text  string // a few sentences
	Steps []int  // the steps that show it, as indexes in Story.Steps
	// Circumstance means that correct systems have such facts too, as with a change of leader, a retry or a torn write
	// from which the node recovered. These findings come last.
	Circumstance bool
}

// A Step is one line of a story.
type Step struct {
	At     time.Duration
	Kind   StepKind
	Lanes  []string   // where it happens; for a message, the sender
	Label  string     // for a picture, at most 48 characters: "MsgApp entry 57"
	Text   string     // a full statement: "a2 sends MsgApp to a1 and a3: entry 57, append 5202"
	Events []trace.ID // what it stands for; a fault may have none. A message has its sends, receives and drops.
	Site   []trace.Frame
	// Changes has the handler of a design's node, and what the step changed in that node's state.
	Changes []string
	// Key marks the few steps that tell the story by themselves. The terminal shows only these by default.
	Key bool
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

// tell returns the story of a violation, or of a node's crash if the violation has no id. passing may be nil.
func tell(run *labs.Run, t *trace.Trace, violation labs.Judged, passing *passingLogs) Story {
	in := incident{keys: violation.Keys, times: violation.Times, cited: violation.Ops, passing: passing}
	in.run, in.crashes = run, unexcused(run.Broken)
	in.progress = violation.Recovery || violation.Liveness || violation.Timed
	in.evidence = run.Evidence(violation.Result)
	if violation.ID == "" {
		in.broken = run.FirstCrash()
	}
	return tellIncident(t, in)
}

func tellIncident(t *trace.Trace, in incident) Story {
	if t == nil || len(t.Events) == 0 {
		return Story{}
	}
	s := newSlice(t, in)
	s.addContext()
	s.addRestarts(in)
	observations := s.observations()
	recovery, place := s.recovery(in)
	if len(observations) == 0 && place != leading && s.horizon > 0 { // the requests alone do not show what went wrong
		if len(s.ops) > 0 && len(s.events) < maxWithOrigins {
			s.addStateOrigins()
			s.addContext()
		}
		if in.passing.count() == 0 {
			s.addRareLogLines()
		}
	}
	observations = s.withCircumstances(s.withRecovery(observations, recovery, place), in, len(observations))
	story := s.story(append(observations, s.uniqueLogLines(in.passing, in.run)...))
	story.Key, story.Node, story.Forwarder = s.suspect(in)
	return story
}

// story returns the causal slice in words, with the observations as its findings.
func (s *slice) story(observations []observation) Story {
	for _, o := range observations {
		s.add(o.events...)
	}
	s.shorten(observations)
	story := Story{Steps: s.steps()}
	for _, circumstance := range []bool{false, true} {
		for _, o := range observations {
			if s.circumstantial[o.text] == circumstance {
				story.addFinding(o, circumstance)
			}
		}
	}
	events := s.sorted()
	for _, e := range events {
		story.Slice = append(story.Slice, e.ID)
	}
	story.Lanes = s.lanes(events)
	return story
}

// maxWithOrigins is a limit on the number of events in a causal slice. A larger slice is not extended with the events
// that explain a node's state.
const maxWithOrigins = 150

// steps returns the events and faults of the slice in words.
func (s *slice) steps() (steps []Step) {
	for _, d := range s.drafts() {
		step := s.step(d)
		step.Key = s.isKey(d)
		steps = append(steps, step)
	}
	for _, w := range s.faults {
		for _, step := range s.faultSteps(w) {
			steps = withFaultStep(steps, w, step)
		}
	}
	return steps
}

// withFaultStep adds the start or the end of a fault to the steps. If a step shows the fault's crash, pause or clock
// jump, that step names the fault instead.
func withFaultStep(steps []Step, w history.Window, step Step) []Step {
	hitsNodes := len(w.Down) > 0 || w.Kind == "clock" || w.Kind == nemesis.Custom
	targeted := func(lane string) bool { return hitsNodes && slices.Contains(w.Nodes, lane) }
	for i, st := range steps {
		if st.Kind == FaultStep && st.At == step.At && len(st.Events) > 0 && slices.ContainsFunc(st.Lanes, targeted) {
			steps[i].Text += ", by the fault " + trace.FaultName(w)
			steps[i].Key = true
			return steps
		}
	}
	if i := slices.IndexFunc(steps, func(st Step) bool { return st.At >= step.At }); i >= 0 {
		return slices.Insert(steps, i, step)
	}
	return append(steps, step)
}

// addFinding adds an observation to the story's findings, and sets Step.Key on the steps that show it.
func (story *Story) addFinding(o observation, circumstance bool) {
	f := Finding{Text: sentence(o.text), Circumstance: circumstance}
	for i := range story.Steps {
		step := &story.Steps[i]
		if slices.ContainsFunc(o.events, func(e *trace.Event) bool { return slices.Contains(step.Events, e.ID) }) {
			step.Key, f.Steps = true, append(f.Steps, i)
		}
	}
	story.Findings = append(story.Findings, f)
}

// isKey reports whether a step belongs in the shortest form of the story, whatever the findings are.
func (s *slice) isKey(d *draft) bool {
	if slices.ContainsFunc(d.heads, func(e *trace.Event) bool { return s.introduces[e.ID] }) {
		return true
	}
	switch h := d.head(); h.Kind {
	case trace.Invoke, trace.Return, nodes.ActionLost:
		return true
	case nodes.ActionSend:
		return h.Op != trace.NoOp
	case nodes.ActionWrite: // the first write of each request
		return slices.ContainsFunc(s.ops, func(op *operation) bool {
			return slices.Contains(d.heads, op.firstWrite())
		})
	}
	return len(s.ops) == 0
}

// lanes returns the names of the participants in the events: first the clients, and then the nodes.
func (s *slice) lanes(events []*trace.Event) (lanes []string) {
	used := slices.Concat(lanesOf(events, nodeOf), lanesOf(events, peerOf))
	for _, client := range s.Clients {
		lanes = append(lanes, trace.Lane(client))
	}
	return slices.DeleteFunc(append(lanes, s.Nodes...), func(lane string) bool { return !slices.Contains(used, lane) })
}
