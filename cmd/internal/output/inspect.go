package output

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"faultlab/cmd/internal/terminal"
	"faultlab/internal/state"
	"faultlab/labs/inspect"
	"faultlab/labs/tools/explain/page"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// An Inspection prints the answers of lab inspect, as text or as one JSON object. Notes go to standard error.
type Inspection struct {
	out, notes *printer
	stdout     io.Writer
	bar        *terminal.Bar
	json       bool
}

// NewInspection returns a printer of answers. bar may be nil.
func NewInspection(stdout, stderr io.Writer, s terminal.Screen, bar *terminal.Bar, json bool) Inspection {
	answers := s
	if s.Piped { // grep needs each event in one line
		answers.Width = math.MaxInt32
	}
	return Inspection{newPrinter(stdout, answers), newPrinter(stderr, s), stdout, bar, json}
}

// Progress shows how far a replay is.
func (p Inspection) Progress(now time.Duration) {
	p.bar.Show(func() string { return fmt.Sprintf("replaying: %.1f s", now.Seconds()) })
}

// EndProgress removes the line of Progress.
func (p Inspection) EndProgress() { p.bar.Clear() }

// Note prints a remark that is not part of the answer.
func (p Inspection) Note(text string) { p.notes.Text("note: " + text) }

// Err returns the first error of writing an answer.
func (p Inspection) Err() error { return p.out.Err }

// asJSON prints v and returns true, if the format is JSON.
func (p Inspection) asJSON(v any) bool {
	p.bar.Clear()
	if p.json {
		p.out.Err = writeJSON(p.stdout, v)
	}
	return p.json
}

// An EventList is the first events that match a query.
type EventList struct {
	Events []trace.Event  `json:"events"`
	Next   *time.Duration `json:"next_ns,omitempty"` // the time of the first event beyond the limit
	Notes  []string       `json:"notes,omitempty"`
}

// Events prints a list of events.
func (p Inspection) Events(list EventList) {
	list.Events = append([]trace.Event{}, list.Events...)
	if !p.asJSON(list) {
		p.events(list)
	}
}

func (p Inspection) events(list EventList) {
	for _, e := range list.Events {
		p.out.hanging(timePrefix(e.At), inspect.Sentence(e), 0)
	}
	p.listEnd(len(list.Events), "event matches", list.Next)
	for _, note := range list.Notes {
		p.Note(note)
	}
}

// timePrefix returns a time to the microsecond, rounded up, so that a question about the printed time includes the event.
func timePrefix(at time.Duration) string { return fmt.Sprintf("%10s  ", exactTime(at)) }

func exactTime(at time.Duration) string {
	at += time.Microsecond - 1
	return fmt.Sprintf("%d.%06ds", at/time.Second, at%time.Second/time.Microsecond)
}

func (p Inspection) listEnd(items int, none string, next *time.Duration) {
	if items == 0 {
		p.out.Text("No " + none + ".")
	} else if next != nil {
		p.out.Text(fmt.Sprintf("More follow: use --from %s, a narrower question, or --limit.", next.Truncate(time.Microsecond)))
	}
}

// A StepList is the first steps that changed a state.
type StepList struct {
	Steps []inspect.Step `json:"steps"`
	Next  *time.Duration `json:"next_ns,omitempty"` // the time of the first step beyond the limit
}

// Steps prints a list of steps with their changes.
func (p Inspection) Steps(list StepList) {
	list.Steps = append([]inspect.Step{}, list.Steps...)
	if p.asJSON(list) {
		return
	}
	for _, s := range list.Steps {
		p.step(s)
	}
	p.listEnd(len(list.Steps), "step changed that part of the state", list.Next)
}

func (p Inspection) step(s inspect.Step) {
	const indent, most = "    ", 24
	p.out.hanging(timePrefix(s.Cause.At), inspect.Sentence(s.Cause), 2)
	for _, line := range s.Lines(most) {
		p.out.hanging("", indent+line, 0)
	}
}

// A NodeState is the state of one node.
type NodeState struct {
	Node    nodes.ID      `json:"node"`
	Down    bool          `json:"down,omitempty"`
	Entries []state.Entry `json:"entries,omitempty"`
}

