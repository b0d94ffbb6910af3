package trace

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// Bounds of a Buffer.
const (
	wholeBytes    = 32 << 20 // of the bodies and log lines that are kept up to MaxBody bytes each
	shortBody     = 256      // bytes that are kept of each later one
	maxOperations = 50_000
)

// A Buffer records a run on real time, which cannot be replayed. It is a [nodes.Tracer], and is not safe for concurrent use.
//
// Record only stores an action, in bounded memory. All other work waits for Finish, which a run whose trace nobody reads
// does not call. Actions may arrive out of the order of time.
type Buffer struct {
	// Each class of action has its own quota, so that a flood of heartbeats or log lines does not displace the others.
	peers, clients, logs, events, rare quota

	last      ID
	bytes     int           // of the bodies and lines so far
	shortFrom time.Duration // when wholeBytes was reached
}

// NewBuffer returns an empty buffer.
func NewBuffer() *Buffer {
	return &Buffer{
		peers:   quota{of: "messages between nodes", limit: 100_000},
		clients: quota{of: "messages of clients", limit: 2 * maxOperations},
		logs:    quota{of: "log lines", limit: 40_000},
		events:  quota{of: "probes and events", limit: 40_000},
		rare:    quota{of: "crashes, boots and leader changes", limit: 10_000},
	}
}

func (b *Buffer) quotas() []*quota {
	return []*quota{&b.peers, &b.clients, &b.logs, &b.events, &b.rare}
}

// Record implements [nodes.Tracer].
func (b *Buffer) Record(a nodes.Action) ID {
	if b.last == math.MaxUint32 {
		return 0
	}
	q := &b.rare
	switch a.Kind {
	case nodes.ActionSend, nodes.ActionReceive, nodes.ActionDrop:
		if q = &b.peers; isRequest(a.Node) || isRequest(a.Peer) {
			q = &b.clients
		}
	case Log:
		q = &b.logs
	case Probe, Emit:
		if !namesLeader(a.Body) {
			q = &b.events
		}
	}
	b.shorten(&a)
	b.last++
	q.add(stored{b.last, a})
	return b.last
}

func isRequest(id nodes.ID) bool { return strings.IndexByte(string(id), ':') >= 0 }

// shorten cuts the body of an action to the length that the buffer can afford.
func (b *Buffer) shorten(a *nodes.Action) {
	limit := shortBody
	if b.bytes < wholeBytes {
		limit, b.shortFrom = MaxBody, a.At
	}
	switch body := a.Body.(type) {
	case wire.RawBody:
		if b.bytes += min(len(body), limit); len(body) > limit {
			a.Body = body.Shorten(limit)
		}
	case string:
		if b.bytes += min(len(body), limit); len(body) > limit {
			a.Body = cut(body[:limit+1], limit)
		}
	}
}

// Begin sets the time of all actions recorded so far to 0, because a real-time cluster restarts its clock once its
// nodes are up.
func (b *Buffer) Begin() {
	for _, q := range b.quotas() {
		for i := range min(q.n, q.limit) {
			q.slot(i).At = 0
		}
	}
}

// Finish returns the trace of the run with history h. If the parameter own is true, the nodes are the system's built-in
// nodes, and their messages are described as values of the system's Go types. The buffer must not be used afterwards.
func (b *Buffer) Finish(system nodes.System, own bool, h *history.History) *Trace {
	var notes []string
	if b.bytes >= wholeBytes {
		notes = append(notes, fmt.Sprintf("After %.3f s, bodies and log lines are cut to %d bytes: the first %d MiB were kept.",
			b.shortFrom.Seconds(), shortBody, wholeBytes>>20))
	}
	var all []*stored
	var gaps []Gap
	for _, q := range b.quotas() {
		for i := range min(q.n, q.limit) {
			all = append(all, q.slot(i))
		}
		if q.n > q.limit {
			gap := Gap{q.slot(headOf(q.limit) - 1).At, q.slot(q.n).At}
			notes = append(notes, gapNote(q.of, gap, q.limit, "events"))
			if q == &b.peers || q == &b.clients {
				gaps = append(gaps, gap)
			}
		}
	}
	slices.SortFunc(all, func(a, b *stored) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.id, b.id)) })
	head, tail := h.Ops, []history.Op(nil)
	if len(head) > maxOperations {
		head, tail = h.Ops[:headOf(maxOperations)], h.Ops[len(h.Ops)-maxOperations+headOf(maxOperations):]
		gap := Gap{head[len(head)-1].Call, tail[0].Call}
		notes, gaps = append(notes, gapNote("operations", gap, maxOperations, "operations")), append(gaps, gap)
	}
	l := linker{player: newPlayer(len(all), head, tail), ids: map[ID]ID{}, requests: map[request]ID{}, sent: map[nodes.ID]bool{}}
	if own {
		l.codec = newDescriber(system).codec
	}
	for _, s := range all {
		l.link(s)
	}
	*b = Buffer{}
	t := l.finish(Processes, system, h)
	t.Notes, t.Gaps = append(t.Notes, notes...), append(t.Gaps, gaps...)
	return t
}

