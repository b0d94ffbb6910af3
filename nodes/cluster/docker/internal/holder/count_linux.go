package holder

import (
	"errors"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
)

// count starts to count the incoming packets from those of the addresses that are new, and returns all counts. Its chain
// precedes the chain of the faults, so a dropped packet counts too.
func (f *filter) count(addresses []netip.Addr) (map[netip.Addr]uint64, error) {
	if f.nft == nil {
		return nil, errors.New(f.able.Why)
	}
	chain := f.nft.AddChain(&nftables.Chain{
		Name: "count", Table: f.table, Type: nftables.ChainTypeFilter, Hooknum: nftables.ChainHookInput,
		Priority: nftables.ChainPriorityMangle,
	})
	if f.counted == nil { // an adopted container may have the rules of an earlier sidecar
		f.nft.FlushChain(chain)
	}
	counted := slices.Clone(f.counted)
	for _, address := range addresses {
		if !slices.Contains(counted, address) {
			counted = append(counted, address)
			f.nft.AddRule(&nftables.Rule{Table: f.table, Chain: chain, Exprs: append(from(address),
				// The destination port of TCP and UDP; probes go to Port.
				&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: 2, Len: 2},
				&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binaryutil.BigEndian.PutUint16(Port)},
				&expr.Counter{},
			)})
		}
	}
	if err := f.nft.Flush(); err != nil {
		return nil, err
	}
	f.counted = counted
	rules, err := f.nft.GetRules(f.table, chain)
	counts := map[netip.Addr]uint64{}
	for i, rule := range rules[:min(len(rules), len(counted))] {
		if counter, ok := rule.Exprs[len(rule.Exprs)-1].(*expr.Counter); ok {
			counts[counted[i]] = counter.Packets
		}
	}
	return counts, err
}
