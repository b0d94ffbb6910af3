package compose

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs"
	"faultlab/labs/compose/internal/client/launch"
	"faultlab/nodes"
)

// This file keeps a client or a command that connects to localhost:PORT, for a port that the compose file publishes,
// from reaching anything but the run's service. Servers often advertise such an address.

// A hostPort is a port of this machine that the compose file publishes.
type hostPort struct {
	service  string
	protocol string
	address  netip.Addr // invalid if the file names none
	number   uint16
	target   uint32 // the port in the container
}

// hostPorts returns the ports of this machine that a project names.
func hostPorts(project *types.Project) (ports []hostPort) {
	for _, name := range project.ServiceNames() {
		service := project.Services[name]
		if service.NetworkMode != "" { // its ports are not published
			continue
		}
		for _, p := range service.Ports {
			from, to, _ := strings.Cut(p.Published, "-")
			first, _ := strconv.ParseUint(from, 10, 16)
			last, _ := strconv.ParseUint(cmp.Or(to, from), 10, 16)
			address, _ := netip.ParseAddr(p.HostIP)
			for number := max(first, 1); number <= last; number++ {
				ports = append(ports, hostPort{name, cmp.Or(p.Protocol, "tcp"), address, uint16(number), p.Target})
			}
		}
	}
	return ports
}

// routeHostPorts returns a route from the ports, on all addresses of this machine, to the addresses that published
// returns for their services. A connection to a service without such an address is refused.
func routeHostPorts(ports []hostPort, published func(nodes.ID) map[string]netip.AddrPort) launch.Route {
	var own []netip.Addr
	interfaces, _ := net.InterfaceAddrs()
	for _, address := range interfaces {
		if prefix, err := netip.ParsePrefix(address.String()); err == nil {
			own = append(own, prefix.Addr())
		}
	}
	return func(protocol string, destination netip.AddrPort) (to netip.AddrPort, found bool) {
		address := destination.Addr()
		if !address.IsLoopback() && !address.IsUnspecified() && !slices.Contains(own, address) {
			return to, false
		}
		for _, p := range ports {
			if p.protocol == protocol && p.number == destination.Port() && (!found || p.address == address) {
				to, found = published(nodes.ID(p.service))[fmt.Sprintf("%d/%s", p.target, protocol)], true
			}
		}
		return to, found
	}
}

// redirectHostPorts makes the file's published ports lead to this run's services for the client on this machine. If this
// machine cannot redirect connections, it returns an error if another program has such a port.
func (c *cluster) redirectHostPorts() error {
	s := c.system
	if s.adopted != nil {
		return nil
	}
	ports := hostPorts(s.file.Project)
	if len(ports) == 0 {
		return nil
	}
	published := c.Published
	if c.Compose == nil { // the client is checked before the services exist
		published = func(nodes.ID) map[string]netip.AddrPort { return nil }
	}
	if c.host.Redirect(routeHostPorts(ports, published)) == nil || c.Compose != nil && s.publishesFilePorts() {
		return nil
	}
	return checkHostPorts(ports)
}

// publishesFilePorts reports whether the services get the ports of this machine that the file names.
func (s *System) publishesFilePorts() bool { return len(s.about.Command) > 0 || s.options.Interactive }

// checkHostPorts returns an error if another program has one of the TCP ports on an address of localhost. The engine
// checks only the address that the file names.
func checkHostPorts(ports []hostPort) error {
	for _, p := range ports {
		for _, host := range []string{"127.0.0.1", "::1"} {
			address := net.JoinHostPort(host, fmt.Sprint(p.number))
			if p.protocol == "tcp" && inUse(address) {
				return &labs.Invalid{Err: fmt.Errorf("service %s publishes port %d, but %s is in use, so requests to "+
					"localhost could reach another system: stop the program or container that has the port "+
					"(docker compose down), or change ports", p.service, p.number, address)}
			}
		}
	}
	return nil
}

// inUse reports whether a program listens on a TCP address. It connects and sends nothing, because a trial bind needs
// privileges for low ports and misses wildcard listeners on some systems.
func inUse(address string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err == nil {
		conn.Close()
	}
	return err == nil
}
