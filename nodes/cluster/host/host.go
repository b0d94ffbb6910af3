// Package host runs one node of a system in a real process, with the real clock, a disk of files and a transport. One
// goroutine calls the node, and slow work (fsyncs, connections) runs in other goroutines. Like the simulator, it implements
// the contract of package nodes. The lab sends it control messages that inject faults into the node's clock, disk and frames.
// The package chooses no faults itself, and knows nothing about containers.
package host

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
	"faultlab/nodes/internal/limits"
	"faultlab/nodes/wire"
)

// Limits on a node's Env calls and pending events, which equal the simulator's, and limits on the host's buffers.
const (
	actsMax     = 1 << 18 // Env calls during one call of the node
	underWayMax = 1 << 20 // pending messages, timers and events
	untoldMax   = 1 << 16 // lines queued while the lab is not connected; the oldest are dropped
	inboxSize   = 1 << 10
	batchMax    = 64                    // arrivals handled before the disk is written and messages are sent
	batchTime   = 10 * time.Millisecond // a longer batch would delay heartbeats
	closeTime   = time.Second
)

// A Config holds the settings of a [Host].
type Config struct {
	System nodes.System
	Dir    string    // data folder; created if it does not exist
	Out    io.Writer // receives log lines while no lab is connected
	HTTP   *HTTP     // nil if the host serves no HTTP
	Init   *Init     // if not nil, the node starts at once, and its events are dropped until a lab connects

	// Notices, if not nil, turns on the log of routine events, such as elections, and receives its lines. While a lab is
	// connected, both the lab and Notices receive all log lines.
	Notices io.Writer

	// Frugal saves CPU time on a real kernel. The host packs its messages to other nodes, and may use a fast disk without
	// letting other goroutines run. In the simulator, that would only obscure traces and hide interleavings.
	Frugal bool

	// Complete, if not nil, fills in fields of the Init that starts the node. Its error stops the host.
	Complete func(*Init) error
}

// A DiskError is the error of a host that stopped because its disk failed. After a failed fsync the state of the kernel's
// cache is unknown, so a retry could acknowledge data that is lost.
type DiskError struct{ Err error }

func (e *DiskError) Error() string { return e.Err.Error() }
func (e *DiskError) Unwrap() error { return e.Err }

// A Host runs one node in this process.
type Host struct {
	cfg   Config
	codec *wire.Codec
	lock  *os.File
	t     Transport
	http  *httpAdapter // nil without Config.HTTP
	began time.Time    // with a monotonic clock
	in    chan arrival
	ended chan error // of the transport
	quit  chan struct{}

	decoding sync.Mutex // see largeBody

	group    Group
	topology nodes.Topology
	members  map[nodes.ID]bool
	node     nodes.Node // nil before Init
	boot     nodes.Boot
	rand     *rand.Rand
	clock    clock
	timers   timers
	disk     *disk
	faults   DiskFaults
	outbox   []held
	mine     []arrival // the node's messages to itself
	now      time.Time // the time of the current call
	calling  bool
	acts     int
	sent     wire.Sent // messages in this call, counted once half of actsMax is reached
	err      error     // why the host stops

	requests requests
	lab      Line
	untold   [][]byte // lines not yet sent to the lab
}

// An arrival is one input to the host's event loop, such as a message or a change of a member's state.
type arrival struct {
	from   nodes.ID
	body   any          // for the node; nil if it is something else
	m      wire.Message // for the host itself
	err    error        // the body could not be decoded
	back   Line
	member nodes.ID
	state  nodes.MemberState
	line   string

	inspect chan<- Group // receives the host's group; it must have a buffer
}

// A held value is an outgoing message or event that waits for an fsync, or for the node's handler to return.
type held struct {
	fsync uint64
	emit  bool
	to    nodes.ID
	local any // a message to the node itself
	body  []byte

	unencoded merger // replaces body in a message that may be merged
}

// New creates a host and locks its data folder. It returns an error if the folder is not writable or is used by another
// process, or if package wire rejects the system's bodies.
func New(cfg Config) (*Host, error) {
	codec, err := wire.New(append(slices.Clip(cfg.System.Bodies), wire.Error{})...)
	if err != nil {
		return nil, fmt.Errorf("host: system %s: %w", cfg.System.Name, err)
	}
	if err := makeDir(cfg.Dir); err != nil {
		return nil, fmt.Errorf("host: %w", err)
	}
	held, err := lock(cfg.Dir)
	if err != nil {
		return nil, err
	}
	h := &Host{
		cfg: cfg, codec: codec, lock: held, began: time.Now(), in: make(chan arrival, inboxSize), ended: make(chan error, 1), quit: make(chan struct{}),
		timers: newTimers(), requests: newRequests(),
	}
	if cfg.HTTP != nil {
		h.http, err = newHTTPAdapter(h)
		if err != nil {
			held.Close()
			return nil, err
		}
	}
	return h, nil
}

