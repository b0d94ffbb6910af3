package nemesis

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/internal/situations"
	"faultlab/nodes"
)

// scheduleOf returns a schedule of the row with a name, or nil if that row is impossible.
func scheduleOf(name string, seed uint64, g Ground, specs []string, over time.Duration, cluster any) (s Schedule) {
	for _, f := range situations.Families() {
		for _, row := range Situations(f.Name, g, specs, over, cluster) {
			if row.Name == name {
				s, _ = row.Draw(rand.New(rand.NewPCG(seed, 0)), seed)
			}
		}
	}
	return s
}

// family returns a generator like [Adversary] for one family.
func family(name string) func(*rand.Rand, Ground, []string, time.Duration, any) (Schedule, []string) {
	return func(r *rand.Rand, g Ground, specs []string, over time.Duration, cluster any) (Schedule, []string) {
		return newAdversary(seedOf(r), g, specs, over, cluster).anyOf(name)
	}
}

// withSites is a cluster for which sweeps can be generated, but not played.
type withSites struct {
	*composed
	sited
}

func TestEveryRowWritesValidPlansForAnyNumberOfNodes(t *testing.T) {
	_, specs := simulated()
	specs = slices.Concat(specs, corruptionSpecs, []string{"clog", "stall", "reset", "disk:full", "compact", "clock"})
	specs = append(specs, "http:a", "half-open", "half-open:a:outlast=true", "rolling-restart", "rolling-restart:a", "wipe")
	const over = 20 * time.Second
	for seed, names := range []string{"a", "a b", "a b c", "a b c d e"} {
		g := services(names)
		g.Services.Simulated, g.Services.Functions = true, []string{"compact"}
		g.Services.Faults = map[string][]Action{"compact": {{Call: "compact", On: []string{Any}}}}
		g.Scale = Scale{Outage: time.Hour, Offset: time.Hour}
		g.ClientForms = []string{Conflict}
		g.Helpers = []nodes.ID{"lin-kv"}
		seen := map[string]bool{}
		ofDesigns := []string{situations.Steps, situations.MessageTypes, situations.Replicas, situations.Procedures}
		for _, f := range only(situations.Families(), func(f situations.Family) bool { return !slices.Contains(ofDesigns, f.Name) }) {
			rows := Situations(f.Name, g, specs, over, withSites{composed: newComposed()})
			if len(rows) == 0 && len(g.Topology.Members) >= 3 {
				t.Errorf("the family %s has no row for %s", f.Name, names)
			}
			for _, row := range rows {
				s, _ := row.Draw(rand.New(rand.NewPCG(uint64(seed), 0)), 0)
				if err := s.Validate(g, s.Phase(over)); err != nil || len(s) == 0 || seen[row.Name] {
					t.Errorf("%s on %s: %d faults, a duplicate name: %t, error: %v", row.Name, names, len(s), seen[row.Name], err)
				}
				seen[row.Name] = true
			}
		}
	}
}

func TestSimpleRowRepeatsOneFault(t *testing.T) {
	g, specs := simulated()
	for name, matches := range map[string]func(Fault) bool{
		"power loss of all": func(f Fault) bool {
			widensFsync := f.Kind == disk.Name && f.For < 200*time.Millisecond // see adversary.tearLogs
			return (f.Kind == powerLoss.Name || widensFsync) && len(f.Nodes) == 3
		},
		"leader's disk stalls": func(f Fault) bool { return f.Kind == disk.Name && f.Damage.Delay >= 2*time.Second },
	} {
		for seed := range uint64(5) {
			s := scheduleOf(name, seed, g, specs, 30*time.Second, newComposed())
			s = only(s, func(f Fault) bool { return f.Kind != slow.Name && f.Kind != starve.Name })
			if len(s) < 4 || len(only(s, matches)) < len(s) {
				t.Errorf("%s, seed %d: %v", name, seed, s)
			}
		}
	}
}

func TestPowerLossesOfAllServersRepeatedlyInterruptAnFsync(t *testing.T) {
	_, specs := simulated()
	// longestSeries counts the consecutive power losses of all nodes whose wait has an fsync.
	longestSeries := func(s Schedule, g Ground) (longest int) {
		series, cued := 0, false
		for _, f := range s {
			cued = cued || strings.Contains(fmt.Sprint(f.When, f.Until), cueFsync)
			if f.Kind != powerLoss.Name {
				continue
			}
			series++
			if !cued || len(f.Nodes) < len(g.Topology.Members) {
				series = 0
			}
			longest, cued = max(longest, series), false
		}
		return longest
	}
	for _, c := range []struct {
		row, names string
		tears      bool
	}{{"power loss of all", "a b c", true}, {"power loss", "a", true}, {"power loss", "a b c", false}} {
		g := services(c.names)
		g.Services.Simulated = true
		for seed := range uint64(5) {
			s := scheduleOf(c.row, seed, g, specs, 30*time.Second, newComposed())
			if n := longestSeries(s, g); n >= 8 != c.tears {
				t.Errorf("%s on %s, seed %d: %d consecutive power losses interrupt an fsync", c.row, c.names, seed, n)
			}
			if !reflect.DeepEqual(s, scheduleOf(c.row, seed, g, specs, 30*time.Second, newComposed())) {
				t.Errorf("%s on %s: seed %d has two schedules", c.row, c.names, seed)
			}
		}
	}
}

