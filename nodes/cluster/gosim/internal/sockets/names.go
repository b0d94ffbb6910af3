//go:build linux && amd64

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

// HostsFile returns the contents of /etc/hosts. It has every name with a single address, because a DNS query costs about
// 20 system calls.
func (h *Host) HostsFile() []byte {
	own := Name{h.machine.Hostname, h.machine.Address}
	text := fmt.Appendf(nil, "127.0.0.1\tlocalhost\n::1\tip6-localhost ip6-loopback\n%s\t%s\n", own.Address, own.Name)
	for _, name := range h.network.names {
		if !strings.EqualFold(name.Name, own.Name) && len(h.network.lookup(name.Name)) == 1 {
			text = fmt.Appendf(text, "%s\t%s\n", name.Address, name.Name)
		}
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
