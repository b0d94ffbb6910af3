//go:build linux && (amd64 || arm64)

package sockets

import (
	"bytes"
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

// The maximum payload of a UDP datagram over IPv4 and IPv6, in bytes.
const datagramMax4, datagramMax6 = 65507, 65527

// The limits of UDP_SEGMENT. On Ethernet, a segment and its headers must fit into one frame.
const segmentsMax, segmentSizeMax = 64, ethernetMTU - 28

type udpSocket struct {
	inetSocket
	received datagramQueue
}

// A udpPacket is never changed after it is sent, because it may arrive more than once.
type udpPacket struct {
	from, to netip.AddrPort
	data     []byte
	traced   *tracing.Message // nil unless it is in a trace
}

func (h *Host) newUDPSocket(family int) *udpSocket {
	s := &udpSocket{inetSocket: h.newInetSocket(family, unix.SOCK_DGRAM, unix.IPPROTO_UDP)}
	s.udp = s
	return s
}

func (s *udpSocket) Close() {
	s.host.udpPorts.remove(&s.inetSocket)
	s.received.clear(s.host)
}

func (s *udpSocket) Ready() kernel.Events {
	if len(s.received.messages) > 0 {
		return s.conditions() | kernel.Out | kernel.In
	}
	return s.conditions() | kernel.Out
}

func (s *udpSocket) bind(_ *kernel.Call, address []byte) error {
	return s.host.udpPorts.bind(&s.inetSocket, address)
}

// destination parses the address argument of connect or sendto, assigns the socket a port, and returns the source and
// destination for its packets. Without an address argument, it returns the addresses of the connected socket.
func (s *udpSocket) destination(address []byte) (from, to netip.AddrPort, err error) {
	switch {
	case s.slot == 0 && !s.host.udpPorts.acquire(&s.inetSocket):
		err = unix.EAGAIN
	case address == nil && !s.remote.IsValid():
		err = unix.EDESTADDRREQ
	case address == nil:
		to = s.remote
	case familyOf(address) == unix.AF_INET && len(address) >= unix.SizeofSockaddrInet4: // also on a socket of IPv6
		to = decodeInet4(address)
	default:
		to, err = s.decode(address)
	}
	if err != nil {
		return from, to, err
	}
	source, to, err := s.path(to)
	if err == nil && s.host.isBroadcast(to.Addr()) && !s.options.broadcast {
		err = unix.EACCES
	}
	return netip.AddrPortFrom(source, s.local.Port()), to, err
}

// connect succeeds for an address outside the network, because programs use that to learn their own address.
func (s *udpSocket) connect(_ *kernel.Call, address []byte) error {
	if familyOf(address) == unix.AF_UNSPEC {
		if s.bound.Port() == 0 {
			s.host.udpPorts.remove(&s.inetSocket)
		}
		s.local, s.remote = s.bound, netip.AddrPort{}
		return nil
	}
	from, to, err := s.destination(address)
	if err == nil {
		s.local, s.remote = from, to
	}
	return err
}

func (s *udpSocket) peerName() ([]byte, error) {
	if s.remote.Port() == 0 {
		return nil, unix.ENOTCONN
	}
	return s.encode(s.remote), nil
}

// shutdown takes effect even if it fails, as on Linux.
func (s *udpSocket) shutdown(read, write bool) error {
	s.readShut, s.writeShut = s.readShut || read, s.writeShut || write
	if s.queue.Notify(s.Ready()); !s.remote.IsValid() {
		return unix.ENOTCONN
	}
	return nil
}

func (s *udpSocket) queued() (in, out int) { return s.received.nextSize(), 0 }

func (s *udpSocket) receive(_ int, peek bool) (message, error) {
	if s.err != 0 {
		return message{}, s.takeError()
	}
	if m, ok := s.received.next(s.host, peek); ok {
		return m, nil
	}
	return message{}, unix.EAGAIN
}

func (s *udpSocket) send(c *kernel.Call, m message) (int, error) {
	from, to, err := s.destination(m.address)
	o := sendOptions{from, s.options.segmentSize}
	if err == nil {
		err = s.applyControl(c, m.control, &o)
	}
	switch {
	case err != nil:
		return 0, err
	case to.Port() == 0 && m.address != nil:
		return 0, unix.EINVAL
	case len(m.data) > datagramMax6, len(m.data) > datagramMax4 && to.Addr().Is4():
		return 0, unix.EMSGSIZE
	case s.err != 0:
		return 0, s.takeError()
	case s.writeShut:
		return 0, unix.EPIPE
	}
	if o.segmentSize == 0 || len(m.data) <= o.segmentSize {
		s.route(&udpPacket{from: o.from, to: to, data: bytes.Clone(m.data)})
		return len(m.data), nil
	}
	if len(m.data) > segmentsMax*o.segmentSize || o.segmentSize > segmentSizeMax && !s.host.owns(to.Addr()) {
		return 0, unix.EINVAL
	}
	for data := range slices.Chunk(m.data, o.segmentSize) {
		s.route(&udpPacket{from: o.from, to: to, data: bytes.Clone(data)})
	}
	return len(m.data), nil
}

// route sends a packet to each host that its address selects.
func (s *udpSocket) route(p *udpPacket) {
	h, to := s.host, p.to
	if !h.isGroup(to.Addr()) {
		h.sendUDP(h.find(to.Addr()), p)
		return
	}
	for _, other := range h.network.hosts {
		switch a := to.Addr(); {
		case a == h.broadcastAddress() && !h.subnet().Contains(other.machine.Address):
		case a.IsMulticast() && other == h && !s.options.multicastOwn:
		default:
			h.sendUDP(other, p)
		}
	}
}

// sendOptions are what the control messages of sendmsg can change.
type sendOptions struct {
	from        netip.AddrPort
	segmentSize int
}

func (s *udpSocket) applyControl(c *kernel.Call, control []byte, o *sendOptions) error {
	messages, err := unix.ParseSocketControlMessage(control)
	for _, m := range messages {
		source := netip.IPv4Unspecified()
		switch which := (option{int(m.Header.Level), int(m.Header.Type)}); {
		case which == option{unix.SOL_IP, unix.IP_PKTINFO} && len(m.Data) == unix.SizeofInet4Pktinfo:
			source = netip.AddrFrom4([4]byte(m.Data[4:]))
		case which == option{unix.SOL_IPV6, unix.IPV6_PKTINFO} && len(m.Data) >= unix.SizeofInet6Pktinfo:
			source = netip.AddrFrom16([16]byte(m.Data)).Unmap()
		case which == option{unix.SOL_IP, unix.IP_TOS}, which == option{unix.SOL_IPV6, unix.IPV6_TCLASS}:
		case which == option{unix.SOL_UDP, unix.UDP_SEGMENT} && len(m.Data) == 2:
			o.segmentSize = int(binary.LittleEndian.Uint16(m.Data))
		default:
			return c.Unsupported(unix.EINVAL, "control message %d of level %d", which.name, which.level)
		}
		switch {
		case source.IsUnspecified():
		case source.Is4() != o.from.Addr().Is4() || !s.host.owns(source):
			return unix.ENETUNREACH
		default:
			o.from = netip.AddrPortFrom(source, o.from.Port())
		}
	}
	return err
}

func (h *Host) sendUDP(to *Host, p *udpPacket) {
	if to == h || !p.from.Addr().IsLoopback() {
		h.reportSent(to)
		if to != nil && !h.isGroup(p.to.Addr()) { // a fault may drop even the first datagram
			to.Gateway.NoteCaller(h.machine.Address)
		}
		p = h.traceDatagram(to, p)
		sent, traced := h.transit.add(p), p.traced
		h.transmit(to, nodes.Packet{FromPort: p.from.Port(), ToPort: p.to.Port(), HasData: true}, traced, func() {
			if h.transit.remove(sent); sent.packet != nil {
				to.receiveUDP(sent.packet, h)
			} else {
				traceDrop(traced, "too many packets were in transit")
			}
		})
	}
}

// receiveUDP handles a packet that has arrived at the host. If no socket matches, it replies with an ICMP error.
func (h *Host) receiveUDP(p *udpPacket, sender *Host) {
	switch {
	case h.off:
		traceDrop(p.traced, "")
	case p.to == resolverAddress():
		if reply := h.answerQuery(p.data, udpReplyMax); reply != nil {
			h.sendUDP(h, &udpPacket{from: p.to, to: p.from, data: reply})
		}
	case h.isGroup(p.to.Addr()):
		sockets := h.udpPorts[p.to.Port()]
		joined := slices.ContainsFunc(sockets, func(s *inetSocket) bool {
			return slices.Contains(s.options.groups, p.to.Addr())
		})
		taken := false
		for _, s := range sockets {
			if s.udp.matches(p.to, p.from) && (joined || !p.to.Addr().IsMulticast()) {
				s.udp.deliver(p)
				h.Gateway.NoteCaller(sender.machine.Address)
				taken = true
			}
		}
		if !taken {
			traceDrop(p.traced, noSocket)
		}
	default:
		if s := h.udpSocketFor(p.to, p.from); s != nil {
			s.deliver(p)
		} else {
			traceDrop(p.traced, noSocket)
			h.transmit(sender, nodes.Packet{}, nil, func() { sender.portUnreachable(p) })
		}
	}
}

// portUnreachable handles the ICMP error for a packet that the host has sent. Only a connected socket learns of it.
func (h *Host) portUnreachable(p *udpPacket) {
	if s := h.udpSocketFor(p.from, p.to); s != nil && s.remote.IsValid() {
		s.err = unix.ECONNREFUSED
		s.queue.Notify(kernel.Error)
	}
}

func (h *Host) udpSocketFor(local, remote netip.AddrPort) *udpSocket {
	var sockets selection[*udpSocket]
	for _, s := range h.udpPorts[local.Port()] {
		if s.udp.matches(local, remote) {
			sockets.offer(s.udp)
		}
	}
	return sockets.pick(remote)
}

func (s *udpSocket) matches(local, remote netip.AddrPort) bool {
	return s.covers(local.Addr()) && (!s.remote.IsValid() || s.remote == remote)
}

// deliver queues a datagram, or drops it if the receive buffer is full.
func (s *udpSocket) deliver(p *udpPacket) {
	if s.received.bytes >= s.options.receiveBuffer || s.host.lowOnMemory() {
		traceDrop(p.traced, "the receive buffer was full")
		return
	}
	s.received.push(s.host, message{
		data: p.data, address: s.encode(p.from), control: s.controlMessages(p.to.Addr()), traced: p.traced,
	})
	s.queue.Notify(kernel.In)
}

// controlMessages returns the control messages for a datagram to an address. The network clears the traffic class.
func (s *udpSocket) controlMessages(to netip.Addr) (control []byte) {
	own, index := s.host.machine.Address, ethernetIndex
	if to.IsLoopback() {
		own, index = to, loopbackIndex
	}
	add := func(level, kind int32, value any) { control = append(control, controlMessage(level, kind, value)...) }
	if clock := s.host.machine.Clock; s.options.timestampNS {
		add(unix.SOL_SOCKET, unix.SCM_TIMESTAMPNS, unix.NsecToTimespec(clock.Wall().UnixNano()))
	} else if s.options.timestamp {
		add(unix.SOL_SOCKET, unix.SCM_TIMESTAMP, unix.NsecToTimeval(clock.Wall().UnixMicro()*1000))
	}
	if s.options.packetInfo6 {
		add(unix.SOL_IPV6, unix.IPV6_PKTINFO, unix.Inet6Pktinfo{Addr: to.As16(), Ifindex: uint32(index)})
	}
	if s.options.hopLimit && to.Is6() {
		add(unix.SOL_IPV6, unix.IPV6_HOPLIMIT, int32(hopsMax))
	}
	if s.options.trafficClass6 && to.Is6() {
		add(unix.SOL_IPV6, unix.IPV6_TCLASS, int32(0))
	}
	if s.options.packetInfo && to.Is4() {
		add(unix.SOL_IP, unix.IP_PKTINFO, unix.Inet4Pktinfo{Ifindex: int32(index), Spec_dst: own.As4(), Addr: to.As4()})
	}
	if s.options.timeToLive && to.Is4() {
		add(unix.SOL_IP, unix.IP_TTL, int32(hopsMax))
	}
	if s.options.trafficClass && to.Is4() {
		add(unix.SOL_IP, unix.IP_TOS, uint8(0))
	}
	return control
}

func controlMessage(level, kind int32, value any) []byte {
	data := pack(value)
	padding := make([]byte, unix.CmsgSpace(len(data))-unix.CmsgLen(len(data)))
	return pack(unix.Cmsghdr{Len: uint64(unix.CmsgLen(len(data))), Level: level, Type: kind}, data, padding)
}