// Run serves until ctx is done. It then syncs the disk and sends the messages that waited for the sync. If it stops earlier,
// it returns the cause: a *Crash, a *DiskError, the node's refusal of its configuration, or the transport's error.
// Call it only once.
func (h *Host) Run(ctx context.Context, t Transport) error {
	h.t = t
	defer h.lock.Close()
	if h.http != nil {
		h.http.open(t)
	}
	t.Open(inbox{h}, func(err error) {
		select {
		case h.ended <- err:
		default:
		}
	})
	if h.cfg.Init != nil {
		h.init(arrival{back: make(replyLine, 1)}, *h.cfg.Init)
		h.settle()
	}
	alarm := time.NewTimer(time.Hour)
	defer alarm.Stop()
	for h.err == nil {
		wait := time.Hour
		if len(h.mine) > 0 {
			wait = 0
		} else if due, ok := h.timers.next(); ok {
			wait = max(due-time.Since(h.began), 0)
		}
		alarm.Reset(wait)
		select {
		case <-ctx.Done():
			h.finish()
			return h.end()
		case err := <-h.ended:
			h.finish()
			if h.err == nil {
				h.err = err
			}
			return h.end()
		case a := <-h.in:
			h.handle(a)
		case err := <-h.synced():
			h.disk.complete(err)
		case <-alarm.C:
		}
		h.batch(batchTime)
		h.wake()
		h.settle()
	}
	return h.end()
}

// synced returns the channel that receives the result of an fsync, or nil if there is no disk yet.
func (h *Host) synced() <-chan error {
	if h.disk == nil {
		return nil
	}
	return h.disk.results
}

// batch handles further queued inputs, so that they share one disk write and perhaps one fsync. It takes no
// further input after the given time.
func (h *Host) batch(most time.Duration) {
	began := time.Now()
	mine := h.mine
	h.mine = nil
	for _, a := range mine {
		h.handle(a)
	}
	for i := 0; i < batchMax && time.Since(began) < most; i++ {
		select {
		case a := <-h.in:
			h.handle(a)
		default:
			return
		}
	}
}

// wake fires the timers that are due. Timers that are set in the meantime wait for the next iteration of the event
// loop.
func (h *Host) wake() {
	now, last := time.Since(h.began), h.timers.seq
	for h.err == nil {
		name, ok := h.timers.fire(now, last)
		if !ok {
			return
		}
		h.call(func() { h.node.Wake(env{h}, name) })
	}
}

// settle ends an iteration of the event loop. It writes the buffered log records, and sends the messages and events
// that no longer wait for an fsync.
func (h *Host) settle() {
	if h.disk == nil {
		return
	}
	h.disk.settle()
	if h.disk.err != nil && h.err == nil {
		h.err = &DiskError{h.disk.err}
	}
	if h.err != nil {
		return // the node died in this turn, or before it
	}
	n := 0
	for n < len(h.outbox) && h.outbox[n].fsync <= h.disk.done {
		n++
	}
	merge(h.outbox[:n])
	for _, x := range h.outbox[:n] {
		h.release(x)
	}
	rest := copy(h.outbox, h.outbox[n:])
	clear(h.outbox[rest:])
	h.outbox = h.outbox[:rest]
}

// release sends one held message or event.
func (h *Host) release(x held) {
	switch _, _, request := x.to.Request(); {
	case x.emit:
		h.tell(Event{unixNow(), x.body})
	case x.local != nil:
		h.mine = append(h.mine, arrival{from: h.group.Self, body: x.local})
	case request:
		if !h.fits(x.to, x.body) {
			x.body, _ = h.codec.Encode(wire.Error{Code: wire.Crash, Text: "the reply is too large to send"})
		}
		if r, waits := h.requests.take(x.to); waits {
			h.write(r.back, wire.Message{Src: h.group.Self, Dest: r.src, InReplyTo: r.id, Body: x.body})
		}
	case x.unencoded != nil:
		body, err := h.encode(x.unencoded)
		if err != nil {
			h.err = &Crash{What: crashtext.Panic + err.Error()} // as if Send had panicked
			return
		}
		h.release(held{to: x.to, body: body})
	case h.members[x.to] && h.fits(x.to, x.body):
		h.t.Send(x.to, x.body)
	}
}

// encode returns the body of a message from the node.
func (h *Host) encode(body any) ([]byte, error) {
	if h.cfg.Frugal {
		return h.codec.AppendPacked(nil, body)
	}
	return h.codec.Encode(body)
}

// fits reports whether a message is small enough to be sent, and logs one that is not.
func (h *Host) fits(to nodes.ID, body []byte) bool {
	err := limits.CheckMessage(to, body)
	if err != nil {
		h.logf("%s", err)
	}
	return err == nil
}

func (h *Host) write(back Line, m wire.Message) bool {
	line, err := m.Append(nil)
	if err != nil {
		panic(err) // our codec made the body
	}
	return back.Write(line)
}

