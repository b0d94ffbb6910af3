package nemesis

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func (c *fake) Stopping(nodes.ID) bool { return false }
func (c *fake) CutShort(id nodes.ID)   { c.does("cut short %s", id) }

// A slowToStop is a cluster whose nodes exit 5 s after their stop signal.
type slowToStop struct {
	*composed
	exits map[nodes.ID]time.Duration
}

func (c slowToStop) Stop(ctx context.Context, id nodes.ID) error {
	c.exits[id] = c.now + 5*time.Second
	return c.composed.Stop(ctx, id)
}

func (c slowToStop) Stopping(id nodes.ID) bool { return c.now < c.exits[id] }

// playSlowStops returns the actions of a schedule other than kills, and its player.
func playSlowStops(t *testing.T, g Ground, s Schedule) (string, *Player) {
	c := slowToStop{newComposed(), map[nodes.ID]time.Duration{}}
	target := c.target()
	target.Cluster, target.Ground = c, g
	p := Play(t.Context(), target, s, 0, func(int, Window) {})
	c.run(time.Minute)
	return strings.Join(only(c.lines, func(line string) bool { return !strings.Contains(line, "kill") }), "; "), p
}

func TestStopLastsUntilTheExitAndDelaysLaterFaults(t *testing.T) {
	g := services("a b")
	g.Services.Faults = map[string][]Action{"deploy": {{Fault: "kill:a:graceful=true"}}}
	const (
		stop  = "{kind: kill, graceful: true, nodes: [a], at: 0s"
		pause = "{kind: pause, nodes: [b], at: 3s, for: 1s}"
	)
	for _, c := range []struct {
		faults, want string
		delay        time.Duration
	}{
		{stop + ", for: 2s}, " + pause, "0s stop a; 2s cut short a; 2s boot a; 3s pause b; 4s resume b", 0},
		{stop + ", for: 2s, until_exit: true}, " + pause, "0s stop a; 5s boot a; 6s pause b; 7s resume b", 3 * time.Second},
		{stop + ", for: 8s, until_exit: true}", "0s stop a; 8s boot a", 0},
		{
			"{kind: rolling-restart, nodes: [a, b], at: 0s, for: 5s, until_exit: true}",
			"0s stop a; 5s boot a; 6s stop b; 11s boot b", 7 * time.Second,
		},
		{
			"{kind: rolling-restart, nodes: [a], at: 0s, for: 2s, until_exit: true}, " + pause,
			"0s stop a; 5s boot a; 7.001s pause b; 8.001s resume b", 4 * time.Second,
		},
		{"{kind: rolling-restart, nodes: [a], at: 0s, for: 2s}", "0s stop a; 2s cut short a; 2s boot a", 0},
		{"{kind: deploy, at: 0s, for: 2s, until_exit: true}", "0s stop a; 5s boot a", 3 * time.Second},
		{"{kind: deploy, at: 0s, for: 2s}", "0s stop a; 2s cut short a; 2s boot a", 0},
	} {
		got, p := playSlowStops(t, g, planned(t, g, "["+c.faults+"]"))
		active, delay := p.Stopping()
		if got != c.want || active || (delay-c.delay).Abs() > waitStep {
			t.Errorf("%s: got %q with a delay of %s, want %q", c.faults, got, delay, c.want)
		}
	}
}

// A neverReady is a cluster whose nodes never pass their health checks.
type neverReady struct{ *composed }

func (neverReady) Readiness(nodes.ID) (func() bool, func()) {
	return func() bool { return false }, func() {}
}

func TestRollingRestartGivesUpOnALastNodeThatIsNeverReady(t *testing.T) {
	c, g := neverReady{newComposed()}, services("a b")
	target := c.target()
	target.Cluster, target.Ground = c, g
	s := planned(t, g, "[{kind: rolling-restart, nodes: [a], at: 0s, for: 2s, until_exit: true}]")
	p := Play(t.Context(), target, s, 0, func(int, Window) {})
	c.run(time.Minute)
	if active, delay := p.Stopping(); active || (2*time.Second+delay-readyWait).Abs() > waitStep {
		t.Errorf("the fault is active: %t, with a delay of %s", active, delay)
	}
}

func TestScheduleWithCuesWaitsForAStopAndReplaysExactly(t *testing.T) {
	g := services("a b")
	stop := Fault{Kind: kill.Name, Graceful: true, UntilExit: true, Nodes: members("a"), For: time.Second, Until: []string{"2s"}}
	for _, next := range []Fault{{At: time.Second}, {At: 2 * time.Second}, {At: 2 * time.Second, When: []string{"1s"}}} {
		next.Kind, next.Nodes, next.For = pause.Name, members("b"), time.Second
		first, p := playSlowStops(t, g, Schedule{stop, next})
		record := p.Played()
		if !strings.HasPrefix(first, "0s stop a; 5s boot a; ") || record[1].At <= 5*time.Second || record[1].For != time.Second {
			t.Errorf("%v: the faults did %q", next, first)
		}
		if again, p := playSlowStops(t, g, record); again != first || !reflect.DeepEqual(p.Played(), record) {
			t.Errorf("%v: the run did %q, and its replay %q", next, first, again)
		}
	}
}

func TestGeneratedStopLastsUntilTheExitUnlessItsSpecHasADuration(t *testing.T) {
	g := services("a b")
	g.Services.Faults = map[string][]Action{
		"deploy": {{Fault: "rolling-restart:a"}}, "hasty": {{Fault: "rolling-restart:a", For: time.Second}},
	}
	for spec, want := range map[string]bool{
		"rolling-restart": true, "rolling-restart:a": true, "kill:graceful=true": true, "deploy": true,
		"rolling-restart:for=3s": false, "kill:graceful=true:for=3s": false, "kill": false, "hasty": false, "deploy:for=3s": false,
	} {
		s := drawnOver(t, g, 1, time.Minute, spec)
		if len(s) == 0 || slices.ContainsFunc(s, func(f Fault) bool { return f.UntilExit != want }) {
			t.Errorf("%s: got %+v", spec, s)
		}
	}
}
