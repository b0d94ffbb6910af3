//go:build linux && (amd64 || arm64)

package sockets

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

// This file reports traffic between hosts to a trace. Traffic within a host, which includes DNS, is left out.

// A tracedRoute is a route that reports lost messages to the trace. The routes of a traced network must implement it.
type tracedRoute interface {
	SendTraced(p nodes.Packet, sent nodes.ActionID, from, to nodes.ID, arrive func())
}

const noSocket = "no socket had that port"

// traces reports whether the traffic to a host is traced.
func (h *Host) traces(to *Host) bool { return h.machine.Traced != nil && to != nil && to != h }

func (s *tcpSocket) traceDial() {
	if s.traced = nil; s.host.traces(s.peer) {
		s.traced = s.host.machine.Traced.Dial(s.peer.machine.Traced, s.local.Port(), s.remote.Port())
	}
}

func (s *tcpSocket) traceEstablished() {
	if s.traced != nil {
		s.traced.Established()
	}
}

// failure returns the word for the error that ends a connection, or "" if there is none.
func failure(err unix.Errno) string {
	switch err {
	case 0:
		return ""
	case unix.ECONNREFUSED:
		return "refused"
	case unix.ETIMEDOUT:
		return "timed out"
	}
	return "reset"
}

// traceDatagram records a UDP packet in the trace, and returns the packet to send in its place. A broadcast is recorded
// as one message per receiving host.
func (h *Host) traceDatagram(to *Host, p *udpPacket) *udpPacket {
	if !h.traces(to) {
		return p
	}
	own := *p
	own.traced = h.machine.Traced.Datagram(to.machine.Traced, p.from.Port(), p.to.Port(), p.data)
	return &own
}

func traceDrop(datagram *tracing.Message, why string) {
	if datagram != nil {
		datagram.Dropped(why)
	}
}
