//go:build linux && (amd64 || arm64)

package sockets

import (
	"strconv"

	"faultlab/internal/sites"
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
