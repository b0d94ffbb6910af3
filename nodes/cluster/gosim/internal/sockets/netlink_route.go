//go:build linux && (amd64 || arm64)

package sockets

import (
	"encoding/binary"
	"net/netip"

	"golang.org/x/sys/unix"
)

// A routeView makes the bodies of the replies of NETLINK_ROUTE.
type routeView struct {
	*Host
	// detailed adds the attributes that tools such as ip print. A program from lab build does not get them, because
	// parsing them would change its schedule, and with that the outcome of its saved seeds.
	detailed bool
}

func attribute(kind uint16, value any) []byte {
	data := pack(value)
	return pack(unix.RtAttr{Len: uint16(unix.SizeofRtAttr + len(data)), Type: kind}, data, make([]byte, -len(data)&3))
}

func textAttribute(kind uint16, text string) []byte { return attribute(kind, []byte(text+"\x00")) }

// findAttribute returns the value of an attribute in a list, or nil.
func findAttribute(list []byte, kind uint16) []byte {
	for len(list) >= unix.SizeofRtAttr {
		length := int(binary.LittleEndian.Uint16(list))
		if length < unix.SizeofRtAttr || length > len(list) {
			break
		}
		if binary.LittleEndian.Uint16(list[2:]) == kind {
			return list[unix.SizeofRtAttr:length]
		}
		list = list[min((length+3)&^3, len(list)):]
	}
	return nil
}

func (v routeView) links() (bodies [][]byte) {
	for _, d := range v.devices() {
		bodies = append(bodies, v.link(d))
	}
	return bodies
}

func (v routeView) link(d device) []byte {
	const stateUnknown, stateUp = 0, 6 // of RFC 2863
	body := pack(unix.IfInfomsg{Type: d.kind, Index: d.index, Flags: d.flags}, textAttribute(unix.IFLA_IFNAME, d.name),
		attribute(unix.IFLA_MTU, d.mtu), attribute(unix.IFLA_ADDRESS, d.hardware))
	if !v.detailed {
		return body
	}
	state, broadcast := uint8(stateUp), []byte{255, 255, 255, 255, 255, 255}
	if d.index == loopbackIndex {
		state, broadcast = stateUnknown, d.hardware
	}
	return pack(body, attribute(unix.IFLA_BROADCAST, broadcast), attribute(unix.IFLA_OPERSTATE, state),
		textAttribute(unix.IFLA_QDISC, "noqueue"), attribute(unix.IFLA_GROUP, uint32(0)),
		attribute(unix.IFLA_TXQLEN, d.property(unix.SIOCGIFTXQLEN)))
}

// findLink returns the interface that a request selects by its index or its name.
func (v routeView) findLink(request []byte) ([]byte, unix.Errno) {
	var info unix.IfInfomsg
	size, err := binary.Decode(request, binary.LittleEndian, &info)
	name := findAttribute(request[size:], unix.IFLA_IFNAME)
	if err != nil || info.Index <= 0 && name == nil {
		return nil, unix.EINVAL
	}
	for _, d := range v.devices() {
		if d.index == info.Index || info.Index <= 0 && d.name == unix.ByteSliceToString(name) {
			return v.link(d), 0
		}
	}
	return nil, unix.ENODEV
}

// addresses returns the addresses of a family, or all of them.
func (v routeView) addresses(family uint8) (bodies [][]byte) {
	describe := func(family uint8, p netip.Prefix, index int32) []byte {
		info := unix.IfAddrmsg{
			Family: family, Prefixlen: uint8(p.Bits()), Flags: unix.IFA_F_PERMANENT, Index: uint32(index),
		}
		if index == loopbackIndex {
			info.Scope = unix.RT_SCOPE_HOST
		}
		return pack(info, attribute(unix.IFA_ADDRESS, p.Addr().AsSlice()))
	}
	for _, d := range v.devices() {
		body := pack(describe(unix.AF_INET, d.address, d.index), attribute(unix.IFA_LOCAL, d.address.Addr().As4()))
		if v.detailed && d.index == ethernetIndex {
			body = pack(body, attribute(unix.IFA_BROADCAST, v.broadcastAddress().As4()))
		}
		if v.detailed {
			body = pack(body, textAttribute(unix.IFA_LABEL, d.name))
		}
		if family != unix.AF_INET6 {
			bodies = append(bodies, body)
		}
	}
	if family != unix.AF_INET {
		bodies = append(bodies, describe(unix.AF_INET6, netip.PrefixFrom(netip.IPv6Loopback(), 128), loopbackIndex))
	}
	return bodies
}

// routes returns the main table: the default route and the route to the subnet. IPv6 has no routes.
func (v routeView) routes(family uint8) [][]byte {
	if family == unix.AF_INET6 {
		return nil
	}
	subnet := v.subnet().Masked()
	toGateway := unix.RtMsg{
		Family: unix.AF_INET, Table: unix.RT_TABLE_MAIN, Protocol: unix.RTPROT_BOOT, Type: unix.RTN_UNICAST,
	}
	toSubnet := toGateway
	toSubnet.Dst_len, toSubnet.Protocol, toSubnet.Scope = uint8(subnet.Bits()), unix.RTPROT_KERNEL, unix.RT_SCOPE_LINK
	table := attribute(unix.RTA_TABLE, uint32(unix.RT_TABLE_MAIN))
	device := attribute(unix.RTA_OIF, uint32(ethernetIndex))
	return [][]byte{
		pack(toGateway, table, attribute(unix.RTA_GATEWAY, v.gateway().As4()), device),
		pack(toSubnet, table, attribute(unix.RTA_DST, subnet.Addr().As4()),
			attribute(unix.RTA_PREFSRC, v.machine.Address.As4()), device),
	}
}

// findRoute returns the route to the destination of a request. Scripts learn their own address with ip route get.
func (v routeView) findRoute(request []byte) ([]byte, unix.Errno) {
	if len(request) < unix.SizeofRtMsg {
		return nil, unix.EINVAL
	}
	if request[0] != unix.AF_INET {
		return nil, unix.ENETUNREACH
	}
	var destination [4]byte
	copy(destination[:], findAttribute(request[unix.SizeofRtMsg:], unix.RTA_DST))
	route := unix.RtMsg{
		Family: unix.AF_INET, Dst_len: 32, Table: unix.RT_TABLE_MAIN, Type: unix.RTN_UNICAST, Flags: unix.RTM_F_CLONED,
	}
	to, source, index := netip.AddrFrom4(destination), v.machine.Address, uint32(ethernetIndex)
	var via []byte
	switch {
	case to.IsLoopback(), to.IsUnspecified():
		route.Type, source, index = unix.RTN_LOCAL, loopback4(), loopbackIndex
	case v.owns(to):
		route.Type, index = unix.RTN_LOCAL, loopbackIndex
	case !v.subnet().Contains(to):
		via = attribute(unix.RTA_GATEWAY, v.gateway().As4())
	}
	return pack(route, attribute(unix.RTA_TABLE, uint32(unix.RT_TABLE_MAIN)), attribute(unix.RTA_DST, destination),
		attribute(unix.RTA_OIF, index), attribute(unix.RTA_PREFSRC, source.As4()), via), 0
}
