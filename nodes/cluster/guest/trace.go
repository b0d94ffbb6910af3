package guest

import (
	"time"

	"faultlab/nodes"
)

// A tracer filters the simulator's actions before they reach Spec.Tracer. A program's file system is stored in a log,
// and the tracer shows the file operations instead of that log's records. It omits timers and clock reads unless output
// follows them, because a language runtime wakes up and reads the clock far more often than the program acts.
type tracer struct {
	nodes.Tracer
	files    map[nodes.ID]*fileTrace
	withheld []nodes.Action // of the current call of a node: its timer and its first clock read
	internal bool           // the file system, not the program, is calling the simulator
	now      time.Duration  // of the last action
}

func newTracer(t nodes.Tracer) *tracer {
	return &tracer{Tracer: t, files: map[nodes.ID]*fileTrace{}}
}

// Record implements [nodes.Tracer].
func (t *tracer) Record(a nodes.Action) nodes.ActionID {
	t.now = a.At
	switch a.Kind {
	case nodes.ActionTimer:
		t.withheld = append(t.withheld[:0], a)
		return 0
	case nodes.ActionClock:
		if n := len(t.withheld); !t.internal && (n == 0 || t.withheld[n-1].Kind != nodes.ActionClock) {
			t.withheld = append(t.withheld, a)
		}
		return 0
	case nodes.ActionWrite:
		return t.files[a.Node].record()
	case nodes.ActionSync:
		return t.files[a.Node].recordSync(a)
	case nodes.ActionSynced:
		return t.files[a.Node].recordSynced(a)
	case nodes.ActionLost:
		return 0 // the next boot finds out which changes the files have lost
	case nodes.ActionSend:
		t.output(a.Node)
	default:
		t.withheld = t.withheld[:0]
	}
	return t.Tracer.Record(a)
}

// output records the timers and clock reads that were held back. It is called before a node sends a message, changes a
// file or logs a line. t may be nil.
func (t *tracer) output(node nodes.ID) {
	if t == nil {
		return
	}
	for _, a := range t.withheld {
		if a.Node == node {
			t.Tracer.Record(a)
		}
	}
	t.withheld = t.withheld[:0]
}