// tell sends a control message to the lab, or queues it until the lab is connected.
func (h *Host) tell(word any) {
	if h.lab == nil && h.cfg.Init != nil {
		return
	}
	body, err := protocol.Encode(word)
	if err != nil {
		panic(err)
	}
	line, err := wire.Message{Src: h.group.Self, Dest: Lab, Body: body}.Append(nil)
	if err != nil {
		panic(err)
	}
	if h.lab != nil && len(h.untold) == 0 && h.lab.Write(line) {
		return
	}
	if len(h.untold) == untoldMax {
		h.untold = h.untold[1:]
	}
	h.untold = append(h.untold, line)
}

// unixNow returns the true time, without skew, in Unix nanoseconds.
func unixNow() int64 { return time.Now().UnixNano() }

// call runs the node's code in f, and records a panic in h.err.
func (h *Host) call(f func()) {
	if h.err != nil {
		return
	}
	h.now, h.calling, h.acts, h.sent = time.Now(), true, 0, nil
	defer func() {
		h.calling = false
		switch what := recover().(type) {
		case nil:
		case crashtext.Refusal:
			h.err = what
		default:
			h.err = crashed(what)
		}
	}()
	f()
}

// finish waits until all writes are durable, and releases the messages that waited for them.
func (h *Host) finish() {
	for range 1 + len(h.in)/batchMax { // the arrivals so far, which may include init
		h.batch(time.Hour)
	}
	if h.disk == nil || h.err != nil {
		return
	}
	h.disk.sync()
	h.settle()
	for h.err == nil && h.disk.running {
		h.disk.complete(<-h.disk.results)
		h.settle()
	}
}

// end closes everything, and returns the reason for stopping.
func (h *Host) end() error {
	if h.err != nil {
		h.tell(Log{unixNow(), h.err.Error()})
	}
	close(h.quit)
	if h.http != nil {
		h.http.close()
	}
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	h.t.Close(ctx)
	if h.disk != nil {
		h.disk.close()
	}
	return h.err
}

// handle processes one input of the event loop.
func (h *Host) handle(a arrival) {
	switch {
	case h.err != nil:
	case a.inspect != nil:
		a.inspect <- h.group
	case a.line != "":
		h.logf("%s", a.line)
	case a.member != "":
		h.watch(a.member, a.state)
	case a.m.Src == Lab && a.back != nil:
		h.handleControl(a)
	case h.node == nil && a.m.Type == "init" && a.back != nil:
		h.beginFor(a)
	case h.node == nil:
		h.refuse(a, wire.Error{Code: wire.Unavailable, Text: "there was no init yet"})
	case a.err != nil:
		code := wire.Malformed
		if errors.Is(a.err, wire.ErrUnknown) {
			code = wire.NotSupported
		}
		h.refuse(a, wire.Error{Code: code, Text: a.err.Error()})
	case a.back != nil && a.m.ID != 0:
		a.from = h.requests.add(request{a.back, a.m.Src, a.m.ID}, a.back == h.lab)
		h.receive(a)
	default:
		h.receive(a)
	}
}

func (h *Host) receive(a arrival) {
	h.call(func() { h.node.Receive(env{h}, nodes.Message{From: a.from, To: h.group.Self, Body: a.body}) })
}

// refuse replies with an error to a request that is not passed to the node.
func (h *Host) refuse(a arrival, why wire.Error) {
	if a.back != nil && a.m.ID != 0 {
		h.answer(a, why)
	} else if h.node != nil {
		h.logf("from %s: %s", a.from, why.Text)
	}
}

// watch notifies the node of a member's state, if the node is a nodes.Watcher.
func (h *Host) watch(id nodes.ID, state nodes.MemberState) {
	if w, ok := h.node.(nodes.Watcher); ok && h.members[id] && id != h.group.Self {
		h.call(func() { w.Member(env{h}, id, state) })
	}
}

func (h *Host) logf(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	if h.lab == nil {
		fmt.Fprintln(h.cfg.Out, line)
		return
	}
	h.notice(line)
}

// notice writes a line to Config.Notices and to the lab, if they exist.
func (h *Host) notice(line string) {
	if h.cfg.Notices != nil {
		fmt.Fprintln(h.cfg.Notices, line)
	}
	if h.lab != nil {
		h.tell(Log{unixNow(), line})
	}
}

// limit panics if the node makes too many Env calls in one handler, or has too many pending events.
func (h *Host) limit() {
	if !h.calling {
		panic(fmt.Sprintf("host: the Env of %s was used outside of the call it was passed to", h.group.Self))
	}
	if h.acts++; h.acts > actsMax {
		panic(crashtext.Flood + strconv.Itoa(actsMax) + " actions in one call" + h.sent.Most(h.codec))
	}
	if len(h.outbox)+len(h.timers.queue)+len(h.mine) > underWayMax {
		panic(crashtext.Flood + strconv.Itoa(underWayMax) + " events are pending")
	}
}
