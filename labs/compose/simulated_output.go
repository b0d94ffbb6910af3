package compose

import (
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

const lastLogLines = 20 // of a service's output, for errors and for the event docker.Exited

// An output is the nodes.Observer of a simulated cluster. It forwards everything to the run's observer. Anything that
// happens during start-up is reported at time zero, as it is with containers.
type output struct {
	observer nodes.Observer // may be nil
	begun    bool
	tails    map[nodes.ID][]string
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
	if tail := o.tails[id]; strings.TrimSpace(line) != "" {
		o.tails[id] = append(tail[max(0, len(tail)+1-lastLogLines):], line)
	}
	o.note(at, id, line)
}

// note adds a line to a machine's log. Unlike [output.Log], it does not keep the line among the machine's last lines.
func (o *output) note(at time.Duration, id nodes.ID, line string) {
	if o.observer != nil {
		o.observer.Log(o.time(at), id, line)
	}
}
