package docker

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"syscall"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// interceptDNS returns a socket that receives the UDP queries to the engine's DNS server in this network namespace, and
// a dialer whose connections still reach that server.
func interceptDNS() (net.PacketConn, *net.Dialer, error) {
	const relayed = 0x6c6162 // the netfilter mark of the dialer's packets
	server := netip.MustParseAddrPort(engineResolver)
	queries, err := net.ListenUDP("udp4", &net.UDPAddr{IP: server.Addr().AsSlice()})
	if err != nil {
		return nil, nil, err
	}
	nft, err := nftables.New()
	if err != nil {
		return nil, nil, errors.Join(err, queries.Close())
	}
	table := nft.AddTable(&nftables.Table{Name: "lab-dns", Family: nftables.TableFamilyIPv4})
	chain := nft.AddChain(&nftables.Chain{
		Name: "out", Table: table, Type: nftables.ChainTypeNAT, Hooknum: nftables.ChainHookOutput,
		Priority: nftables.ChainPriorityRef(*nftables.ChainPriorityNATDest - 1), // before the engine's own rule
	})
	port := uint16(queries.LocalAddr().(*net.UDPAddr).Port)
	nft.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: []expr.Any{
		&expr.Meta{Key: expr.MetaKeyMARK, Register: 1},
		&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binary.NativeEndian.AppendUint32(nil, relayed)},
		&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{unix.IPPROTO_UDP}},
		&expr.Payload{DestRegister: 2, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 2, Data: binary.BigEndian.AppendUint16(nil, server.Port())},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: 16, Len: 4},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: server.Addr().AsSlice()},
		&expr.Immediate{Register: 2, Data: binary.BigEndian.AppendUint16(nil, port)},
		&expr.NAT{Type: expr.NATTypeDestNAT, Family: unix.NFPROTO_IPV4, RegAddrMin: 1, RegProtoMin: 2},
	}})
	if err := nft.Flush(); err != nil {
		return nil, nil, errors.Join(err, queries.Close())
	}
	// Connection tracking identifies a flow by its addresses. The dialer has its own source address, so that it never
	// continues an earlier flow of the service, which would lead back to the relay.
	upstream := &net.Dialer{LocalAddr: &net.UDPAddr{IP: net.IPv4(127, 0, 0, 12)}}
	upstream.Control = func(_, _ string, socket syscall.RawConn) error {
		var marking error
		err := socket.Control(func(fd uintptr) {
			marking = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_MARK, relayed)
		})
		return errors.Join(err, marking)
	}
	return queries, upstream, nil
}