// Released assignments on Raft have the public seed 4, so that students see the mistakes that need a re-election.
func TestSeedFourOfTheAdversaryReelectsALeaderOfFivePrograms(t *testing.T) {
	g := nine().among(nine().Topology.IDs()[:5])
	for _, specs := range [][]string{{"partition", "clog", "slow"}, {"power-loss", "kill", "partition", "clog", "slow"}} {
		var rows []situations.Row
		var names []string
		for _, f := range only(situations.Families(), func(f situations.Family) bool { return f.Preset == "adversary" }) {
			for _, s := range Situations(f.Name, g, specs, 20*time.Second, newFake()) {
				rows = append(rows, situations.Row{Family: f.Name, Share: f.Program, Weight: s.Weight})
				names = append(names, s.Name)
			}
		}
		if got := names[situations.NewPicker(rows, 4).Next().Row]; got != "re-elected leader" {
			t.Errorf("with %v, seed 4 has %q", specs, got)
		}
	}
}

func TestLongRowsCrashNodesDuringPartitionsAndClockJumps(t *testing.T) {
	g, specs := simulated()
	g.Scale = Scale{Outage: time.Hour, Offset: time.Hour}
	for name, kind := range map[string]string{"outages of all lengths": partition.Name, "clock leaps": clock.Name} {
		overlaps := 0
		for seed := range uint64(10) {
			s := scheduleOf(name, seed, g, append(specs, clock.Name), time.Minute, newComposed())
			if err := s.Validate(g, s.Phase(time.Minute)); err != nil {
				t.Errorf("%s, seed %d: %v", name, seed, err)
			}
			for i, f := range s[1:] {
				if slices.Contains(crashes, f.Kind) && s[i].Kind == kind && f.end() < s[i].end() {
					overlaps++
				}
			}
		}
		if overlaps == 0 {
			t.Errorf("%s: no node crashes during a %s", name, kind)
		}
	}
}

func TestSomeTacticsAgainstServersAlternateWithPowerLossesOfAll(t *testing.T) {
	g, specs := simulated()
	ofAll := func(f Fault) bool { return f.Kind == powerLoss.Name && len(f.Nodes) == 3 }
	const seeds = 20
	runs := 0
	for seed := range uint64(seeds) {
		if slices.ContainsFunc(scheduleOf("moving quorum", seed, g, specs, time.Minute, newComposed()), ofAll) {
			runs++
		}
	}
	if runs == 0 || runs == seeds {
		t.Errorf("%d of %d runs have a power loss of all servers", runs, seeds)
	}
}

func TestRestartOfAllServersWaitsUntilEveryNodeHasCaughtUp(t *testing.T) {
	g, specs := simulated()
	specs = only(specs, func(spec string) bool { return spec == partition.Name || spec == powerLoss.Name })
	restarts := 0
	for seed := range uint64(20) {
		for _, f := range scheduleOf("moving quorum", seed, g, specs, time.Minute, newComposed()) {
			if f.Kind != powerLoss.Name || len(f.Nodes) < 3 {
				continue
			}
			restarts++
			if !slices.Contains(f.When, cueCaughtUp) {
				t.Errorf("seed %d: %v waits only for %q", seed, f, f.When)
			}
		}
	}
	if restarts == 0 {
		t.Error("no run restarts all servers")
	}
}

func TestOperationsRotateAndOnlyOneRowRestartsAllServers(t *testing.T) {
	g, _ := simulated()
	g.Services.Functions = []string{"compact"}
	g.Services.Faults = map[string][]Action{"compact": {{Call: "compact", On: []string{Any}}}}
	specs := []string{partition.Name, powerLoss.Name, "compact"}
	rows := Situations(situations.Operations, g, specs, 2*time.Minute, newComposed())
	if len(rows) < 2 {
		t.Fatalf("the family has %d rows", len(rows))
	}
	for i, row := range rows {
		for seed := range uint64(10) {
			s, _ := row.Draw(rand.New(rand.NewPCG(seed, 0)), seed)
			has := func(kind string, targets int) bool {
				return slices.ContainsFunc(s, func(f Fault) bool { return f.Kind == kind && len(f.Nodes) == targets })
			}
			last := i == len(rows)-1
			if has(powerLoss.Name, 3) != last {
				t.Errorf("%s, seed %d: restarts all servers: %t", row.Name, seed, !last)
			}
			if rotates := has(partition.Name, 1) && has(powerLoss.Name, 1); !rotates && !last {
				t.Errorf("%s, seed %d lacks the rounds of the other rows: %v", row.Name, seed, s)
			}
		}
	}
}

func TestLateRetrySpansTheIdlePeriod(t *testing.T) {
	g, specs := simulated()
	g.Scale, g.ClientForms = Scale{Outage: time.Hour}, ClientForms
	s := scheduleOf("long idle period", 1, g, specs, time.Minute, newComposed())
	if err := s.Validate(g, s.Phase(time.Minute)); err != nil {
		t.Fatal(err)
	}
	if retry, idle := s[0], s[1]; retry.Form != Retry || retry.At >= idle.At || retry.end() <= idle.end() {
		t.Errorf("%v does not span %v", retry, idle)
	}
}
