//go:build linux && (amd64 || arm64)

package sockets

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"
)

// The default of net.ipv4.ip_local_port_range.
const firstEphemeralPort, lastEphemeralPort = 32768, 60999

// An inetSocket is the part that TCP and UDP sockets have in common. Its addresses are never IPv4-mapped.
type inetSocket struct {
	common
	local, remote netip.AddrPort // remote is the zero value unless the socket is connected
	bound         netip.AddrPort // the argument of bind, to which a disconnected socket returns
	slot          int            // 1 + the index in the port table, or 0 if the socket holds no port
	udp           *udpSocket     // of which this is a part, or nil
	sharesPort    bool           // connect chose the port, and may choose it again for another destination
}

func (h *Host) newInetSocket(family, kind, protocol int) inetSocket {
	wildcard := netip.AddrPortFrom(netip.IPv4Unspecified(), 0)
	if family == unix.AF_INET6 {
		wildcard = netip.AddrPortFrom(netip.IPv6Unspecified(), 0)
	}
	return inetSocket{common: h.newCommon(family, kind, protocol), local: wildcard, bound: wildcard}
}

func loopback4() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// decode parses a struct sockaddr of the socket's family.
func (s *inetSocket) decode(raw []byte) (netip.AddrPort, error) {
	const sizeWithoutScope = 24
	switch {
	case len(raw) < unix.SizeofSockaddrInet4, s.family == unix.AF_INET6 && len(raw) < sizeWithoutScope:
		return netip.AddrPort{}, unix.EINVAL
	case familyOf(raw) != s.family:
		return netip.AddrPort{}, unix.EAFNOSUPPORT
	case s.family == unix.AF_INET:
		return decodeInet4(raw), nil
	}
	return netip.AddrPortFrom(netip.AddrFrom16([16]byte(raw[8:])).Unmap(), binary.BigEndian.Uint16(raw[2:])), nil
}

func decodeInet4(raw []byte) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte(raw[4:])), binary.BigEndian.Uint16(raw[2:]))
}

// encode returns a struct sockaddr of the socket's family.
func (s *inetSocket) encode(a netip.AddrPort) []byte {
	raw := make([]byte, unix.SizeofSockaddrInet6)
	raw[0] = byte(s.family)
	binary.BigEndian.PutUint16(raw[2:], a.Port())
	if s.family == unix.AF_INET {
		*(*[4]byte)(raw[4:]) = a.Addr().As4()
		return raw[:unix.SizeofSockaddrInet4]
	}
	*(*[16]byte)(raw[8:]) = a.Addr().As16()
	return raw
}

func (s *inetSocket) name() []byte { return s.encode(s.local) }

func (s *inetSocket) peerAddress() netip.Addr { return s.remote.Addr() }

// covers reports whether the socket's local address matches a destination.
func (s *inetSocket) covers(a netip.Addr) bool {
	switch own := s.local.Addr(); {
	case s.options.device != "" && !a.IsUnspecified() && a.IsLoopback() != (s.options.device == loopbackName):
		return false
	case !own.IsUnspecified():
		return own == a
	case own.Is4():
		return a.Is4()
	}
	return a.Is6() || !s.options.onlyIPv6
}

// specificity ranks the socket among those whose local address matches a packet's destination. The socket with the
// highest rank receives the packet.
func (s *inetSocket) specificity() (rank int) {
	if s.remote.IsValid() {
		rank += 4
	}
	if !s.local.Addr().IsUnspecified() {
		rank += 2
	}
	if s.family == unix.AF_INET {
		rank++
	}
	return rank
}

// path returns the source address and the actual destination of packets to a destination.
func (s *inetSocket) path(to netip.AddrPort) (netip.Addr, netip.AddrPort, error) {
	from, a := s.local.Addr(), to.Addr()
	unbound := from.IsUnspecified() || s.host.isGroup(from)
	switch {
	case a.IsUnspecified() && !unbound && from.Is4():
		a = from
	case a == netip.IPv4Unspecified():
		a = loopback4()
	case a == netip.IPv6Unspecified():
		a = netip.IPv6Loopback()
	}
	switch {
	case a.Is6() && (!a.IsLoopback() || from.Is4()), a.Is4() && (s.options.onlyIPv6 || !unbound && from.Is6()):
		return from, to, unix.ENETUNREACH
	case from.IsLoopback() && !s.host.owns(a):
		return from, to, unix.EINVAL
	case !unbound:
	case a.Is6():
		from = a
	case a.IsLoopback():
		from = loopback4()
	default:
		from = s.host.machine.Address
	}
	return from, netip.AddrPortFrom(a, to.Port()), nil
}