func gapNote(of string, gap Gap, limit int, unit string) string {
	return fmt.Sprintf("The trace lacks the %s from %.3f s to %.3f s, because it keeps at most %d such %s.",
		of, gap.From.Seconds(), gap.To.Seconds(), limit, unit)
}

// A stored is an action with its id in a Buffer.
type stored struct {
	id ID
	nodes.Action
}

// A quota stores a bounded number of actions of one class, and keeps the earliest and the latest. The start of a run
// tends to have the first violation, and the end has the final reads or the crash that ended the run.
type quota struct {
	of     string // for a note
	limit  int
	n      int        // actions that were added
	chunks [][]stored // of fixed size, so that growing copies nothing
}

const chunkSize = 512

// headOf returns how much of a quota's limit is reserved for the earliest actions. The rest holds the latest actions.
func headOf(limit int) int { return limit / 4 * 3 }

// slot returns the storage for the i-th action. The slots after those reserved for the earliest actions form a ring
// buffer.
func (q *quota) slot(i int) *stored {
	if head := headOf(q.limit); i >= q.limit {
		i = head + (i-head)%(q.limit-head)
	}
	return &q.chunks[i/chunkSize][i%chunkSize]
}

func (q *quota) add(s stored) {
	if q.n < q.limit && q.n%chunkSize == 0 {
		q.chunks = append(q.chunks, make([]stored, chunkSize))
	}
	*q.slot(q.n) = s
	q.n++
}

// A linker passes the actions of a [Buffer] to a [Recorder], and links each action to its cause.
type linker struct {
	*player
	codec    *wire.Codec       // nil unless bodies are values of the system's types
	ids      map[ID]ID         // of each send, from the buffer's to the trace's
	requests map[request]ID    // the last receive of each request
	sent     map[nodes.ID]bool // the requests of clients
	numbers  []string          // the msg_id of each send, by its id in the trace
}

// A request identifies a message that a reply can name.
type request struct {
	from, to nodes.ID
	number   string // its msg_id; "" for a client's request, whose number is part of from
}

// link adds an action to the trace, unless the action belongs to a message or a request that the buffer did not keep.
func (l *linker) link(s *stored) {
	a := s.Action
	switch a.Kind {
	case nodes.ActionSend:
		l.send(s.id, a)
	case nodes.ActionReceive, nodes.ActionDrop:
		if a.Cause = l.ids[a.Cause]; a.Cause == 0 {
			return
		}
		id := l.play(a)
		if number := l.numbers[a.Cause]; a.Kind == nodes.ActionReceive && (number != "" || isRequest(a.Peer)) {
			l.requests[request{a.Peer, a.Node, number}] = id
		}
	default:
		l.play(a)
	}
}

// send adds the sending of a message to the trace. If the message is a reply, its cause is the receipt of the matching
// request.
func (l *linker) send(id ID, a nodes.Action) {
	var number, answers string
	raw, isRaw := a.Body.(wire.RawBody)
	switch {
	case isRequest(a.Node):
		l.sent[a.Node] = true
	case !isRequest(a.Peer):
		number, answers = raw.IDs()
	case !l.sent[a.Peer]:
		return
	}
	a.Cause = l.requests[request{a.Peer, a.Node, answers}]
	if isRaw && l.codec != nil {
		if body, err := l.codec.Decode(raw); err == nil {
			a.Body = body
		}
	}
	sent := l.play(a)
	l.ids[id] = sent
	l.numbers = append(append(l.numbers, make([]string, int(sent)-len(l.numbers))...), number)
}
