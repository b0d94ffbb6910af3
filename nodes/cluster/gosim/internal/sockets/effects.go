//go:build linux && (amd64 || arm64)

package sockets

import (
	"slices"
	"strconv"

	"faultlab/internal/sites"
	"faultlab/nodes/internal/words"
)

// This file names the peers of the calls that reach other machines; see kernel.Call.Announce.

// portName names a port, unless Linux may have picked it at random.
func portName(direction string, port uint16) string {
	if port >= firstEphemeralPort {
		return direction + "*"
	}
	return direction + strconv.Itoa(int(port))
}

// Destination implements kernel.Lasting. It names the server's port.
func (f file) Destination() (call, target string) {
	var s *inetSocket
	switch inet := f.socket.(type) {
	case *tcpSocket:
		s = &inet.inetSocket
	case *udpSocket:
		s = &inet.inetSocket
	}
	switch {
	case s == nil, s.remote.IsValid() && s.host.owns(s.remote.Addr()):
		return sites.Send, ""
	case s.local.Port() >= firstEphemeralPort && s.remote.IsValid():
		return sites.Send, portName("to-", s.remote.Port())
	}
	return sites.Send, portName("from-", s.local.Port())
}

// MessageType implements kernel.Messenger. The type of a request is derived from the name of its server and from its first
// words, as in "store.post.set". A reply has the type of the last request on its connection, followed by ".reply". A
// message on a connection with a client of lab has no type.
func (f file) MessageType(start []byte) string {
	s, isTCP := f.socket.(*tcpSocket)
	switch {
	case !isTCP:
		return words.MessageType("udp", start)
	case s.peer == nil || s.peer.service() == "":
		return ""
	case s.local.Port() >= firstEphemeralPort:
		return words.MessageType(s.peer.service(), start)
	}
	caller := s.peer.connections[flow{s.remote, s.local}]
	if caller == nil {
		return ""
	}
	return words.MessageType(s.host.service(), caller.lastSent) + sites.Reply
}

// service returns the name of the host's service, or "" if the host has none.
func (h *Host) service() string {
	i := slices.IndexFunc(h.network.names, func(n Name) bool { return n.Address == h.machine.Address })
	if i < 0 {
		return ""
	}
	return h.network.names[i].Name
}

// announceConnect announces the start of a TCP connection to another machine.
func (c call) announceConnect(address []byte) error {
	s, isTCP := c.socket.(*tcpSocket)
	if !isTCP || s.connecting || s.connected {
		return nil
	}
	to, err := s.decode(address)
	if err != nil || s.host.owns(to.Addr()) {
		return nil
	}
	return c.Announce(sites.Connect, portName("to-", to.Port()))
}
