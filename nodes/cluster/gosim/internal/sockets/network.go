//go:build linux && (amd64 || arm64)

package sockets

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"faultlab/internal/gateway"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

// Per-host resource limits, which bound the memory use of the lab process.
const (
	memoryMax = 256 << 20 // bytes in socket buffers, beyond which the buffers stop growing (net.ipv4.tcp_mem)
	// queuedSocketSize is the number of bytes that a socket in an accept queue counts towards memoryMax. Such a socket
	// has no descriptor, so the descriptor limit does not apply.
	queuedSocketSize = 2 << 10
	transitMax       = 64 << 20 // bytes in UDP packets that have not arrived, beyond which the oldest are lost
	// When a host has more TCP connections than these limits, a closed connection skips TIME_WAIT (timeWaitMax) or is
	// reset (orphansMax).
	timeWaitMax, orphansMax = 1 << 15, 1 << 16
)

// A Route carries packets from one host to another. It calls arrive once for each copy that arrives.
type Route interface {
	Send(p nodes.Packet, arrive func())
}

// A Network connects hosts.
type Network struct {
	// Down reports whether the service at an address has no process. It may be nil.
	Down func(netip.Addr) bool
	// Sent is called when a program connects or writes to another host. It may be nil.
	Sent func(from, to netip.Addr)
	// Loopback is the longest delay of a packet from a host to itself. Such packets always stay in order.
	Loopback time.Duration
	// Looped becomes true when a host sends a packet to itself.
	Looped bool

	names     []Name
	route     func(from, to netip.Addr) Route
	hosts     []*Host
	byAddress map[netip.Addr]*Host
}

// NewNetwork returns a network without hosts. route is called at most once for each ordered pair of hosts.
func NewNetwork(names []Name, route func(from, to netip.Addr) Route) *Network {
	return &Network{names: names, route: route, byAddress: map[netip.Addr]*Host{}}
}

// A Host is the network stack of one machine.
type Host struct {
	Gateway gateway.Gateway // sees the connections that other hosts open

	paths   Paths
	network *Network
	machine *kernel.Machine
	rand    *rand.Rand
	routes  map[*Host]Route
	off     bool
	memory  int // bytes in socket buffers
	transit transit
	looped  time.Duration // when the last packet to the host itself arrives

	tcpPorts, udpPorts portTable
	listeners          []*tcpSocket
	connections        map[flow]*tcpSocket
	resolver           *tcpSocket
	halfOpen           []*halfOpen
	silencers          []*silencer
	silent             map[flow]bool // lost connections whose packets never get a reply
	abstractNames      map[abstractName]*unixSocket
	rightsInFlight     []*rights
	unixSockets        map[uint64]*unixSocket // by inode
	lastInode          uint64
}

// A flow identifies a TCP connection on a host.
type flow struct{ local, remote netip.AddrPort }

// Attach connects a machine to the network, and adds the system calls on sockets to it.
func (n *Network) Attach(m *kernel.Machine, random *rand.Rand, paths Paths) *Host {
	h := &Host{
		network: n, machine: m, rand: random, routes: map[*Host]Route{},
		tcpPorts: portTable{}, udpPorts: portTable{}, connections: map[flow]*tcpSocket{},
		paths: paths, abstractNames: map[abstractName]*unixSocket{}, unixSockets: map[uint64]*unixSocket{},
		lastInode: firstInode, silent: map[flow]bool{},
	}
	h.Gateway = gateway.Gateway{Now: h.now, Rand: random}
	m.NetworkTables = h.tables()
	h.resolver = h.startResolver()
	n.hosts = append(n.hosts, h)
	n.byAddress[m.Address] = h
	m.OnExit(h.discardOrphanedRights)
	h.handleSockets()
	h.handleMessages()
	h.handleOptions()
	return h
}

// PowerOff forgets all connections without notifying their peers. The host drops all packets until PowerOn.
// The caller must end the machine's processes.
func (h *Host) PowerOff() {
	h.off = true
	for _, s := range h.sortedConnections() {
		s.end(0)
	}
}

func (h *Host) sortedConnections() []*tcpSocket {
	inOrder := func(a, b *tcpSocket) int { return cmp.Or(a.local.Compare(b.local), a.remote.Compare(b.remote)) }
	return slices.SortedFunc(maps.Values(h.connections), inOrder)
}

// PowerOn undoes PowerOff.
func (h *Host) PowerOn() { h.off = false }

// Listening returns the TCP ports on which other hosts can connect, in order.
func (h *Host) Listening() (ports []uint16) {
	for _, s := range h.listeners {
		if s.covers(h.machine.Address) {
			ports = append(ports, s.local.Port())
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}

func (h *Host) now() time.Duration { return h.machine.Loop.Now() }

func (h *Host) lowOnMemory() bool { return h.memory > memoryMax }

// charge counts bytes that were added to a socket buffer.
func (h *Host) charge(bytes int) {
	wasLow := h.lowOnMemory()
	if h.memory += bytes; h.lowOnMemory() && !wasLow {
		h.machine.Refresh() // every socket now has less Room
	}
}

// acceptQueueFull reports whether a listener refuses connections. Linux allows one connection more than the backlog.
func (h *Host) acceptQueueFull(length, backlog int) bool {
	return length > backlog || length > 0 && h.lowOnMemory()
}

// owns reports whether an address belongs to one of the host's interfaces.
func (h *Host) owns(a netip.Addr) bool { return a == h.machine.Address || a.IsLoopback() }

// find returns the host that receives packets for an address, or nil if the address is outside the network.
func (h *Host) find(a netip.Addr) *Host {
	if h.owns(a) {
		return h
	}
	return h.network.byAddress[a]
}

// reportSent tells the receiver's kernel and Network.Sent that a program has connected or written to a host.
func (h *Host) reportSent(to *Host) {
	if to == nil || to == h {
		return
	}
	to.machine.NoteInput()
	if h.network.Sent != nil {
		h.network.Sent(h.machine.Address, to.machine.Address)
	}
}

// reportOutside calls the machine's OnOutside.
func (h *Host) reportOutside(target string) {
	if h.machine.OnOutside != nil {
		h.machine.OnOutside(target)
	}
}

// loopbackDelay returns the delay of the next packet to the host itself. It is 0 by default, so the packet arrives before
// the program's next call. Linux delays such packets only when it is busy.
func (h *Host) loopbackDelay() time.Duration {
	if h.network.Loopback == 0 {
		return 0
	}
	h.looped = max(h.looped, h.now()+time.Duration(h.rand.Int64N(int64(h.network.Loopback))))
	return h.looped - h.now()
}

// transmit sends a packet. If traced is not nil, it is the trace's entry for the message, which the packet carries in
// full.
func (h *Host) transmit(to *Host, p nodes.Packet, traced *tracing.Message, arrive func()) {
	switch {
	case h.off || to == nil:
	case to == h:
		h.network.Looped = true
		h.machine.Loop.After(h.loopbackDelay(), arrive)
	default:
		route := h.routes[to]
		if route == nil {
			route = h.network.route(h.machine.Address, to.machine.Address)
			h.routes[to] = route
		}
		if traced == nil {
			route.Send(p, arrive)
		} else {
			route.(tracedRoute).SendTraced(p, traced.ID, traced.From, traced.To, arrive)
		}
	}
}
