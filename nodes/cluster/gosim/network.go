package gosim

import (
	"net/netip"
	"slices"

	"faultlab/internal/gateway"
	"faultlab/nodes"
)

// A network connects the machines of a cluster, and resolves the names of services.
type network interface {
	// attach gives a machine its sockets.
	attach(m *machine) link
	// looped reports whether a machine has sent a packet to itself.
	looped() bool
}

// A link is the network interface of a machine.
type link interface {
	powerOff() // forgets all sockets without telling their peers, and drops packets from now on
	powerOn()
	reset(spared []netip.Addr) // breaks the TCP connections to other machines, except the spared ones
	HalfOpen(spared []netip.Addr) (heal func() int)
	Silence(callers []netip.Addr) (heal func() int)
	gateway() *gateway.Gateway
	// files returns the files that configure name resolution, such as /etc/hosts.
	files() []Mount
	// listening returns the TCP ports on which other machines can connect, in order.
	listening() []uint16
}

// Listening returns the TCP ports of a service on which other machines can connect, in order.
func (c *Cluster) Listening(id nodes.ID) []uint16 {
	if m := c.services[id]; m != nil {
		return m.link.listening()
	}
	return nil
}

// ResetConnections breaks the TCP connections of a service to other machines, except those to the spared services.
// Both ends get ECONNRESET.
func (c *Cluster) ResetConnections(id nodes.ID, spared ...nodes.ID) error {
	m, err := c.service("reset the connections of", id)
	if err != nil {
		return err
	}
	m.link.reset(c.addressesOf(spared))
	return nil
}

// HalfOpen is like ResetConnections, but the peers are not notified. If the service has no connection, it loses the
// next one. The peers' packets get no reply until heal is called, and then a reset.
func (c *Cluster) HalfOpen(id nodes.ID, spared ...nodes.ID) (heal func() (connections int), err error) {
	m, err := c.service("drop the connections of", id)
	if err != nil {
		return nil, err
	}
	return m.link.HalfOpen(c.addressesOf(spared)), nil
}

// SilenceConnections is like HalfOpen for one connection of each service that is not spared: the next on which that
// service sends data. Its packets on the connection get no reply even after heal is called.
func (c *Cluster) SilenceConnections(id nodes.ID, spared ...nodes.ID) (heal func() (connections int), err error) {
	m, err := c.service("silence connections of", id)
	if err != nil {
		return nil, err
	}
	var callers []netip.Addr
	for _, caller := range c.machines[:len(c.services)] {
		if !slices.Contains(spared, caller.service.ID) {
			callers = append(callers, caller.Address)
		}
	}
	return m.link.Silence(callers), nil
}

// Gateway returns the proxy that sees the HTTP requests to a service, or nil if there is no such service.
func (c *Cluster) Gateway(id nodes.ID) *gateway.Gateway {
	if m := c.services[id]; m != nil {
		return m.link.gateway()
	}
	return nil
}

func (c *Cluster) addressesOf(ids []nodes.ID) (addresses []netip.Addr) {
	for _, id := range ids {
		if m := c.services[id]; m != nil {
			addresses = append(addresses, m.Address)
		}
	}
	return addresses
}

// Addresses returns the address for each ID, host name and alias of the services. An ID always resolves to its own
// service. Any other name that several services share resolves to the first of these services.
func (c *Cluster) Addresses() map[string]netip.Addr {
	addresses := map[string]netip.Addr{}
	services := c.machines[:len(c.services)]
	for _, m := range slices.Backward(services) {
		for _, name := range m.service.names() {
			addresses[name] = m.Address
		}
	}
	for _, m := range services {
		addresses[string(m.service.ID)] = m.Address
	}
	return addresses
}

// names returns the names that resolve to the service.
func (s Service) names() []string {
	names := []string{string(s.ID)}
	for _, name := range append([]string{s.Hostname}, s.Aliases...) {
		if name != "" && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}
