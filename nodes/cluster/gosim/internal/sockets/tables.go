//go:build linux && (amd64 || arm64)

package sockets

import (
	"encoding/binary"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file makes the files of /proc/net, which ss, netstat, lsof and health checks read.

// firstInode precedes the inode numbers of sockets. On Linux they have at least five digits, which fill their column.
const firstInode = 10000

const (
	inetHeader4 = "  sl  local_address rem_address   "
	inetHeader6 = "  sl  local_address                         remote_address                        "
	inetColumns = "st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode"

	deviceTable = `Inter-|   Receive                                                |  Transmit
 face |bytes packets errs drop fifo frame compressed multicast|bytes packets errs drop fifo colls carrier compressed
    lo: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
  eth0: 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0 0
`
)

func (h *Host) tables() []kernel.Table {
	inet := func(name string, family int, rows func() []inetRow) kernel.Table {
		return kernel.Table{Name: name, Text: func() string { return inetTable(family, rows()) }}
	}
	none := func() []inetRow { return nil }
	return []kernel.Table{
		{Name: "dev", Text: func() string { return deviceTable }},
		{Name: "route", Text: h.routeTable},
		{Name: "unix", Text: h.unixTable},
		{Name: "snmp", Text: h.tcpCounters},
		{Name: "sockstat", Text: func() string { return h.socketCounts(unix.AF_INET) }},
		{Name: "sockstat6", Text: func() string { return h.socketCounts(unix.AF_INET6) }},
		inet("tcp", unix.AF_INET, h.tcpRows), inet("tcp6", unix.AF_INET6, h.tcpRows),
		inet("udp", unix.AF_INET, h.udpRows), inet("udp6", unix.AF_INET6, h.udpRows),
		inet("raw", unix.AF_INET, none), inet("raw6", unix.AF_INET6, none),
	}
}

// An inetRow describes a TCP or UDP socket.
type inetRow struct {
	*inetSocket
	state          uint8
	unsent, unread int    // bytes; a listener has its waiting connections as unread
	number         uint64 // of the inode; 0 if the socket has no descriptor
}

// tcpRows returns the listeners, and then the connections.
func (h *Host) tcpRows() (rows []inetRow) {
	for _, s := range slices.Concat(h.listeners, h.sortedConnections()) {
		row := inetRow{&s.inetSocket, s.linuxState(), 0, len(s.accepted), s.inode}
		if !s.listening {
			row.unread, row.unsent = s.queued()
		}
		switch s.state {
		case synReceived:
			row.state = unix.BPF_TCP_SYN_RECV
		case timeWait:
			row.state = unix.BPF_TCP_TIME_WAIT
		}
		if s.orphan || s.state == timeWait {
			row.number = 0
		}
		rows = append(rows, row)
	}
	return rows
}

func (h *Host) udpRows() (rows []inetRow) {
	for _, port := range slices.Sorted(maps.Keys(h.udpPorts)) {
		for _, s := range h.udpPorts[port] {
			row := inetRow{s, unix.BPF_TCP_CLOSE, 0, s.udp.received.bytes, s.inode}
			if s.remote.IsValid() {
				row.state = unix.BPF_TCP_ESTABLISHED
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// inetTable formats the rows of one address family.
func inetTable(family int, rows []inetRow) string {
	var text strings.Builder
	header := inetHeader4
	if family == unix.AF_INET6 {
		header = inetHeader6
	}
	text.WriteString(header + inetColumns + "\n")
	for i, r := range slices.DeleteFunc(rows, func(r inetRow) bool { return r.family != family }) {
		fmt.Fprintf(&text, "%4d: %s %s %02X %08X:%08X 00:00000000 00000000 %5d        0 %d 1 0000000000000000",
			i, r.hexEndpoint(r.local), r.hexEndpoint(r.remote), r.state, r.unsent, r.unread, r.owner, r.number)
		if r.protocol == unix.IPPROTO_TCP {
			text.WriteString(" 100 0 0 10 -1\n") // the timeouts and the congestion state
		} else {
			text.WriteString(" 0\n") // the drops
		}
	}
	return text.String()
}

// hexEndpoint formats an address, which may be the zero value, in the socket's family.
func (s *inetSocket) hexEndpoint(a netip.AddrPort) string {
	address := a.Addr().As16()
	if s.family == unix.AF_INET {
		return fmt.Sprintf("%s:%04X", hexWords(address[12:]), a.Port())
	}
	return fmt.Sprintf("%s:%04X", hexWords(address[:]), a.Port())
}

// hexWords formats each four bytes as a number in the machine's byte order.
func hexWords(address []byte) (text string) {
	for word := range slices.Chunk(address, 4) {
		text += fmt.Sprintf("%08X", binary.LittleEndian.Uint32(word))
	}
	return text
}

func countRows(rows []inetRow, counts func(inetRow) bool) (n int) {
	for _, r := range rows {
		n += oneIf(counts(r))
	}
	return n
}

// socketCounts returns the text of sockstat or sockstat6, which ss -s reads.
func (h *Host) socketCounts(family int) string {
	tcp, udp := h.tcpRows(), h.udpRows()
	inUse := func(r inetRow) bool { return r.family == family && r.state != unix.BPF_TCP_TIME_WAIT }
	if family == unix.AF_INET6 {
		return fmt.Sprintf("TCP6: inuse %d\nUDP6: inuse %d\n", countRows(tcp, inUse), countRows(udp, inUse))
	}
	waiting := countRows(tcp, func(r inetRow) bool { return r.state == unix.BPF_TCP_TIME_WAIT })
	opened := countRows(tcp, func(r inetRow) bool { return r.number != 0 })
	return fmt.Sprintf("sockets: used %d\nTCP: inuse %d orphan %d tw %d alloc %d mem 0\nUDP: inuse %d mem 0\n",
		opened+len(udp)+len(h.unixSockets), countRows(tcp, inUse), len(tcp)-waiting-opened, waiting, len(tcp)-waiting,
		countRows(udp, inUse))
}

// tcpCounters returns the one counter of /proc/net/snmp that ss -s reads.
func (h *Host) tcpCounters() string {
	return fmt.Sprintf("Tcp: CurrEstab\nTcp: %d\n", countRows(h.tcpRows(), func(r inetRow) bool {
		return r.state == unix.BPF_TCP_ESTABLISHED || r.state == unix.BPF_TCP_CLOSE_WAIT
	}))
}

func (h *Host) unixTable() string {
	const acceptsConnections, unconnected, connected = 0x10000, 1, 3
	var text strings.Builder
	text.WriteString("Num       RefCount Protocol Flags    Type St Inode Path\n")
	for _, inode := range slices.Sorted(maps.Keys(h.unixSockets)) {
		s, state := h.unixSockets[inode], unconnected
		if s.peer != nil {
			state = connected
		}
		fmt.Fprintf(&text, "0000000000000000: 00000002 00000000 %08X %04X %02X %5d",
			acceptsConnections*oneIf(s.listening), s.kind, state, inode)
		if s.path != "" {
			text.WriteString(" " + strings.ReplaceAll(s.path, "\x00", "@"))
		}
		text.WriteString("\n")
	}
	return text.String()
}

// routeTable lists the routes of [routeView.routes].
func (h *Host) routeTable() string {
	const row = "eth0\t%s\t%s\t%04X\t0\t0\t0\t%s\t0\t0\t0\n"
	subnet, zero := h.subnet().Masked(), hexWords(make([]byte, 4))
	return "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\t\tMTU\tWindow\tIRTT\n" +
		fmt.Sprintf(row, zero, hexWords(h.gateway().AsSlice()), unix.RTF_UP|unix.RTF_GATEWAY, zero) +
		fmt.Sprintf(row, hexWords(subnet.Addr().AsSlice()), zero, unix.RTF_UP, hexWords(net.CIDRMask(subnet.Bits(), 32)))
}
