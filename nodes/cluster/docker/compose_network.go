package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
)

// This file creates the networks of a project and connects the sidecars to them.

const (
	hostNetwork = "host"
	subnetWait  = 10 * time.Minute // for another run to release a subnet with static addresses
)

// A place holds the network addresses at which a service can be reached.
type place struct {
	address   netip.Addr            // for clients on this machine
	addresses map[string]netip.Addr // by network id
	names     []string              // its host name and aliases
	published map[string]netip.AddrPort
	noFaults  string // why its links cannot be harmed; "" if they can
}

// networks returns the names of a service's networks, the preferred one first.
func (s *service) networks() []string {
	switch {
	case s.config.NetworkMode != "":
		return nil
	case len(s.config.Networks) == 0:
		return []string{"default"}
	}
	return s.config.NetworksByPriority()
}

func (s *service) staticAddress(network string) string {
	return valueOf(s.config.Networks[network]).Ipv4Address
}

func (s *service) hasStaticAddress() bool {
	return slices.ContainsFunc(s.networks(), func(name string) bool { return s.staticAddress(name) != "" })
}

// createNetworks creates a private bridge network for each network that a service uses.
func (c *Compose) createNetworks(ctx context.Context) error {
	used := map[string]bool{}
	for _, s := range c.services {
		for _, name := range s.networks() {
			used[name] = true
		}
	}
	// Networks with a subnet go first, so that the engine does not give that subnet to another network.
	names := slices.Sorted(maps.Keys(used))
	slices.SortStableFunc(names, func(a, b string) int {
		return cmp.Compare(len(c.project.Networks[b].Ipam.Config), len(c.project.Networks[a].Ipam.Config))
	})
	for _, name := range names {
		if err := c.createNetwork(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

func (c *Compose) createNetwork(ctx context.Context, name string) error {
	config := c.project.Networks[name]
	pools, err := addressPools(config.Ipam)
	if err != nil {
		return &StartError{Why: fmt.Sprintf("network %s has an invalid ipam setting: %v", name, err)}
	}
	static := slices.ContainsFunc(c.services, func(s *service) bool { return s.staticAddress(name) != "" })
	for began, retried := time.Now(), false; ctx.Err() == nil; {
		creating, cancel := uninterrupted(ctx)
		_, err := c.engine.api.NetworkCreate(creating, c.run+"-"+name, client.NetworkCreateOptions{
			Driver: "bridge", Internal: config.Internal, IPAM: &network.IPAM{Config: pools}, Labels: labels(c.run, ""),
			EnableIPv6: new(false), // the engine may have another default
		})
		cancel()
		switch {
		case err == nil || len(pools) == 0:
			return networkError(err)
		case !strings.Contains(err.Error(), "overlap"):
			return &StartError{Why: fmt.Sprintf("network %s cannot be created: %s", name, engineMessage(err))}
		case !static:
			c.progress("subnet %s is in use, so network %s gets another", pools[0].Subnet, name)
			pools = nil
		case time.Since(began) < subnetWait && c.usedByAnotherRun(ctx, pools):
			c.progress("waiting for another run to release subnet %s", pools[0].Subnet)
			sleep(ctx, time.Second)
			retried = false
		case !retried: // the other run may have ended just now
			retried = true
		default:
			return &StartError{Why: fmt.Sprintf("network %s needs subnet %s for its static addresses, but another network "+
				"uses it: remove that network (docker compose down), or change the subnet", name, pools[0].Subnet)}
		}
	}
	return ctx.Err()
}

// addressPools returns the IPv4 pools of a network. Networks have no IPv6, whose packets the faults would miss.
func addressPools(ipam types.IPAMConfig) (pools []network.IPAMConfig, err error) {
	for _, from := range ipam.Config {
		var pool network.IPAMConfig
		err := cmp.Or(
			pool.Subnet.UnmarshalText([]byte(from.Subnet)),
			pool.IPRange.UnmarshalText([]byte(from.IPRange)),
			pool.Gateway.UnmarshalText([]byte(from.Gateway)),
		)
		if err != nil {
			return nil, err
		}
		if pool.Subnet.Addr().Is4() {
			pools = append(pools, pool)
		}
	}
	return pools, nil
}

// usedByAnotherRun reports whether a network of another run overlaps one of the pools.
func (c *Compose) usedByAnotherRun(ctx context.Context, pools []network.IPAMConfig) bool {
	list, _ := c.engine.api.NetworkList(ctx, client.NetworkListOptions{Filters: client.Filters{}.Add("label", labelRun)})
	for _, other := range list.Items {
		for _, theirs := range other.IPAM.Config {
			overlaps := func(ours network.IPAMConfig) bool { return ours.Subnet.Overlaps(theirs.Subnet) }
			if other.Labels[labelRun] != c.run && slices.ContainsFunc(pools, overlaps) {
				return true
			}
		}
	}
	return false
}

// joinNetworks gives a sidecar the network settings of its service. The engine accepts only one network for a new
// container, so joinNetworks returns the other networks, by name.
func (c *Compose) joinNetworks(s *service, o *client.ContainerCreateOptions) (map[string]*network.EndpointSettings, error) {
	o.HostConfig.NetworkMode = network.NetworkNone
	others := map[string]*network.EndpointSettings{}
	for i, name := range s.networks() {
		endpoint := &network.EndpointSettings{
			Aliases: append(c.aliases(s), valueOf(s.config.Networks[name]).Aliases...),
		}
		for _, alias := range slices.Clone(endpoint.Aliases) { // the engine would append the run's name of the network
			endpoint.Aliases = append(endpoint.Aliases, alias+"."+c.networkName(name))
		}
		if text := s.staticAddress(name); text != "" {
			address, err := netip.ParseAddr(text)
			if err != nil {
				return nil, fmt.Errorf("ipv4_address: %w", err)
			}
			endpoint.IPAMConfig = &network.EndpointIPAMConfig{IPv4Address: address}
		}
		if name = c.run + "-" + name; i > 0 {
			others[name] = endpoint
			continue
		}
		o.HostConfig.NetworkMode = container.NetworkMode(name)
		o.NetworkingConfig = &network.NetworkingConfig{
			EndpointsConfig: map[string]*network.EndpointSettings{name: endpoint},
		}
	}
	if s.config.NetworkMode != "" {
		return nil, nil
	}
	o.HostConfig.Sysctls = sysctls(s.config.Sysctls, true)
	return others, cmp.Or(setNames(s.config, o.Config, o.HostConfig), c.publish(s, o))
}

// aliases returns the DNS names that a service has in all its networks under docker compose.
func (c *Compose) aliases(s *service) []string {
	name := string(s.id)
	names := []string{name, s.config.Hostname, s.config.ContainerName}
	if s.config.Hostname != "" && s.config.DomainName != "" {
		names = append(names, s.config.Hostname+"."+s.config.DomainName)
	}
	if s.config.ContainerName == "" && c.project.Name != "" {
		names = append(names, c.project.Name+"-"+name+"-1", c.project.Name+"_"+name+"_1")
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// setNames copies the settings for the host name and name resolution.
func setNames(from types.ServiceConfig, config *container.Config, host *container.HostConfig) error {
	config.Hostname, config.Domainname = from.Hostname, from.DomainName
	host.ExtraHosts, host.DNSOptions, host.DNSSearch = from.ExtraHosts.AsList(":"), from.DNSOpts, from.DNSSearch
	for _, text := range from.DNS {
		address, err := netip.ParseAddr(text)
		if err != nil {
			return fmt.Errorf("dns: %w", err)
		}
		host.DNS = append(host.DNS, address)
	}
	return nil
}

// publish adds the published ports of a service to the container options o. A port without an address binds to loopback.
func (c *Compose) publish(s *service, o *client.ContainerCreateOptions) error {
	o.Config.ExposedPorts, o.HostConfig.PortBindings = network.PortSet{}, network.PortMap{}
	for _, p := range s.config.Ports {
		port, err := network.ParsePort(fmt.Sprintf("%d/%s", p.Target, cmp.Or(p.Protocol, "tcp")))
		if err != nil {
			return fmt.Errorf("ports: %w", err)
		}
		o.Config.ExposedPorts[port] = struct{}{}
		if !c.options.FilePorts && s.node == "" {
			o.HostConfig.PortBindings[port] = []network.PortBinding{{HostIP: loopback()}}
			continue
		}
		binding := network.PortBinding{HostPort: p.Published}
		if err := binding.HostIP.UnmarshalText([]byte(cmp.Or(p.HostIP, loopback().String()))); err != nil {
			return fmt.Errorf("ports: %w", err)
		}
		o.HostConfig.PortBindings[port] = append(o.HostConfig.PortBindings[port], binding)
	}
	return nil
}

func loopback() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }

// placeOf returns the network addresses of a running container. Clients use the preferred network if the container is
// attached to it.
func placeOf(seen container.InspectResponse, preferred string) place {
	p := place{addresses: map[string]netip.Addr{}, published: map[string]netip.AddrPort{}}
	p.names = []string{seen.Config.Hostname}
	settings := valueOf(seen.NetworkSettings)
	for _, name := range slices.Sorted(maps.Keys(settings.Networks)) {
		endpoint := settings.Networks[name]
		if endpoint == nil || !endpoint.IPAddress.IsValid() {
			continue
		}
		p.addresses[endpoint.NetworkID] = endpoint.IPAddress
		p.names = append(p.names, endpoint.Aliases...)
		if !p.address.IsValid() || name == preferred {
			p.address = endpoint.IPAddress
		}
		if endpoint.GlobalIPv6Address.IsValid() {
			p.noFaults = "has an IPv6 address, and network faults affect only IPv4"
		}
	}
	if len(p.addresses) == 0 {
		p.noFaults = "has no network of its own (network_mode)"
	}
	for port, bindings := range settings.Ports {
		for _, b := range slices.Backward(bindings) {
			number, err := strconv.ParseUint(b.HostPort, 10, 16)
			if _, have := p.published[port.String()]; err != nil || have && b.HostIP.Is6() {
				continue
			}
			if !b.HostIP.IsValid() || b.HostIP.IsUnspecified() {
				b.HostIP = loopback()
			}
			p.published[port.String()] = netip.AddrPortFrom(b.HostIP, uint16(number))
		}
	}
	return p
}
