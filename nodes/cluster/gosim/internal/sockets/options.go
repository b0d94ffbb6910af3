//go:build linux && (amd64 || arm64)

package sockets

import (
	"cmp"
	"encoding/binary"
	"math"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Sizes of socket buffers, in bytes.
const (
	defaultBuffer    = 212992  // net.core.rmem_default and wmem_default
	requestedMax     = 4 << 20 // net.core.rmem_max and wmem_max
	sendBufferMin    = 4608
	receiveBufferMin = 2304
)

// hopsMax is net.ipv4.ip_default_ttl. The network has no routers, so packets also arrive with this value.
const hopsMax = 64

// options are the values of setsockopt. An accepted socket gets a copy, so the slices are never changed in place.
type options struct {
	reuseAddress, reusePort, broadcast, onlyIPv6 bool
	sendBuffer, receiveBuffer                    int
	sendBufferSet, receiveBufferSet              bool          // TCP does not tune the size
	sendTimeout, receiveTimeout                  time.Duration // 0 means none
	linger                                       unix.Linger

	keepAlive                            bool
	keepIdleSeconds, keepIntervalSeconds int
	keepCount, synRetries, userTimeoutMS int

	packetInfo, packetInfo6, trafficClass, trafficClass6 bool // control messages that recvmsg returns
	timeToLive, hopLimit, timestamp, timestampNS         bool // likewise

	device     string // of SO_BINDTODEVICE; "" means all interfaces
	congestion string // the name of TCP's algorithm, which has no effect

	segmentSize int // UDP splits a longer message into datagrams of this size; 0 means never

	multicastOwn bool         // the host receives its own multicast packets
	groups       []netip.Addr // multicast groups
	hints        []hint
}

// An option is the level and the name of a socket option.
type option struct{ level, name int }

// A hint is the value of an option that has no effect in the simulated network.
type hint struct {
	option
	value int
}

func defaultOptions(protocol int) options {
	o := options{
		sendBuffer: defaultBuffer, receiveBuffer: defaultBuffer, multicastOwn: true, congestion: "cubic",
		keepIdleSeconds: 7200, keepIntervalSeconds: 75, keepCount: 9, synRetries: 6,
	}
	if protocol == unix.IPPROTO_TCP {
		o.sendBuffer, o.receiveBuffer = 16384, 131072
	}
	return o
}

func (o *options) userTimeout() time.Duration {
	return time.Duration(o.userTimeoutMS) * time.Millisecond
}

// flag returns the field of a boolean option, or nil.
func (o *options) flag(which option) *bool {
	switch which {
	case option{unix.SOL_SOCKET, unix.SO_REUSEADDR}:
		return &o.reuseAddress
	case option{unix.SOL_SOCKET, unix.SO_REUSEPORT}:
		return &o.reusePort
	case option{unix.SOL_SOCKET, unix.SO_BROADCAST}:
		return &o.broadcast
	case option{unix.SOL_SOCKET, unix.SO_KEEPALIVE}:
		return &o.keepAlive
	case option{unix.SOL_IP, unix.IP_PKTINFO}:
		return &o.packetInfo
	case option{unix.SOL_IP, unix.IP_RECVTOS}:
		return &o.trafficClass
	case option{unix.SOL_IPV6, unix.IPV6_RECVTCLASS}:
		return &o.trafficClass6
	case option{unix.SOL_IP, unix.IP_RECVTTL}:
		return &o.timeToLive
	case option{unix.SOL_IPV6, unix.IPV6_RECVHOPLIMIT}:
		return &o.hopLimit
	case option{unix.SOL_SOCKET, unix.SO_TIMESTAMP}:
		return &o.timestamp
	case option{unix.SOL_SOCKET, unix.SO_TIMESTAMPNS}:
		return &o.timestampNS
	case option{unix.SOL_IP, unix.IP_MULTICAST_LOOP}:
		return &o.multicastOwn
	case option{unix.SOL_IPV6, unix.IPV6_RECVPKTINFO}:
		return &o.packetInfo6
	case option{unix.SOL_IPV6, unix.IPV6_V6ONLY}:
		return &o.onlyIPv6
	}
	return nil
}

// number returns the field of a numeric option and its range, or nil.
func (o *options) number(which option) (field *int, least, most int) {
	switch which {
	case option{unix.SOL_TCP, unix.TCP_KEEPIDLE}:
		return &o.keepIdleSeconds, 1, math.MaxInt16
	case option{unix.SOL_TCP, unix.TCP_KEEPINTVL}:
		return &o.keepIntervalSeconds, 1, math.MaxInt16
	case option{unix.SOL_TCP, unix.TCP_KEEPCNT}:
		return &o.keepCount, 1, math.MaxInt8
	case option{unix.SOL_TCP, unix.TCP_SYNCNT}:
		return &o.synRetries, 1, math.MaxInt8
	case option{unix.SOL_TCP, unix.TCP_USER_TIMEOUT}:
		return &o.userTimeoutMS, 0, math.MaxInt32
	case option{unix.SOL_UDP, unix.UDP_SEGMENT}:
		return &o.segmentSize, 0, math.MaxUint16
	}
	return nil, 0, 0
}

// timeout returns the field of an option whose value is a struct timeval, or nil.
func (o *options) timeout(which option) *time.Duration {
	switch which {
	case option{unix.SOL_SOCKET, unix.SO_SNDTIMEO}:
		return &o.sendTimeout
	case option{unix.SOL_SOCKET, unix.SO_RCVTIMEO}:
		return &o.receiveTimeout
	}
	return nil
}

// hint returns the value of an option that only tunes performance or marks packets. ok is false for other options.
func (o *options) hint(which option) (value int, ok bool) {
	if i := slices.IndexFunc(o.hints, func(h hint) bool { return h.option == which }); i >= 0 {
		return o.hints[i].value, true
	}
	switch which.level {
	case unix.SOL_SOCKET:
		switch which.name {
		case unix.SO_PRIORITY, unix.SO_MARK, unix.SO_BUSY_POLL, unix.SO_OOBINLINE, unix.SO_DEBUG, unix.SO_DONTROUTE,
			unix.SO_NO_CHECK, unix.SO_RXQ_OVFL, unix.SO_INCOMING_CPU:
			return 0, true
		case unix.SO_MAX_PACING_RATE:
			return -1, true
		}
	case unix.SOL_TCP:
		switch which.name {
		case unix.TCP_NODELAY, unix.TCP_CORK, unix.TCP_DEFER_ACCEPT, unix.TCP_FASTOPEN, unix.TCP_NOTSENT_LOWAT,
			unix.TCP_WINDOW_CLAMP, unix.TCP_THIN_LINEAR_TIMEOUTS, unix.TCP_THIN_DUPACK, unix.TCP_SAVE_SYN:
			return 0, true
		case unix.TCP_LINGER2:
			return int(lingerTime / time.Second), true
		case unix.TCP_QUICKACK:
			return 1, true
		case unix.TCP_MAXSEG:
			return ethernetMSS, true
		}
	case unix.SOL_UDP:
		return 0, which.name == unix.UDP_GRO // Linux may merge datagrams, but need not
	case unix.SOL_IP:
		switch which.name {
		case unix.IP_TOS, unix.IP_MULTICAST_IF, unix.IP_BIND_ADDRESS_NO_PORT, unix.IP_FREEBIND, unix.IP_MINTTL:
			return 0, true
		case unix.IP_RECVOPTS, unix.IP_RETOPTS: // no packet has IP options
			return 0, true
		case unix.IP_RECVERR: // the resolver of glibc needs it; only a connected socket gets errors, as without it
			return 0, true
		case unix.IP_MULTICAST_TTL, unix.IP_MTU_DISCOVER:
			return 1, true
		case unix.IP_TTL:
			return hopsMax, true
		}
	case unix.SOL_IPV6:
		switch which.name {
		case unix.IPV6_TCLASS, unix.IPV6_MULTICAST_IF, unix.IPV6_DONTFRAG, unix.IPV6_RECVERR, unix.IPV6_FREEBIND,
			unix.IPV6_MINHOPCOUNT, unix.IPV6_ADDR_PREFERENCES:
			return 0, true
		case unix.IPV6_MULTICAST_HOPS, unix.IPV6_MULTICAST_LOOP, unix.IPV6_MTU_DISCOVER:
			return 1, true
		case unix.IPV6_UNICAST_HOPS:
			return hopsMax, true
		}
	case unix.SOL_NETLINK:
		return 0, slices.Contains([]int{unix.NETLINK_EXT_ACK, unix.NETLINK_CAP_ACK, unix.NETLINK_NO_ENOBUFS}, which.name)
	}
	return 0, false
}

// fixed returns the value of an option that the simulator supports only with its default. ok is false for other
// options.
func fixed(which option) (value int, ok bool) {
	switch which {
	case option{unix.SOL_SOCKET, unix.SO_RCVLOWAT}:
		return 1, true
	case option{unix.SOL_SOCKET, unix.SO_PASSCRED}, option{unix.SOL_SOCKET, unix.SO_PASSSEC},
		option{unix.SOL_SOCKET, unix.SO_TIMESTAMPING}, option{unix.SOL_IP, unix.IP_TRANSPARENT},
		option{unix.SOL_IP, unix.IP_RECVORIGDSTADDR}, option{unix.SOL_IPV6, unix.IPV6_TRANSPARENT},
		option{unix.SOL_UDP, unix.UDP_CORK}:
		return 0, true
	}
	return 0, false
}

func (h *Host) handleOptions() {
	h.handle(unix.SYS_SETSOCKOPT, func(c call) (int64, error) {
		const valueMax = 256
		which := option{c.Int(1), c.Int(2)}
		if c.Int(4) < 0 {
			return 0, unix.EINVAL
		}
		if err := c.socket.base().checkLevel(which.level, unix.ENOPROTOOPT); err != nil {
			return 0, err
		}
		value := make([]byte, min(c.Int(4), valueMax))
		c.CopyIn(c.Args[3], value)
		err := c.setOption(which, value)
		if s, ok := c.socket.(*tcpSocket); ok {
			s.setTimer() // keep-alive may have changed
		}
		return 0, err
	})
	h.handle(unix.SYS_GETSOCKOPT, func(c call) (int64, error) {
		which := option{c.Int(1), c.Int(2)}
		var room int32
		if c.Load(c.Args[4], &room); room < 0 {
			return 0, unix.EINVAL
		}
		if err := c.socket.base().checkLevel(which.level, unix.EOPNOTSUPP); err != nil {
			return 0, err
		}
		value := c.option(which)
		if which == (option{unix.SOL_IP, unix.IP_MTU}) || which == (option{unix.SOL_IPV6, unix.IPV6_MTU}) {
			if value = pathMTU(c.socket); value == nil {
				return 0, unix.ENOTCONN
			}
		}
		if value == nil {
			return 0, c.unsupportedOption(which)
		}
		if c.CopyOut(c.Args[3], value[:min(len(value), int(room))]); len(value) < int(room) {
			c.Store(c.Args[4], int32(len(value)))
		}
		return 0, nil
	})
}

// checkLevel returns an error if the socket does not support the given setsockopt level. inetError is the error to
// return for an IPv4 socket.
func (s *common) checkLevel(level int, inetError error) error {
	switch {
	case level == unix.SOL_SOCKET, s.family == unix.AF_NETLINK:
		return nil
	case s.family == unix.AF_UNIX:
		return unix.EOPNOTSUPP
	case level == unix.SOL_IP, level == s.protocol, level == unix.SOL_IPV6 && s.family == unix.AF_INET6:
		return nil
	case s.family == unix.AF_INET:
		return inetError
	}
	return unix.ENOPROTOOPT
}

// isOptional reports whether programs probe for an option, and work without it.
func isOptional(which option) bool {
	return slices.Contains([]option{
		{unix.SOL_SOCKET, unix.SO_ZEROCOPY}, {unix.SOL_SOCKET, unix.SO_COOKIE}, {unix.SOL_SOCKET, unix.SO_PEERSEC},
		{unix.SOL_SOCKET, unix.SO_PEERGROUPS}, {unix.SOL_SOCKET, unix.SO_PEERPIDFD},
		{unix.SOL_TCP, unix.TCP_INQ}, {unix.SOL_TCP, unix.TCP_ULP}, {unix.SOL_TCP, unix.TCP_FASTOPEN_CONNECT},
		{unix.SOL_IP, unix.IP_MULTICAST_ALL}, {unix.SOL_IPV6, unix.IPV6_MULTICAST_ALL},
		{unix.SOL_IP, unix.SO_ORIGINAL_DST}, {unix.SOL_IPV6, unix.SO_ORIGINAL_DST}, // only with connection tracking
		{unix.SOL_NETLINK, unix.NETLINK_GET_STRICT_CHK},
	}, which)
}

func (c call) unsupportedOption(which option) error {
	const namesMax = 256 // Linux has no option with a higher number
	if which.name < 0 || which.name >= namesMax || isOptional(which) {
		return unix.ENOPROTOOPT
	}
	return c.Unsupported(unix.ENOPROTOOPT, "socket option %d of level %d", which.name, which.level)
}

func (c call) setOption(which option, value []byte) error {
	s := c.socket.base()
	o := &s.options
	switch which {
	case option{unix.SOL_SOCKET, unix.SO_BINDTODEVICE}:
		return s.bindToDevice(unix.ByteSliceToString(value))
	case option{unix.SOL_TCP, unix.TCP_CONGESTION}:
		return o.setCongestion(unix.ByteSliceToString(value))
	case option{unix.SOL_IP, unix.IP_OPTIONS}:
		if len(value) == 0 { // it removes the options
			return nil
		}
	}
	if which.level == unix.SOL_IP && len(value) > 0 && len(value) < 4 {
		value = []byte{value[0], 0, 0, 0}
	}
	if len(value) < 4 {
		return unix.EINVAL
	}
	n := int(int32(binary.LittleEndian.Uint32(value)))
	if field := o.flag(which); field != nil {
		if field == &o.onlyIPv6 && binary.BigEndian.Uint16(c.socket.name()[2:]) != 0 { // the socket has a port
			return unix.EINVAL
		}
		*field = n != 0
		return nil
	}
	if field, least, most := o.number(which); field != nil {
		if n < least || n > most {
			return unix.EINVAL
		}
		*field = n
		return nil
	}
	if field := o.timeout(which); field != nil {
		return setTimeout(field, value)
	}
	if _, ok := o.hint(which); ok {
		if n != 0 && (which == option{unix.SOL_TCP, unix.TCP_NODELAY} || which == option{unix.SOL_TCP, unix.TCP_CORK}) {
			n = 1
		}
		others := slices.DeleteFunc(slices.Clone(o.hints), func(h hint) bool { return h.option == which })
		o.hints = append(others, hint{which, n})
		return nil
	}
	if only, ok := fixed(which); ok && n == only {
		return nil
	}
	switch size := 2 * int(min(uint32(n), requestedMax)); which {
	case option{unix.SOL_SOCKET, unix.SO_SNDBUF}, option{unix.SOL_SOCKET, unix.SO_SNDBUFFORCE}:
		o.sendBuffer, o.sendBufferSet = max(size, sendBufferMin), true
		s.offerRoom()
	case option{unix.SOL_SOCKET, unix.SO_RCVBUF}, option{unix.SOL_SOCKET, unix.SO_RCVBUFFORCE}:
		o.receiveBuffer, o.receiveBufferSet = max(size, receiveBufferMin), true
	case option{unix.SOL_SOCKET, unix.SO_LINGER}:
		if _, err := binary.Decode(value, binary.LittleEndian, &o.linger); err != nil {
			return unix.EINVAL
		}
		o.linger.Onoff = int32(oneIf(n != 0))
	case option{unix.SOL_SOCKET, unix.SO_TYPE}, option{unix.SOL_SOCKET, unix.SO_ERROR}:
		return unix.ENOPROTOOPT
	case option{unix.SOL_IP, unix.IP_ADD_MEMBERSHIP}, option{unix.SOL_IP, unix.IP_DROP_MEMBERSHIP}:
		return o.setMembership(value, which.name == unix.IP_ADD_MEMBERSHIP)
	case option{unix.SOL_IP, unix.MCAST_JOIN_GROUP}, option{unix.SOL_IP, unix.MCAST_LEAVE_GROUP}:
		const groupOffset = 12 // in struct group_req
		return o.setMembership(value[min(groupOffset, len(value)):], which.name == unix.MCAST_JOIN_GROUP)
	default:
		return c.unsupportedOption(which)
	}
	return nil
}

func (s *common) bindToDevice(name string) error {
	if name != "" && !slices.ContainsFunc(s.host.devices(), func(d device) bool { return d.name == name }) {
		return unix.ENODEV
	}
	s.options.device = name
	return nil
}

func (o *options) setCongestion(name string) error {
	if !slices.Contains([]string{"reno", "cubic", "bbr"}, name) {
		return unix.ENOENT
	}
	o.congestion = name
	return nil
}

func setTimeout(field *time.Duration, value []byte) error {
	const secondsMax = 1 << 30
	var t unix.Timeval
	switch _, err := binary.Decode(value, binary.LittleEndian, &t); {
	case err != nil:
		return unix.EINVAL
	case t.Usec < 0 || t.Usec >= 1e6:
		return unix.EDOM
	case t.Sec < 0:
		*field = -1 // expires at once
	default:
		t.Sec = min(t.Sec, secondsMax)
		*field = time.Duration(t.Nano())
	}
	return nil
}

// setMembership joins or leaves the multicast group at the start of a struct ip_mreq.
func (o *options) setMembership(request []byte, join bool) error {
	const groupsMax = 20 // net.ipv4.igmp_max_memberships
	if len(request) < unix.SizeofIPMreq {
		return unix.EINVAL
	}
	group := netip.AddrFrom4([4]byte(request))
	switch i := slices.Index(o.groups, group); {
	case !group.IsMulticast():
		return unix.EINVAL
	case !join && i < 0:
		return unix.EADDRNOTAVAIL
	case !join:
		o.groups = slices.Concat(o.groups[:i], o.groups[i+1:])
	case i >= 0:
		return unix.EADDRINUSE
	case len(o.groups) == groupsMax:
		return unix.ENOBUFS
	default:
		o.groups = append(slices.Clip(o.groups), group)
	}
	return nil
}

// option returns the value of an option, or nil if it is not supported.
func (c call) option(which option) []byte {
	s := c.socket.base()
	o := &s.options
	if n, ok := c.integerOption(which); ok {
		return pack(int32(n))
	}
	if field := o.timeout(which); field != nil {
		return pack(unix.NsecToTimeval(int64(max(*field, 0))))
	}
	switch tcp, _ := c.socket.(*tcpSocket); {
	case which == option{unix.SOL_SOCKET, unix.SO_LINGER}:
		return pack(o.linger)
	case which == option{unix.SOL_SOCKET, unix.SO_PEERCRED} && s.family == unix.AF_UNIX:
		return pack(cmp.Or(s.peerCredentials, &unix.Ucred{Uid: math.MaxUint32, Gid: math.MaxUint32}))
	case which == option{unix.SOL_TCP, unix.TCP_INFO} && tcp != nil:
		return pack(tcp.info())
	case which == option{unix.SOL_TCP, unix.TCP_CONGESTION}:
		const size = 16 // TCP_CA_NAME_MAX
		return append([]byte(o.congestion), make([]byte, size-len(o.congestion))...)
	case which == option{unix.SOL_SOCKET, unix.SO_BINDTODEVICE} && o.device != "":
		return []byte(o.device + "\x00")
	case which == option{unix.SOL_SOCKET, unix.SO_BINDTODEVICE}, which == option{unix.SOL_IP, unix.IP_OPTIONS},
		which == option{unix.SOL_IP, unix.IP_PKTOPTIONS}:
		return []byte{}
	}
	return nil
}

// pathMTU returns the value of IP_MTU, or nil if the socket is not connected.
func pathMTU(s socket) []byte {
	inet, ok := s.(interface{ peerAddress() netip.Addr })
	switch {
	case !ok || !inet.peerAddress().IsValid():
		return nil
	case s.base().host.owns(inet.peerAddress()):
		return pack(int32(math.MaxUint16))
	}
	return pack(int32(ethernetMTU))
}

func (c call) integerOption(which option) (value int, ok bool) {
	s := c.socket.base()
	o := &s.options
	if field := o.flag(which); field != nil {
		return oneIf(*field), true
	}
	if field, _, _ := o.number(which); field != nil {
		return *field, true
	}
	if only, ok := fixed(which); ok {
		return only, true
	}
	if which.level != unix.SOL_SOCKET {
		return o.hint(which)
	}
	switch which.name {
	case unix.SO_ERROR:
		value, s.err = int(s.err), 0
		return value, true
	case unix.SO_DOMAIN:
		return s.family, true
	case unix.SO_TYPE:
		return s.kind, true
	case unix.SO_PROTOCOL:
		return s.protocol, true
	case unix.SO_SNDBUF:
		return o.sendBuffer, true
	case unix.SO_RCVBUF:
		return o.receiveBuffer, true
	case unix.SO_SNDLOWAT:
		return 1, true
	case unix.SO_INCOMING_NAPI_ID:
		return 0, true
	case unix.SO_ACCEPTCONN:
		return oneIf(s.listening), true
	}
	return o.hint(which)
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
