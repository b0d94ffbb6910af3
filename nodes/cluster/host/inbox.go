package host

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// inbox passes incoming messages to the event loop. It decodes bodies in the goroutine that read them, to keep that
// work out of the loop.
type inbox struct{ h *Host }

func (in inbox) put(a arrival) {
	select {
	case in.h.in <- a:
	case <-in.h.quit:
	}
}

// Message implements Inbox.
func (in inbox) Message(m wire.Message, back Line, trusted bool) {
	a := arrival{from: m.From(), m: m, back: back}
	if m.Src != Lab {
		a.body, a.err = in.decode(m.Body, trusted)
		if m.Type != "init" {
			a.m.Body = nil
		}
	}
	in.put(a)
}

// largeBody is the size from which bodies of clients are decoded one at a time. A decoded body can be 100 times as large.
const largeBody = 16 << 10

func (in inbox) decode(body []byte, trusted bool) (any, error) {
	if trusted || in.h.http == nil {
		return in.h.codec.Decode(body)
	}
	if len(body) > largeBody {
		in.h.decoding.Lock()
		defer in.h.decoding.Unlock()
	}
	return in.h.http.requests.Decode(body)
}

// Body implements Inbox.
func (in inbox) Body(from nodes.ID, body []byte) {
	a := arrival{from: from}
	a.body, a.err = in.h.codec.Decode(body)
	in.put(a)
}

// Member implements Inbox.
func (in inbox) Member(id nodes.ID, state nodes.MemberState) {
	in.put(arrival{member: id, state: state})
}

// Logf implements Inbox.
func (in inbox) Logf(format string, args ...any) { in.put(arrival{line: fmt.Sprintf(format, args...)}) }
