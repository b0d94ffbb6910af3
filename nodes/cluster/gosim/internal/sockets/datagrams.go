//go:build linux && (amd64 || arm64)

package sockets

// datagramOverhead is about what Linux charges to a buffer for a datagram beyond its data, in bytes.
const datagramOverhead = 768

// A datagramQueue is a receive buffer that keeps message boundaries. It counts towards the memory of a host.
type datagramQueue struct {
	messages []message
	bytes    int
}

func (q *datagramQueue) push(h *Host, m message) {
	q.messages = append(q.messages, m)
	q.bytes += len(m.data) + datagramOverhead
	h.charge(len(m.data) + datagramOverhead)
}

// next returns the first message, and removes it unless peek is true. ok is false if the queue is empty.
func (q *datagramQueue) next(h *Host, peek bool) (m message, ok bool) {
	if len(q.messages) == 0 {
		return m, false
	}
	if m = q.messages[0]; !peek {
		q.messages[0], q.messages = message{}, q.messages[1:]
		q.bytes -= len(m.data) + datagramOverhead
		h.memory -= len(m.data) + datagramOverhead
		if m.traced != nil {
			m.traced.Received()
		}
	}
	return m, true
}

// nextSize returns the length of the first message, or 0.
func (q *datagramQueue) nextSize() int {
	if len(q.messages) == 0 {
		return 0
	}
	return len(q.messages[0].data)
}

func (q *datagramQueue) clear(h *Host) {
	messages := q.messages
	h.memory -= q.bytes
	*q = datagramQueue{}
	for _, m := range messages {
		traceDrop(m.traced, "the receiver closed its socket")
		m.rights.discard()
	}
}