// States prints the states of nodes at a moment.
func (p Inspection) States(at time.Duration, all []NodeState) {
	if p.asJSON(map[string]any{"at_ns": at, "nodes": all}) {
		return
	}
	p.out.Line("at " + exactTime(at))
	var down, empty []string
	for _, s := range all {
		switch {
		case s.Down:
			down = append(down, string(s.Node))
		case len(s.Entries) == 0:
			empty = append(empty, string(s.Node))
		default:
			p.out.Line(string(s.Node))
		}
		for _, e := range s.Entries {
			p.out.hanging("", "  "+e.Path+" = "+state.Shorten(e.Value), 0)
		}
	}
	if down != nil {
		p.out.Text("down: " + strings.Join(down, ", "))
	}
	if empty != nil {
		p.out.Text("nothing matches on: " + strings.Join(empty, ", "))
	}
}

// Command prints the output of a command, and says what had to run for it.
func (p Inspection) Command(at time.Duration, node nodes.ID, r inspect.CommandResult) {
	if p.asJSON(r) {
		return
	}
	_, p.out.Err = io.WriteString(p.stdout, r.Output)
	if r.Output != "" && !strings.HasSuffix(r.Output, "\n") {
		p.notes.Line("") // on standard error, so that standard output stays exactly the command's output
	}
	running := fmt.Sprintf("Only %s ran meanwhile, and messages in flight still reached it.", node)
	if !r.Alone {
		running = "It did not end while the other services were paused, so they ran too."
	}
	p.Note(fmt.Sprintf("The command started at %s and took %s of virtual time. %s", page.Clock(at), r.Took.Round(time.Microsecond).String(), running))
}

// Replies prints the replies of nodes to the request of an operation.
func (p Inspection) Replies(at time.Duration, op int, replies []inspect.Reply) {
	if p.asJSON(map[string]any{"at_ns": at, "op": op, "replies": replies}) {
		return
	}
	p.out.Text(fmt.Sprintf("The request of operation %d, sent at %s. All nodes kept running, without load.", op, page.Clock(at)))
	for _, r := range replies {
		p.out.hanging(fmt.Sprintf("  %s, after %s: ", r.Node, r.Took.Round(time.Microsecond).String()), r.Text, 0)
	}
}

// Folder names the folder that has the files of a moment.
func (p Inspection) Folder(at time.Duration, folder string) {
	if !p.asJSON(map[string]any{"at_ns": at, "folder": folder}) {
		p.out.Line("files at " + page.Clock(at) + ": " + folder)
	}
}

// A Moment is the moment at which an answer changed, with the events there.
type Moment struct {
	Before  inspect.Answer `json:"before"`
	After   inspect.Answer `json:"after"`
	Took    time.Duration  `json:"took_ns,omitempty"` // by the command or the read
	Step    *inspect.Step  `json:"step,omitempty"`    // if the answer is a part of the state
	Skipped bool           `json:"skipped,omitempty"` // the moments that were tried between the two have no answer
	EventList
}

// Moment prints the moment at which an answer changed.
func (p Inspection) Moment(m Moment) {
	if p.asJSON(m) {
		return
	}
	if m.Step != nil {
		p.step(*m.Step)
	} else {
		p.answer("At "+exactTime(m.Before.At)+", the answer is still:", m.Before.Text)
		p.answer("At "+exactTime(m.After.At)+", it is:", m.After.Text)
		if m.Skipped {
			p.out.Text("The moments that were tried between these two have no answer.")
		}
		p.out.Text("The question itself takes " + m.Took.Round(time.Microsecond).String() + " of virtual time.")
	}
	p.out.Line("")
	p.out.Line("Events there:")
	p.events(m.EventList)
}

func (p Inspection) answer(title, text string) {
	const stepLines = 4
	p.out.Text(title)
	p.out.hanging("  ", cmp.Or(strings.TrimSpace(text), "(no output)"), stepLines)
}

// NoChange says that an answer is the same at both ends of a period. text is the answer, if it has a text.
func (p Inspection) NoChange(from, to time.Duration, text string) {
	if p.asJSON(map[string]any{"unchanged": true, "text": text}) {
		return
	}
	p.out.Text(fmt.Sprintf("The answer is the same at %s and at %s.", page.Clock(from), page.Clock(to)))
	if text != "" {
		p.answer("It is:", text)
	}
}
