package compose

import (
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

const (
	lastLogLines = 20 // of a service's output, for errors and for the event docker.Exited
	// firstLogLines of them are the first lines during start-up, because a long usage text may follow an error.
	firstLogLines = 3
)

// An output is the nodes.Observer of a simulated cluster. It forwards everything to the run's observer. Anything that
// happens during start-up is reported at time zero, as it is with containers. If start-up fails, the log lines keep
// their times, so that the merged log shows their order.
type output struct {
	observer nodes.Observer         // may be nil
	printed  func(nodes.ID, string) // gets the lines of Log; may be nil
	begun    bool
	tails    map[nodes.ID][]string
	held     []heldLine // until start-up ends
}

// maxHeldLines limits the memory of the log lines of start-up. Earlier lines are reported at time zero.
const maxHeldLines = 20_000

// A heldLine is a log line of start-up.
type heldLine struct {
	at   time.Duration
	id   nodes.ID
	text string
}

// begin ends a start-up that has succeeded.
func (o *output) begin() {
	o.release()
	o.begun = true
}

// abort ends a start-up that has failed.
func (o *output) abort() {
	o.begun = true
	o.release()
}

func (o *output) release() {
	for _, l := range o.held {
		o.observer.Log(o.time(l.at), l.id, l.text)
	}
	o.held = nil
}

func (o *output) time(at time.Duration) time.Duration {
	if !o.begun {
		return 0
	}
	return at
}

// Event implements nodes.Observer.
func (o *output) Event(at time.Duration, id nodes.ID, event any) {
	if o.observer != nil {
		o.observer.Event(o.time(at), id, event)
	}
}

// Reached implements nodes.Observer.
func (o *output) Reached(id nodes.ID, probe string) {
	if o.observer != nil {
		o.observer.Reached(id, probe)
	}
}

// Log implements nodes.Observer. It keeps the last lines of each machine.
func (o *output) Log(at time.Duration, id nodes.ID, line string) {
	line = docker.PlainText([]byte(line))
	if o.printed != nil {
		o.printed(id, line)
	}
	switch tail := o.tails[id]; {
	case strings.TrimSpace(line) == "":
	case o.begun || len(tail) < lastLogLines:
		o.tails[id] = append(tail[max(0, len(tail)+1-lastLogLines):], line)
	default:
		o.tails[id] = slices.Concat(tail[:firstLogLines], []string{"..."}, tail[firstLogLines+2:], []string{line})
	}
	o.note(at, id, line)
}

// note adds a line to a machine's log. Unlike [output.Log], it does not keep the line among the machine's last lines.
func (o *output) note(at time.Duration, id nodes.ID, line string) {
	if o.observer == nil {
		return
	}
	if o.begun {
		o.observer.Log(at, id, line)
		return
	}
	if len(o.held) == maxHeldLines {
		o.release()
	}
	o.held = append(o.held, heldLine{at, id, line})
}
