//go:build linux && (amd64 || arm64)

package sockets

import (
	"bytes"
	"net/netip"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

const (
	ethernetMTU = 1500
	ethernetMSS = 1448
	// segmentMax is the maximum payload of one packet, in bytes. Linux sends packets of this size with segmentation
	// offload.
	segmentMax = 45 * ethernetMSS
	// flightMax is the maximum number of unacknowledged segments. Further writes are merged into larger segments.
	flightMax = 256
	// With probability 1/splitOneIn, a segment is split at an Ethernet frame boundary. A read may then return only the
	// first part.
	splitOneIn = 4

	// The sizes of the send buffer after the handshake, and the limit of its growth (net.ipv4.tcp_wmem).
	ethernetSendBuffer, loopbackSendBuffer, sendBufferMax = 87040, 2626560, 4 << 20
)

type tcpFlags uint8

const (
	syn tcpFlags = 1 << iota
	ack
	fin
	rst
	probe // a keep-alive or zero-window probe, which requests an acknowledgement
)

// A tcpPacket is never changed after it is sent, because it may arrive more than once.
type tcpPacket struct {
	from, to   netip.AddrPort
	flags      tcpFlags
	seq, ack   uint64
	window     int           // the number of bytes after ack that the sender of the packet accepts
	sacks      []uint64      // the sequence numbers of the segments that arrived out of order, ascending
	sent, echo time.Duration // timestamps as in RFC 7323
	newest     time.Duration // the latest timestamp that has arrived; it tells which transmission of a segment did
	data       []byte
	traced     *tracing.End // in a first SYN, the end that accepts the connection
}

// length returns the number of sequence numbers that a segment takes.
func length(flags tcpFlags, data []byte) uint64 {
	return uint64(len(data) + oneIf(flags&(syn|fin) != 0))
}

func (p *tcpPacket) end() uint64 { return p.seq + length(p.flags, p.data) }

// A segment records a TCP segment that has been sent but not yet acknowledged. Retransmissions keep its boundaries, so
// segments never overlap.
type segment struct {
	seq    uint64
	flags  tcpFlags
	data   []byte
	sentAt time.Duration // of the last transmission
	order  int           // the number of that transmission in the connection
	sacked bool
}

// sender is the state of the outgoing stream.
type sender struct {
	unsent      byteQueue
	flight      []segment
	flightBytes int
	sendNext    uint64
	sendLimit   uint64 // the end of the peer's window
	finSent     bool

	transmissions, retransmissions int
	deliveredOrder                 int           // the highest order of a segment that is known to have arrived
	deliveredRTT                   time.Duration // of that segment

	rtt, rttDeviation, rto time.Duration
	timeouts               int           // retransmission timeouts or zero-window probes since the last progress
	stalledAt              time.Duration // the time of the first of them

	// Deadlines; 0 means none.
	retryAt time.Duration // the retransmission timeout, or the next zero-window probe if no segment is in flight
	tailAt  time.Duration // the tail loss probe
	lossAt  time.Duration // when an overtaken segment counts as lost
}

func (s *sender) finAcknowledged() bool { return s.finSent && len(s.flight) == 0 }

// room returns the free space in the send buffer.
func (s *tcpSocket) room() int {
	size := s.options.sendBuffer
	if s.host.lowOnMemory() {
		size = sendBufferMin
	}
	return max(size-s.unsent.len()-s.flightBytes, 0)
}

// writable reports whether a third of the send buffer is free, which is when Linux wakes a writer.
func (s *tcpSocket) writable() bool { return s.room() > (s.unsent.len()+s.flightBytes)/2 }

// push sends as much new data as the peer's window allows, and then the FIN if it is due.
func (s *tcpSocket) push() {
	// After a retransmission timeout, the congestion window of Linux allows no new segment.
	for len(s.flight) < flightMax && (s.timeouts == 0 || len(s.flight) == 0) {
		n := min(s.unsent.len(), segmentMax, int(s.sendLimit-min(s.sendNext, s.sendLimit)))
		if n > ethernetMSS && s.peer != s.host && s.host.rand.IntN(splitOneIn) == 0 {
			n = ethernetMSS * (1 + s.host.rand.IntN((n-1)/ethernetMSS))
		}
		var flags tcpFlags
		if s.writeShut && !s.finSent && n == s.unsent.len() && !s.withholdsFIN() {
			flags, s.finSent = fin, true
		} else if n == 0 {
			break
		}
		s.sendSegment(flags, bytes.Clone(s.unsent.pop(s.host, n)))
	}
	if s.unsent.len() > 0 && s.retryAt == 0 {
		s.retryAt = s.host.now() + s.rto
	}
}

// sendSegment sends a new segment.
func (s *tcpSocket) sendSegment(flags tcpFlags, data []byte) {
	if len(s.flight) == 0 {
		s.timeouts, s.retryAt = 0, s.host.now()+s.rto
	}
	s.flight = append(s.flight, segment{seq: s.sendNext, flags: flags, data: data})
	s.sendNext += length(flags, data)
	s.flightBytes += len(data)
	s.host.charge(len(data))
	s.transmit(&s.flight[len(s.flight)-1])
	s.planTailProbe()
}

func (s *tcpSocket) transmit(g *segment) {
	if s.traced != nil && g.order != 0 && len(g.data) > 0 {
		s.traced.Resent(s.unsent.len() + int(s.sendNext-g.seq) - len(g.data))
	}
	s.retransmissions += oneIf(g.order != 0)
	s.transmissions++
	g.sentAt, g.order = s.host.now(), s.transmissions
	s.sendPacket(g.flags, g.seq, g.data)
}

func (s *tcpSocket) sendAck() { s.sendPacket(0, s.sendNext, nil) }

// sendPacket sends a packet, which also acknowledges the incoming stream.
func (s *tcpSocket) sendPacket(flags tcpFlags, seq uint64, data []byte) {
	p := &tcpPacket{from: s.local, to: s.remote, flags: flags, seq: seq, data: data, sent: s.host.now()}
	if s.state != synSent {
		s.receiveLimit = s.windowEnd()
		s.acknowledged, s.ackAt = s.receiveNext, 0
		p.flags, p.ack, p.echo, p.newest = flags|ack, s.receiveNext, s.echo, s.newest
		p.window = int(s.receiveLimit - s.receiveNext)
		for _, early := range s.early {
			p.sacks = append(p.sacks, early.seq)
		}
	} else if s.traced != nil {
		p.traced = s.traced.Peer
	}
	s.host.sendTCP(s.peer, p)
}

func (h *Host) sendTCP(to *Host, p *tcpPacket) {
	summary := nodes.Packet{FromPort: p.from.Port(), ToPort: p.to.Port(), HasData: len(p.data) > 0}
	h.transmit(to, summary, nil, func() { to.receiveTCP(p) })
}

// acknowledge handles the acknowledgement and the window of a valid packet.
func (s *tcpSocket) acknowledge(p *tcpPacket) {
	now := s.host.now()
	s.sendLimit = max(s.sendLimit, p.ack+uint64(p.window))
	done, sacks := 0, p.sacks
	for i := range s.flight {
		g := &s.flight[i]
		for len(sacks) > 0 && sacks[0] < g.seq {
			sacks = sacks[1:]
		}
		if g.seq < p.ack {
			done++
			s.flightBytes -= len(g.data)
			s.host.memory -= len(g.data)
		} else if len(sacks) == 0 {
			break
		} else if sacks[0] != g.seq {
			continue
		}
		if !g.sacked && g.order > s.deliveredOrder && g.sentAt <= p.newest {
			s.deliveredOrder, s.deliveredRTT = g.order, now-g.sentAt
		}
		g.sacked = true
	}
	if done > 0 {
		s.flight = slices.Delete(s.flight, 0, done)
		s.measure(now - p.echo)
		if s.timeouts, s.retryAt = 0, 0; len(s.flight) > 0 {
			s.retryAt = now + s.rto
		}
		s.planTailProbe()
	}
	s.repair()
	s.push()
	if done > 0 && s.wantsRoom && !s.options.sendBufferSet && s.unsent.len() == 0 { // the buffer limits the throughput
		s.options.sendBuffer = min(2*s.options.sendBuffer, sendBufferMax)
	}
	if s.writable() {
		s.offerRoom()
	}
}

// repair retransmits the segments that later ones have overtaken by more than a quarter of the round trip (RFC 8985).
func (s *tcpSocket) repair() {
	s.lossAt = 0
	for i := range s.flight {
		g := &s.flight[i]
		if g.sacked || g.order > s.deliveredOrder {
			continue
		}
		if due := g.sentAt + s.deliveredRTT + min(s.rtt, s.deliveredRTT)/4; due > s.host.now() {
			s.lossAt = earliest(s.lossAt, due)
		} else {
			s.transmit(g)
		}
	}
}

// discardUnsent empties the send buffer.
func (s *tcpSocket) discardUnsent() {
	s.unsent.clear(s.host)
	s.host.memory -= s.flightBytes
	s.flight, s.flightBytes = nil, 0
}
