package host

import (
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/nodes"
)

// env is the Env of a host's node.
type env struct{ h *Host }

func (e env) ID() nodes.ID             { return e.h.group.Self }
func (e env) Topology() nodes.Topology { return e.h.topology }
func (e env) Rand() *rand.Rand         { return e.h.rand }
func (e env) Boot() nodes.Boot         { return e.h.boot }
func (e env) Disk() nodes.Disk         { return e.h.disk }
func (e env) Now() time.Time           { return e.h.clock.read(e.h.now.UnixNano()) }

// Elapsed returns the time since the host started by the node's clock. It follows the clock's drift, but not its jumps.
func (e env) Elapsed() time.Duration { return e.h.clock.elapsed(time.Since(e.h.began)) }

func (e env) Send(to nodes.ID, body any) {
	h := e.h
	h.limit()
	if h.acts > actsMax/2 {
		h.sent.Add(body)
	}
	if m, ok := body.(merger); ok && h.members[to] && to != h.group.Self {
		h.outbox = append(h.outbox, held{fsync: h.disk.barrier, to: to, unencoded: m})
		return
	}
	text, err := h.encode(body) // even for a message to itself: a node must not share memory with a body
	if err != nil {
		panic(err)
	}
	x := held{fsync: h.disk.barrier, to: to, body: text}
	if to == h.group.Self {
		if x.local, err = h.codec.Decode(text); err != nil {
			panic(err)
		}
	}
	h.outbox = append(h.outbox, x)
}

func (e env) Emit(event any) {
	h := e.h
	h.limit()
	text, err := h.codec.Encode(event)
	if err != nil {
		panic(err)
	}
	h.outbox = append(h.outbox, held{fsync: h.disk.barrier, emit: true, body: text})
}

func (e env) After(d time.Duration, name string) {
	h := e.h
	h.limit()
	if d < 0 {
		h.timers.cancel(name)
		return
	}
	h.timers.set(name, time.Since(h.began)+time.Duration(h.clock.wait(int64(d))))
}

func (e env) Reached(probe string) {
	e.h.limit()
	e.h.tell(Reached{probe})
}

func (e env) Logf(format string, args ...any) {
	e.h.limit()
	e.h.logf(format, args...)
}

// Noticef logs a routine event for the node's operator; see Config.Notices.
func (e env) Noticef(format string, args ...any) {
	if e.h.cfg.Notices != nil {
		e.h.notice(fmt.Sprintf(format, args...))
	}
}
