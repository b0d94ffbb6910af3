//go:build amd64 || arm64

package gosim

import (
	"errors"
	"io/fs"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"faultlab/internal/gateway"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/sockets"
)

// A packetNetwork sends the packets of package sockets through the network model of package sim.
type packetNetwork struct {
	*sockets.Network
	members map[netip.Addr]nodes.Member
}

func (c *Cluster) newNetwork(services []Service) network {
	var names []sockets.Name
	for _, s := range services {
		for _, name := range s.names() {
			names = append(names, sockets.Name{Name: name, Address: s.Address})
		}
	}
	n := &packetNetwork{members: map[netip.Addr]nodes.Member{}}
	n.Network = sockets.NewNetwork(names, func(from, to netip.Addr) sockets.Route {
		return c.Route(n.members[from], n.members[to])
	})
	n.Loopback = c.options.latency.loopback
	n.Down = func(address netip.Addr) bool { return !c.Running(n.members[address].ID) }
	n.Sent = func(source, destination netip.Addr) {
		if c.traffic == nil {
			return
		}
		if from, to := n.members[source].ID, n.members[destination].ID; c.services[from] != nil && c.services[to] != nil {
			c.traffic(from, to, "data")
		}
	}
	return n
}

func (n *packetNetwork) looped() bool { return n.Looped }

func (n *packetNetwork) attach(m *machine) link {
	n.members[m.Address] = m.member
	paths := sockets.Paths{ // the machine has no disk yet
		Bind: func(c *kernel.Call, path string, socket any) error {
			return m.disk.bindSocket(c, path, socket)
		},
		Find: func(c *kernel.Call, path string) (any, error) {
			socket, err := m.disk.findSocket(c, path)
			if errors.Is(err, fs.ErrNotExist) && m.OnOutside != nil && belongsToDaemon(path) {
				m.OnOutside(path)
			}
			return socket, err
		},
	}
	l := hostLink{Host: n.Attach(m.Machine, m.generator("network"), paths)}
	for _, name := range slices.Sorted(maps.Keys(m.service.ExtraHosts)) {
		l.extraHosts = append(l.extraHosts, sockets.Name{Name: name, Address: m.service.ExtraHosts[name]})
	}
	return l
}

// belongsToDaemon reports whether a Unix socket is where a system's daemons listen, such as syslog and Docker.
func belongsToDaemon(path string) bool {
	return path == "/dev/log" || strings.HasPrefix(strings.TrimPrefix(path, "/var"), "/run/")
}

type hostLink struct {
	*sockets.Host
	extraHosts []sockets.Name
}

func (l hostLink) powerOff()                 { l.PowerOff() }
func (l hostLink) reset(spared []netip.Addr) { l.Reset(spared) }
func (l hostLink) powerOn()                  { l.PowerOn() }
func (l hostLink) listening() []uint16       { return l.Listening() }

func (l hostLink) gateway() *gateway.Gateway { return &l.Gateway }

func (l hostLink) files() []Mount {
	return []Mount{
		{Target: "/etc/hosts", Content: l.HostsFile(l.extraHosts)},
		{Target: "/etc/resolv.conf", Content: sockets.ResolverFile()},
	}
}
