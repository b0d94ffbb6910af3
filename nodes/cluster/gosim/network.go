package gosim

import (
	"net/netip"
	"slices"

	"faultlab/nodes"
)

// A network connects the machines of a cluster, and resolves the names of services.
type network interface {
	// attach gives a machine its sockets.
	attach(m *machine) link
}

// A link is the network interface of a machine.
type link interface {
	powerOff() // forgets all sockets without telling their peers, and drops packets from now on
	powerOn()
	reset(spared []netip.Addr) // breaks the TCP connections to other machines, except the spared ones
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
	var addresses []netip.Addr
	for _, name := range spared {
		if peer := c.services[name]; peer != nil {
			addresses = append(addresses, peer.Address)
		}
	}
	m.link.reset(addresses)
	return nil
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
