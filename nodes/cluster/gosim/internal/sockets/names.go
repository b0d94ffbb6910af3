//go:build linux && (amd64 || arm64)

package sockets

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// A Name is a host name with one of its addresses.
type Name struct {
	Name    string
	Address netip.Addr
}

// resolverAddress is where each host reaches the DNS server, as in Docker.
func resolverAddress() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, 11}), 53)
}

// ResolverFile returns the contents of /etc/resolv.conf.
func ResolverFile() []byte {
	return fmt.Appendf(nil, "nameserver %s\noptions ndots:0\n", resolverAddress().Addr())
}

// HostsFile returns the contents of /etc/hosts, in which the extra names override those of the network. It also has
// every name with a single address, because a DNS query costs about 20 system calls.
func (h *Host) HostsFile(extra []Name) []byte {
	names := append(slices.Clip(extra), Name{h.machine.Hostname, h.machine.Address})
	for _, name := range h.network.names {
		listed := slices.ContainsFunc(names, func(other Name) bool { return strings.EqualFold(other.Name, name.Name) })
		if !listed && len(h.network.lookup(name.Name)) == 1 {
			names = append(names, name)
		}
	}
	text := []byte("127.0.0.1\tlocalhost\n::1\tip6-localhost ip6-loopback\n")
	for _, name := range names {
		text = fmt.Appendf(text, "%s\t%s\n", name.Address, name.Name)
	}
	return text
}

// lookup returns the addresses of a name.
func (n *Network) lookup(name string) (addresses []netip.Addr) {
	for _, known := range n.names {
		if strings.EqualFold(known.Name, name) && !slices.Contains(addresses, known.Address) {
			addresses = append(addresses, known.Address)
		}
	}
	return addresses
}
