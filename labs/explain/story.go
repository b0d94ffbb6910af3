package explain

import (
	"time"

	"faultlab/labs"
	"faultlab/labs/trace"
)

// A Story is the causal slice of a violation in words.
type Story struct {
	// Findings are facts in the slice that deserve attention, such as a reply that left before its write was synced. The
	// most telling one comes first.
	Findings []Finding
	Steps    []Step     // in the order of time
	Slice    []trace.ID // all events of the slice, in order; a step may stand for several
	Lanes    []string   // the lanes that the slice touches, in the order for a picture
}

// A Finding is one observation about the slice.
type Finding struct {
	Text  string // one to three sentences
	Steps []int  // the steps that show it, as indexes in Story.Steps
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

// tell returns the story of a violation.
func tell(run *labs.Run, t *trace.Trace, violation labs.Judged) Story {
	return Story{}
}
