//go:build linux && (amd64 || arm64)

package sockets

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// receiveBufferMax limits the growth of a receive buffer (net.ipv4.tcp_rmem).
const receiveBufferMax = 6 << 20

// receiver is the state of the incoming stream.
type receiver struct {
	received     byteQueue
	early        []*tcpPacket // segments after a gap, in order
	receiveFirst uint64       // the sequence number of the peer's SYN
	receiveNext  uint64
	receiveLimit uint64 // the end of the advertised window
	finReceived  bool

	acknowledged uint64        // the last acknowledgement that was sent
	ackAt        time.Duration // when a delayed acknowledgement is due, or 0
	echo         time.Duration // the peer's timestamp for the next acknowledgement
	newest       time.Duration // the peer's latest timestamp
	challengeAt  time.Duration // the earliest time for another reply to an invalid packet

	consumed      int // bytes that the program has read since consumedSince
	consumedSince time.Duration
}

// receiveTCP handles a packet that has arrived at the host.
func (h *Host) receiveTCP(p *tcpPacket) {
	if h.off {
		return
	}
	opens := p.flags == syn
	s := h.connections[flow{p.to, p.from}]
	if s != nil && s.state == timeWait && opens && p.sent > s.echo {
		s.end(0)
		s = nil
	}
	if s != nil && h.silences(s, p) {
		return
	}
	if s != nil {
		s.handle(p)
		s.setTimer()
		for _, f := range h.halfOpen {
			if len(f.lost) == 0 && len(p.data) > 0 {
				f.take(s)
			}
		}
	} else if !opens {
		if !h.ignores(flow{p.to, p.from}) {
			h.refuse(p)
		}
	} else if listener := h.listenerFor(p); listener != nil {
		listener.admit(p)
	} else {
		h.refuse(p)
	}
}

func (h *Host) listenerFor(p *tcpPacket) *tcpSocket {
	if p.to == resolverAddress() {
		return h.resolver
	}
	var listeners selection[*tcpSocket]
	for _, s := range h.listeners {
		if s.local.Port() == p.to.Port() && s.covers(p.to.Addr()) {
			listeners.offer(s)
		}
	}
	return listeners.pick(p.from)
}

// refuse answers a packet that belongs to no connection with a reset.
func (h *Host) refuse(p *tcpPacket) {
	reply := &tcpPacket{from: p.to, to: p.from, flags: rst, seq: p.ack}
	if p.flags&ack == 0 {
		reply.flags, reply.ack = rst|ack, p.end()
	}
	if p.flags&rst == 0 {
		h.sendTCP(h.find(p.from.Addr()), reply)
	}
}

// full reports whether a listener's accept queue is full.
func (s *tcpSocket) full() bool { return s.host.acceptQueueFull(len(s.accepted), s.backlog) }

// admit answers a SYN to a listener. If the listener is full, the peer must send the SYN again.
func (s *tcpSocket) admit(p *tcpPacket) {
	if s.full() || s.embryos >= backlogMax {
		return
	}
	child := s.host.newTCPSocket(s.family)
	child.options, child.local, child.remote, child.connected = s.options, p.to, p.from, true
	if s != s.host.resolver {
		s.host.tcpPorts.add(&child.inetSocket)
	}
	child.begin(synReceived)
	child.listener, child.traced = s, p.traced
	if child.peer != s.host {
		child.http = s.host.Gateway.Accept(p.from.Addr().Unmap())
	}
	s.embryos++
	child.synchronize(p)
	child.sendSegment(syn, nil)
	child.setTimer()
}

// synchronize starts the incoming stream at the peer's SYN.
func (s *tcpSocket) synchronize(p *tcpPacket) {
	s.receiveFirst, s.receiveNext, s.echo = p.seq, p.end(), p.sent
	if !s.options.sendBufferSet {
		if s.options.sendBuffer = ethernetSendBuffer; s.peer == s.host {
			s.options.sendBuffer = loopbackSendBuffer
		}
	}
}

// handle handles a packet of the connection.
func (s *tcpSocket) handle(p *tcpPacket) {
	inStream := p.seq > s.receiveFirst && p.seq <= s.receiveLimit+1
	switch {
	case s.state == synSent:
		s.handleSynSent(p)
	case p.flags&rst != 0:
		s.handleReset(p)
	case s.state == synReceived && p.flags == syn && p.seq == s.receiveFirst:
		s.echo = p.sent
		s.transmit(&s.flight[0])
	case s.state == synReceived && p.flags&ack != 0 && p.ack != s.sendNext:
		s.host.refuse(p)
	case p.flags&syn != 0 || !inStream || p.ack > s.sendNext:
		s.challenge()
	case s.state == synReceived && !s.listener.listening:
		s.host.refuse(p)
		s.end(0)
	case s.state == synReceived && s.listener.full(): // the peer's reply to the next SYN-ACK may find room
	case s.state == synReceived:
		listener := s.listener
		s.state, s.listener = established, nil
		s.traceEstablished()
		listener.embryos--
		listener.accepted = append(listener.accepted, s)
		s.host.charge(queuedSocketSize)
		s.handleEstablished(p)
		listener.queue.Notify(kernel.In)
	case s.state == established:
		s.handleEstablished(p)
	case p.end() > p.seq: // in timeWait: the peer has missed the last acknowledgement
		s.sendAck()
	}
}

