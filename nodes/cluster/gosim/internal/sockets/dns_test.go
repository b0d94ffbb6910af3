//go:build linux && (amd64 || arm64)

package sockets

import (
	"math/rand/v2"
	"net/netip"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
)

func TestDNSOmitsAReplicaThatIsDown(t *testing.T) {
	down, up := netip.MustParseAddr("10.0.0.2"), netip.MustParseAddr("10.0.0.3")
	network := NewNetwork([]Name{{"web", down}, {"web", up}, {"web-1", down}}, nil)
	network.Down = func(address netip.Addr) bool { return address == down }
	h := &Host{network: network, rand: rand.New(rand.NewPCG(1, 2))}
	for name, want := range map[string]netip.Addr{"web.": up, "web-1.": down} {
		answers, _ := h.resolve(dnsmessage.Question{Name: dnsmessage.MustNewName(name), Type: dnsmessage.TypeA})
		if len(answers) != 1 || answers[0].Body.(*dnsmessage.AResource).A != want.As4() {
			t.Errorf("%s resolves to %v, want %s", name, answers, want)
		}
	}
}