// subnet returns the network of eth0.
func (h *Host) subnet() netip.Prefix { return netip.PrefixFrom(h.machine.Address, 16) }

// gateway returns the first address of the subnet, which the default route names.
func (h *Host) gateway() netip.Addr { return h.subnet().Masked().Addr().Next() }

// broadcastAddress returns the last address of the subnet.
func (h *Host) broadcastAddress() netip.Addr {
	a := h.machine.Address.As4()
	return netip.AddrFrom4([4]byte{a[0], a[1], 255, 255})
}

func (h *Host) isBroadcast(a netip.Addr) bool {
	return a == h.broadcastAddress() || a == netip.AddrFrom4([4]byte{255, 255, 255, 255})
}

// isGroup reports whether an address stands for several hosts.
func (h *Host) isGroup(a netip.Addr) bool { return a.IsMulticast() || h.isBroadcast(a) }

// A portTable has the sockets of one protocol by their local ports.
type portTable map[uint16][]*inetSocket

// bind implements the system call.
func (t portTable) bind(s *inetSocket, raw []byte) error {
	at, err := s.decode(raw)
	switch a := at.Addr(); {
	case err != nil:
		return err
	case a.Is4() && s.options.onlyIPv6:
		return unix.EINVAL
	case !a.IsUnspecified() && !s.host.owns(a) && !s.host.isGroup(a):
		if free, _ := s.options.hint(option{unix.SOL_IP, unix.IP_FREEBIND}); free != 0 {
			s.host.machine.Unsupported("binding an address of another machine with IP_FREEBIND")
		}
		return unix.EADDRNOTAVAIL
	case s.slot != 0:
		return unix.EINVAL
	}
	if s.local = at; !t.acquire(s) {
		s.local = s.bound
		return unix.EADDRINUSE
	}
	s.bound = at
	return nil
}

// acquire gives a socket the port of its local address, or an unused port if that is 0. It reports whether it could.
func (t portTable) acquire(s *inetSocket) bool {
	port := s.local.Port()
	if port == 0 {
		port = s.host.ephemeralPort(func(port uint16) bool { return len(t[port]) == 0 })
	}
	if port == 0 || t.conflicts(s, port) {
		return false
	}
	s.local = netip.AddrPortFrom(s.local.Addr(), port)
	t.add(s)
	return true
}

// conflicts reports whether another socket prevents s from using a port.
func (t portTable) conflicts(s *inetSocket, port uint16) bool {
	return slices.ContainsFunc(t[port], func(other *inetSocket) bool {
		overlaps := s.covers(other.local.Addr()) || other.covers(s.local.Addr())
		reusesAddress := s.options.reuseAddress && other.options.reuseAddress && !other.listening
		reusesPort := s.options.reusePort && other.options.reusePort
		return other != s && overlaps && !reusesAddress && !reusesPort
	})
}

func (t portTable) add(s *inetSocket) {
	port := s.local.Port()
	t[port] = append(t[port], s)
	s.slot = len(t[port])
}

func (t portTable) remove(s *inetSocket) {
	if s.slot == 0 {
		return
	}
	port := s.local.Port()
	sockets := t[port]
	last := len(sockets) - 1
	sockets[last].slot = s.slot
	sockets[s.slot-1], sockets[last] = sockets[last], nil
	if t[port], s.slot = sockets[:last], 0; last == 0 {
		delete(t, port)
	}
}

// ephemeralPort returns a random usable port, or 0 if there is none.
func (h *Host) ephemeralPort(usable func(port uint16) bool) uint16 {
	const count = lastEphemeralPort - firstEphemeralPort + 1
	start := h.rand.IntN(count)
	for i := range count {
		if port := uint16(firstEphemeralPort + (start+i)%count); usable(port) {
			return port
		}
	}
	return 0
}

// A selection finds the socket that receives a packet, among the sockets that match it.
type selection[S interface{ specificity() int }] struct{ best []S }

func (c *selection[S]) offer(s S) {
	if len(c.best) > 0 && s.specificity() > c.best[0].specificity() {
		c.best = c.best[:0]
	}
	if len(c.best) == 0 || s.specificity() == c.best[0].specificity() {
		c.best = append(c.best, s)
	}
}

// pick returns the socket that receives a packet, or the zero value if no socket matched. If several sockets share a
// port, the sender's port selects one of them.
func (c *selection[S]) pick(from netip.AddrPort) (s S) {
	if len(c.best) == 0 {
		return s
	}
	return c.best[int(from.Port())%len(c.best)]
}
