//go:build linux && (amd64 || arm64)

package gosim

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

// clientAndServer starts an echo server, and a client that runs a scenario after 1 s.
func clientAndServer(t *testing.T, seed uint64, scenario string) *testCluster {
	t.Helper()
	return start(t, seed,
		Service{ID: "server", Program: program(t, "net", "serve")},
		Service{ID: "client", Program: program(t, "net", scenario)})
}

func (c *testCluster) degradeLinks(q nodes.Quality) {
	links := []nodes.Link{{From: "client", To: "server"}, {From: "server", To: "client"}}
	_, err := c.Degrade(c.t.Context(), links, q)
	c.must(err)
}

func TestSocketsWorkWithinOneMachine(t *testing.T) {
	for _, scenario := range []string{"tcp", "udp", "unix", "blocking"} {
		t.Run(scenario, func(t *testing.T) {
			c := start(t, 1, Service{ID: "a", Program: program(t, "net", scenario)})
			if c.runFor(time.Minute); c.output("a") != "done" {
				t.Fatal(c.merged)
			}
		})
	}
}

func TestHTTPSurvivesABadLinkAndRepeatsExactly(t *testing.T) {
	run := func() []string {
		c := clientAndServer(t, 1, "fetch")
		c.degradeLinks(nodes.Quality{LossPerMille: 50, DuplicatePerMille: 100, ReorderPerMille: 100, LatePerMille: 100})
		c.runFor(time.Minute)
		c.expect("client", "done")
		return append(c.merged, fmt.Sprint(c.Carried(), " packets"))
	}
	if first, second := run(), run(); !slices.Equal(first, second) {
		t.Errorf("one seed gave %q and %q", first, second)
	}
}

func TestAClientSeesHowItsServerFailed(t *testing.T) {
	powerLoss := func(c *testCluster) { c.must(c.PowerLoss(t.Context(), []nodes.ID{"server"})) }
	for name, test := range map[string]struct {
		fault      func(c *testCluster)
		read, dial string
	}{
		"kill":       {func(c *testCluster) { c.must(c.Kill(t.Context(), "server")) }, "after 1s EOF", "connection refused"},
		"power loss": {powerLoss, "after 2m30s read: connection timed out", "i/o timeout"},
		"reboot": {func(c *testCluster) {
			powerLoss(c)
			c.must(c.Boot(t.Context(), "server"))
		}, "after 15s read: connection reset by peer", "dial: <nil>"},
		"reset": {func(c *testCluster) {
			c.must(c.ResetConnections("server", "client")) // the client is spared
			c.runFor(2 * time.Second)
			c.must(c.ResetConnections("server"))
		}, "after 3s read: connection reset by peer", "dial: <nil>"},
		"pause": {func(c *testCluster) { // its kernel answers the keep-alive probes
			c.must(c.Pause(t.Context(), "server"))
			c.runFor(5 * time.Minute)
			c.must(c.Kill(t.Context(), "server"))
		}, "after 5m1s EOF", "connection refused"},
	} {
		t.Run(name, func(t *testing.T) {
			c := clientAndServer(t, 1, "watch")
			c.runFor(2 * time.Second)
			if ports := c.Listening("server"); !slices.Equal(ports, []uint16{80}) {
				t.Errorf("the server listens on %v", ports)
			}
			test.fault(c)
			c.runFor(3 * time.Minute)
			c.expect("client", test.read)
			c.expect("client", test.dial)
		})
	}
}

func TestLinkFaultsActOnSingleDatagrams(t *testing.T) {
	for replies, q := range map[string]nodes.Quality{"100": {}, "400": {DuplicatePerMille: 1000}, "0": {Cut: true}} {
		c := clientAndServer(t, 1, "gossip")
		c.degradeLinks(q)
		c.runFor(6 * time.Second)
		want := []string{
			replies + " replies from server:7", replies + " replies from 10.0.255.255:7",
			replies + " replies from 239.0.0.1:7", "0 replies from 239.0.0.2:7", "done",
		}
		if !slices.Equal(c.logs["client"], want) {
			t.Errorf("with %+v: %q", q, c.logs["client"])
		}
	}
}

func TestNamesAndAddressesAreAsInDocker(t *testing.T) {
	server := program(t, "net", "serve")
	c := start(t, 1,
		Service{ID: "one", Aliases: []string{"pool"}, Program: server},
		Service{ID: "two", Hostname: "second", Aliases: []string{"pool"}, Program: server},
		Service{
			ID: "client", Program: program(t, "net", "names"),
			ExtraHosts: map[string]netip.Addr{"one": netip.MustParseAddr("10.9.9.9")},
		})
	c.runFor(time.Second)
	c.expect("client", "done")
	const want = "map[client:10.0.0.4 one:10.0.0.2 pool:10.0.0.2 second:10.0.0.3 two:10.0.0.3]"
	if got := fmt.Sprint(c.Addresses()); got != want {
		t.Errorf("the addresses are %s", got)
	}
}
