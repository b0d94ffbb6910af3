package trace

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// MaxEvents is the number of events after which a Recorder keeps only crashes, boots and other rare events.
const MaxEvents = 1 << 20

// maxSpared is the number of log lines and file operations after a crash or a restart that count as rare events. They
// show why a node did not recover.
const maxSpared = 500

// A Recorder builds the trace of one run. It is a [nodes.Tracer], and is not safe for concurrent use.
type Recorder struct {
	// From is the time before which only rare events are kept.
	From time.Duration
	// Limit, if not 0, replaces MaxEvents.
	Limit int
	// Sites makes the recorder note the call stack of each send, write and clock read. It is for nodes that are Go code
	// in this process.
	Sites bool

	events   []Event
	bodies   []any                 // by index in events; they are described at the end, outside the cluster's loop
	handling map[string]ID         // by lane: the last input
	invoked  map[string]ID         // by client lane: the Invoke of the last operation
	requests map[nodes.ID]int      // the operation of each request
	sites    map[callStack][]Frame // by program counters
	entries  map[string]*entry     // by lane: the last log entry
	spared   map[string]int        // by lane: see maxSpared
	fullAt   time.Duration         // when MaxEvents was reached; 0 if it was not
}

// NewRecorder returns an empty recorder.
func NewRecorder() *Recorder {
	return &Recorder{
		handling: map[string]ID{}, invoked: map[string]ID{}, requests: map[nodes.ID]int{}, sites: map[callStack][]Frame{},
		entries: map[string]*entry{}, spared: map[string]int{},
	}
}

// Record implements [nodes.Tracer].
func (r *Recorder) Record(a nodes.Action) ID {
	if a.Kind == nodes.ActionRelease {
		if a.Cause != 0 {
			send := &r.events[a.Cause-1]
			send.Left, send.Ref = a.At, a.Ref
		}
		return 0
	}
	e := Event{At: a.At, Kind: a.Kind, Cause: a.Cause, Ref: a.Ref, Op: NoOp, Name: a.Name, Detail: a.Detail}
	e.Node, e.Peer = r.lane(a.Node, &e), r.lane(a.Peer, &e)
	switch a.Kind {
	case nodes.ActionReceive, nodes.ActionTimer, nodes.ActionBoot:
		id := r.add(e, nil)
		r.handling[e.Node] = id
		return id
	case nodes.ActionSend, nodes.ActionWrite, nodes.ActionSync, nodes.ActionClock, Probe:
		if _, client := Client(e.Node); client && e.Cause == 0 {
			e.Cause = r.invoked[e.Node]
		} else if r.Sites && r.keeps(&e) {
			e.Site = r.site()
		}
		fallthrough
	case nodes.ActionFile, nodes.ActionConn, Log, Emit:
		if e.Cause == 0 {
			e.Cause = r.handling[e.Node]
		}
	}
	if line, ok := a.Body.(string); ok && a.Kind == Log {
		return r.addLine(e, line)
	}
	return r.add(e, a.Body)
}

// addLine adds a log line. If the line continues a traceback, it becomes a part of that traceback's event.
func (r *Recorder) addLine(e Event, line string) ID {
	if last := r.entries[e.Node]; last != nil && last.extend(e.At, line) {
		if len(last.lines) > 1 {
			r.bodies[last.id-1] = last
		}
		return last.id
	}
	id := r.add(e, line)
	if delete(r.entries, e.Node); id != 0 {
		r.entries[e.Node] = newEntry(id, e.At, line)
	}
	return id
}

// lane returns the lane (the timeline of a node or client) for the sender or receiver of an action. If that address
// belongs to a client's request, lane also sets e.Op.
func (r *Recorder) lane(end nodes.ID, e *Event) string {
	client, _, isRequest := end.Request()
	if !isRequest {
		return string(end)
	}
	lane := Lane(string(client))
	op, known := r.requests[end]
	if !known {
		if op = NoOp; r.invoked[lane] != 0 {
			op = r.events[r.invoked[lane]-1].Op
		}
		r.requests[end] = op
	}
	e.Op = op
	return lane
}

