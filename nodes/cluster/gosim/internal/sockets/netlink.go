//go:build linux && (amd64 || arm64)

package sockets

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A netlinkSocket lists the interfaces, addresses and routes. They never change, so it has no notifications.
type netlinkSocket struct {
	common
	port, groups uint32
	replies      datagramQueue
}

func (s *netlinkSocket) Close() { s.replies.clear(s.host) }

func (s *netlinkSocket) Ready() kernel.Events {
	if len(s.replies.messages) > 0 {
		return kernel.Out | kernel.In
	}
	return kernel.Out
}

func netlinkAddress(port, groups uint32) []byte {
	return pack(unix.RawSockaddrNetlink{Family: unix.AF_NETLINK, Pid: port, Groups: groups})
}

func (s *netlinkSocket) bind(c *kernel.Call, address []byte) error {
	var a unix.RawSockaddrNetlink
	if _, err := binary.Decode(address, binary.LittleEndian, &a); err != nil || a.Family != unix.AF_NETLINK {
		return unix.EINVAL
	}
	if s.groups = a.Groups; s.port == 0 {
		s.port = a.Pid
	}
	s.autobind(c)
	return nil
}

func (s *netlinkSocket) autobind(c *kernel.Call) {
	if s.port == 0 {
		s.port = uint32(c.Process.PID)
	}
}

func (s *netlinkSocket) connect(c *kernel.Call, _ []byte) error {
	s.autobind(c)
	return nil
}

func (s *netlinkSocket) name() []byte            { return netlinkAddress(s.port, s.groups) }
func (*netlinkSocket) peerName() ([]byte, error) { return netlinkAddress(0, 0), nil }
func (*netlinkSocket) shutdown(_, _ bool) error  { return unix.EOPNOTSUPP }
func (s *netlinkSocket) queued() (in, out int)   { return s.replies.nextSize(), 0 }

func (s *netlinkSocket) receive(_ int, peek bool) (message, error) {
	if m, ok := s.replies.next(s.host, peek); ok {
		return m, nil
	}
	return message{}, unix.EAGAIN
}

func (s *netlinkSocket) send(c *kernel.Call, m message) (int, error) {
	var request unix.NlMsghdr
	_, err := binary.Decode(m.data, binary.LittleEndian, &request)
	if err != nil || len(m.data) == unix.SizeofNlMsghdr {
		return len(m.data), nil // Linux ignores it too
	}
	if s.replies.bytes >= s.options.receiveBuffer || s.host.lowOnMemory() {
		return 0, unix.ENOBUFS
	}
	s.autobind(c)
	var bodies [][]byte
	reply := unix.NlMsghdr{Flags: unix.NLM_F_MULTI, Seq: request.Seq, Pid: s.port}
	switch dump := request.Flags&unix.NLM_F_DUMP != 0; {
	case dump && request.Type == unix.RTM_GETLINK:
		reply.Type, bodies = unix.RTM_NEWLINK, s.host.describeLinks()
	case dump && request.Type == unix.RTM_GETADDR:
		reply.Type, bodies = unix.RTM_NEWADDR, s.host.describeAddresses(m.data[unix.SizeofNlMsghdr])
	case dump && request.Type == unix.RTM_GETROUTE:
		reply.Type, bodies = unix.RTM_NEWROUTE, s.host.describeRoutes(m.data[unix.SizeofNlMsghdr])
	default:
		return 0, c.Unsupported(unix.EOPNOTSUPP, "netlink request %d with flags %#x", request.Type, request.Flags)
	}
	if len(bodies) > 0 {
		s.reply(reply, bodies...)
	}
	reply.Type = unix.NLMSG_DONE
	s.reply(reply, pack(int32(0)))
	return len(m.data), nil
}

// reply queues a datagram with a message for each body.
func (s *netlinkSocket) reply(header unix.NlMsghdr, bodies ...[]byte) {
	m := message{address: netlinkAddress(0, 0)}
	for _, body := range bodies {
		header.Len = uint32(unix.SizeofNlMsghdr + len(body))
		m.data = append(m.data, pack(header, body)...)
	}
	s.replies.push(s.host, m)
	s.queue.Notify(kernel.In)
}

func attribute(kind uint16, value any) []byte {
	data := pack(value)
	return pack(unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(data)), Type: kind}, data, make([]byte, -len(data)&3))
}

func (h *Host) describeLinks() (bodies [][]byte) {
	for _, d := range h.devices() {
		bodies = append(bodies, pack(unix.IfInfomsg{Type: d.kind, Index: d.index, Flags: d.flags},
			attribute(unix.IFLA_IFNAME, []byte(d.name+"\x00")), attribute(unix.IFLA_MTU, d.mtu),
			attribute(unix.IFLA_ADDRESS, d.hardware)))
	}
	return bodies
}

// describeAddresses returns the addresses of a family, or all of them.
func (h *Host) describeAddresses(family uint8) (bodies [][]byte) {
	add := func(family uint8, p netip.Prefix, index uint32, scope uint8) {
		info := unix.IfAddrmsg{
			Family: family, Prefixlen: uint8(p.Bits()), Flags: unix.IFA_F_PERMANENT, Scope: scope, Index: index,
		}
		body := pack(info, attribute(unix.IFA_ADDRESS, p.Addr().AsSlice()))
		if family == unix.AF_INET {
			body = pack(body, attribute(unix.IFA_LOCAL, p.Addr().AsSlice()))
		}
		bodies = append(bodies, body)
	}
	if family != unix.AF_INET6 {
		add(unix.AF_INET, netip.PrefixFrom(loopback4(), 8), loopbackIndex, unix.RT_SCOPE_HOST)
		add(unix.AF_INET, h.subnet(), ethernetIndex, unix.RT_SCOPE_UNIVERSE)
	}
	if family != unix.AF_INET {
		add(unix.AF_INET6, netip.PrefixFrom(netip.IPv6Loopback(), 128), loopbackIndex, unix.RT_SCOPE_HOST)
	}
	return bodies
}

// describeRoutes returns the main table: the default route and the route to the subnet. IPv6 has no routes.
func (h *Host) describeRoutes(family uint8) [][]byte {
	if family == unix.AF_INET6 {
		return nil
	}
	subnet := h.subnet().Masked()
	toGateway := unix.RtMsg{
		Family: unix.AF_INET, Table: unix.RT_TABLE_MAIN, Protocol: unix.RTPROT_BOOT, Type: unix.RTN_UNICAST,
	}
	toSubnet := toGateway
	toSubnet.Dst_len, toSubnet.Protocol, toSubnet.Scope = uint8(subnet.Bits()), unix.RTPROT_KERNEL, unix.RT_SCOPE_LINK
	table := attribute(unix.RTA_TABLE, uint32(unix.RT_TABLE_MAIN))
	device := attribute(unix.RTA_OIF, uint32(ethernetIndex))
	return [][]byte{
		pack(toGateway, table, attribute(unix.RTA_GATEWAY, subnet.Addr().Next().As4()), device),
		pack(toSubnet, table, attribute(unix.RTA_DST, subnet.Addr().As4()),
			attribute(unix.RTA_PREFSRC, h.machine.Address.As4()), device),
	}
}
