package nemesis

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/internal/gateway"
	"faultlab/nodes"
)

// Gateway returns a gateway that is about to get one request.
func (c *fake) Gateway(nodes.ID) *gateway.Gateway {
	g := &gateway.Gateway{}
	c.target().After(0, func() {
		conn := g.Accept(netip.Addr{})
		conn.Receive([]byte("GET / HTTP/1.1\r\n\r\n"))
		if conn.Form() != "" {
			c.does("http %s", conn.Form())
		}
	})
	return g
}

func (c *fake) Addresses() map[string]netip.Addr { return nil }
func (c *fake) Running(nodes.ID) bool            { return false }

func (c *fake) Readiness(nodes.ID) (func() bool, func()) {
	booted := c.now
	return func() bool { return c.now >= booted+time.Second }, func() {}
}

func (c *fake) HalfOpen(id nodes.ID, _ ...nodes.ID) (func() int, error) {
	return func() int { return 1 }, c.does("half-open %s", id)
}

func (c *fake) SilenceConnections(id nodes.ID, _ ...nodes.ID) (func() int, error) {
	return func() int { return 1 }, c.does("silence %s", id)
}

func TestOnlyTheTargetOfASpecGetsSilentConnections(t *testing.T) {
	g := services("a b")
	g.Services.Simulated = true
	const over = 15 * time.Second
	specs := []string{"half-open", "half-open:a", "half-open:b:outlast=true"}
	if s := scheduleOf("silent connections", 1, g, specs[:2], over, newComposed()); len(s) > 0 {
		t.Errorf("without outlast, the schedule is %v", s)
	}
	s := scheduleOf("silent connections", 1, g, specs, over, newComposed())
	if len(s) < 2 || slices.ContainsFunc(s, func(f Fault) bool { return !f.Outlast || join(f.Nodes) != "b" }) {
		t.Errorf("the schedule is %v", s)
	}
}

func TestRollingRestartWaitsForEachNodeAndReportsTheRest(t *testing.T) {
	c := newFake()
	var got Strike
	s := Schedule{{Kind: rollingRestart.Name, Nodes: members("a2 a1 a3"), For: 1500 * time.Millisecond}}
	Play(t.Context(), c.target(), s, 0, func(_ int, w Window) { got = w.Strike })
	c.run(time.Minute)
	stops := only(c.lines, func(line string) bool { return strings.Contains(line, "stop") })
	if strings.Join(stops, ", ") != "0s stop a2, 1s stop a1" || join(got.Down) != "a2 a1" || !strings.HasSuffix(got.Why, "of a3") {
		t.Errorf("the fault did %q, and reports %+v", c.lines, got)
	}
}

func TestInvalidHTTPFaultIsRefused(t *testing.T) {
	for field, f := range map[string]Fault{
		"form": {}, "status": {Form: gateway.ErrorAfter, Status: 200}, "per_mille": {Form: gateway.CutBody, PerMille: 1001},
	} {
		if err := httpFault.Check(f); err == nil || !strings.Contains(err.Error(), field) {
			t.Errorf("%s: %v", field, err)
		}
	}
}

func TestOneRunHasEveryHTTPFormThatItsSpecAllows(t *testing.T) {
	g := services("a b")
	g.Services.Simulated = true
	const over = 15 * time.Second
	for spec, want := range map[string][]string{
		"http:a": httpForms, "http:cut-body:a": {gateway.CutBody}, "http:a:status=429": {gateway.ErrorBefore},
	} {
		for seed := range uint64(20) {
			s := scheduleOf("HTTP faults", seed, g, []string{spec}, over, newComposed())
			var forms []string
			for _, f := range s {
				if !slices.Contains(forms, f.Form) {
					forms = append(forms, f.Form)
				}
			}
			if err := s.Validate(g, s.Phase(over)); err != nil || !slices.Equal(forms, want) {
				t.Fatalf("%s, seed %d: forms %q, error: %v", spec, seed, forms, err)
			}
			if !slices.ContainsFunc(s[:len(want)], func(f Fault) bool { return f.For >= 2*time.Second }) {
				t.Errorf("%s, seed %d: the first round has no long fault", spec, seed)
			}
		}
	}
}