func (s *tcpSocket) handleSynSent(p *tcpPacket) {
	switch {
	case p.flags&ack == 0: // simultaneous open is left to time out, as behind most firewalls
	case p.ack != s.sendNext:
		s.host.refuse(p)
	case p.flags&rst != 0:
		s.end(unix.ECONNREFUSED)
	case p.flags&syn != 0:
		s.state, s.heardAt = established, s.host.now()
		s.traceEstablished()
		s.synchronize(p)
		s.acknowledge(p)
		s.sendAck()
		s.queue.Notify(kernel.Out)
	}
}

// handleReset follows RFC 5961: only a reset with the exact sequence number ends the connection.
func (s *tcpSocket) handleReset(p *tcpPacket) {
	exact := p.seq == s.receiveNext || s.finReceived && p.seq == s.receiveNext-1
	switch {
	case exact && s.state == timeWait:
		s.end(0)
	case exact && s.finReceived && !s.writeShut:
		s.end(unix.EPIPE)
	case exact:
		s.end(unix.ECONNRESET)
	case p.seq > s.receiveNext && p.seq <= s.receiveLimit+1:
		s.challenge()
	}
}

// challenge answers an invalid packet with an acknowledgement. A peer that has lost the connection replies with a reset.
func (s *tcpSocket) challenge() {
	if now := s.host.now(); now >= s.challengeAt {
		s.challengeAt = now + challengeInterval
		s.sendAck()
	}
}

func (s *tcpSocket) handleEstablished(p *tcpPacket) {
	s.heardAt, s.probes, s.newest = s.host.now(), 0, max(s.newest, p.sent)
	if p.seq <= s.acknowledged {
		s.echo = max(s.echo, p.sent)
	}
	if len(p.data) > 0 && p.seq >= s.receiveNext && s.readShut && s.writeShut {
		s.host.refuse(p)
		s.end(unix.ECONNRESET)
		return
	}
	urgent := p.flags&probe != 0
	if p.end() > p.seq {
		urgent = s.reassemble(p)
	}
	s.acknowledge(p)
	if urgent {
		s.sendAck()
	}
	s.advanceClose()
}

// reassemble adds a segment to the incoming stream. It reports whether the acknowledgement is due at once.
func (s *tcpSocket) reassemble(p *tcpPacket) (urgent bool) {
	switch {
	case p.seq < s.receiveNext:
		return true
	case s.host.lowOnMemory() && (p.seq > s.receiveNext || s.received.len() > 0):
		return false
	case p.seq > s.receiveNext:
		i, found := slices.BinarySearchFunc(s.early, p, func(a, b *tcpPacket) int { return cmp.Compare(a.seq, b.seq) })
		if !found {
			s.early = slices.Insert(s.early, i, p)
			s.host.charge(len(p.data))
		}
		return true
	}
	urgent = len(s.early) > 0 || s.ackAt != 0 || len(p.data) > ethernetMSS || s.peer == s.host
	s.deliver(p)
	for len(s.early) > 0 && s.early[0].seq == s.receiveNext {
		s.host.memory -= len(s.early[0].data)
		s.deliver(s.early[0])
		s.early[0], s.early = nil, s.early[1:]
	}
	s.ackAt = s.host.now() + ackDelay
	s.queue.Notify(kernel.In | s.conditions())
	return urgent || s.finReceived
}

func (s *tcpSocket) deliver(p *tcpPacket) {
	if s.traced != nil {
		s.traced.Arrived(len(p.data))
	}
	s.receiveNext = p.end()
	s.received.push(s.host, s.intercept(p.data))
	if p.flags&fin != 0 {
		s.finReceived, s.readShut = true, true
		s.http.Release()
	}
}

func (s *tcpSocket) discardEarly() {
	for _, p := range s.early {
		s.host.memory -= len(p.data)
	}
	s.early = nil
}

// advanceClose takes the next step of closing, once the peer has acknowledged the FIN.
func (s *tcpSocket) advanceClose() {
	switch {
	case !s.finAcknowledged():
	case s.finReceived && s.closedFirst && len(s.host.connections) <= timeWaitMax:
		s.state, s.endAt = timeWait, s.host.now()+lingerTime
		s.discardUnsent()
	case s.finReceived:
		s.end(0)
	case s.orphan && s.endAt == 0:
		s.endAt = s.host.now() + lingerTime
	}
}

// windowEnd returns the end of the window that the receive buffer allows. A window never shrinks.
func (s *tcpSocket) windowEnd() uint64 {
	return max(s.receiveLimit, s.receiveNext+uint64(max(s.options.receiveBuffer-s.received.len(), 0)))
}

// openWindow is called after the program has read n bytes. It enlarges the buffer of a fast reader, and sends a window
// update if the peer may be waiting for one.
func (s *tcpSocket) openWindow(n int) {
	o := &s.options
	if s.consumed += n; s.consumed >= o.receiveBuffer {
		now := s.host.now()
		if !o.receiveBufferSet && now-s.consumedSince < 4*max(s.rtt, time.Millisecond) {
			o.receiveBuffer = min(2*o.receiveBuffer, receiveBufferMax)
		}
		s.consumed, s.consumedSince = 0, now
	}
	advertised, possible := int(s.receiveLimit-min(s.receiveNext, s.receiveLimit)), int(s.windowEnd()-s.receiveNext)
	if possible >= 2*advertised && possible-advertised >= min(o.receiveBuffer/4, segmentMax) {
		s.sendAck()
	}
}