// Invoked records the start of an operation. Requests that the client sends from now on belong to it.
func (r *Recorder) Invoked(client string, op *history.Op) {
	r.invoked[Lane(client)] = r.add(Event{At: op.Call, Kind: Invoke, Node: Lane(client), Op: op.Index}, op.In)
}

// Returned records the end of an operation.
func (r *Recorder) Returned(client string, op *history.Op) {
	lane := Lane(client)
	e := Event{At: op.Return, Kind: Return, Node: lane, Peer: op.Node, Op: op.Index, Ref: r.invoked[lane], Detail: string(op.Outcome)}
	if last := r.handling[lane]; last > e.Ref && op.Out != nil {
		e.Cause = last
	}
	r.add(e, op.Out)
}

func (r *Recorder) limit() int { return cmp.Or(r.Limit, MaxEvents) }

// keeps reports whether the event is within the recorder's bounds.
func (r *Recorder) keeps(e *Event) bool {
	if len(r.events) >= r.limit() && r.fullAt == 0 {
		r.fullAt = e.At
	}
	if e.At >= r.From && len(r.events) < r.limit() {
		return true
	}
	switch e.Kind {
	case nodes.ActionBoot, nodes.ActionCrash:
		if e.Detail != nodes.New.String() {
			r.spared[e.Node] = maxSpared
		}
		return true
	case nodes.ActionPause, nodes.ActionResume, nodes.ActionSkew:
		return true
	case Log, nodes.ActionFile:
		r.spared[e.Node]--
		return r.spared[e.Node] >= 0
	}
	return false
}

func (r *Recorder) add(e Event, body any) ID {
	if !r.keeps(&e) && !(e.Kind == Emit && namesLeader(body)) {
		return 0
	}
	e.ID = ID(len(r.events) + 1)
	if n := len(r.events); n == cap(r.events) && n < r.limit() { // append would grow a long slice by only a quarter
		const rareRoom = 1024
		r.events = slices.Grow(r.events, min(n, r.limit()-n)+rareRoom)
	}
	r.events, r.bodies = append(r.events, e), append(r.bodies, body)
	return e.ID
}

func namesLeader(event any) bool {
	d, ok := event.(nodes.Describer)
	return ok && d.Describe().Leader != ""
}

// Finish returns the trace of the run that has this history. The recorder must not be used afterwards.
func (r *Recorder) Finish(source Source, system nodes.System, h *history.History) *Trace {
	t := &Trace{Source: source, End: h.End, Events: r.events}
	d := newDescriber(system)
	for i := range t.Events {
		d.describe(&t.Events[i], r.bodies[i])
	}
	r.bodies = nil
	for _, w := range h.Windows {
		if w.Took {
			t.Faults = append(t.Faults, w)
		}
	}
	t.findLanes(h.Members)
	if r.From > 0 {
		t.Gaps = append(t.Gaps, Gap{0, r.From})
		t.Notes = append(t.Notes, fmt.Sprintf("Before %.3f s the trace has only faults, crashes and leader changes.", r.From.Seconds()))
	}
	if r.fullAt > 0 {
		t.Gaps = append(t.Gaps, Gap{r.fullAt, t.End})
		t.Notes = append(t.Notes, fmt.Sprintf("The trace reached its limit of %d events at %.3f s. "+
			"After that it has only faults, crashes and leader changes.", r.limit(), r.fullAt.Seconds()))
	}
	return t
}

// findLanes lists the lanes (timelines) of the trace: one for each node of the cluster, and one for every other
// participant that has an event.
func (t *Trace) findLanes(members []history.Member) {
	seen := map[string]bool{"": true}
	for _, m := range members {
		seen[m.ID], t.Nodes = true, append(t.Nodes, m.ID)
	}
	for i := range t.Events {
		for _, lane := range [...]string{t.Events[i].Node, t.Events[i].Peer} {
			if seen[lane] {
				continue
			}
			seen[lane] = true
			if name, ok := Client(lane); ok {
				t.Clients = append(t.Clients, name)
			} else {
				t.Nodes = append(t.Nodes, lane)
			}
		}
	}
	slices.SortFunc(t.Clients, compareNames)
}

// compareNames orders c2 before c10.
func compareNames(a, b string) int {
	if len(a) != len(b) {
		return len(a) - len(b)
	}
	return slices.Compare([]byte(a), []byte(b))
}
