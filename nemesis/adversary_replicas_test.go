package nemesis

import (
	"bytes"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// withKnobs is a cluster for which restarts with other knobs can be generated, but not played.
type withKnobs struct {
	*fake
	retuner
}

// ofDesign returns the targets of a built-in design. The run has set the knob "pinned".
func ofDesign() Ground {
	g := nine()
	g.MessageTypes = slices.Concat(appendTypes, failoverTypes)
	g.Knobs = []nodes.Knob{nodes.IntKnob("batch", 8, 1, 64, ""), nodes.IntKnob("pinned", 8, 1, 64, "")}
	g.Topology.Knobs = map[string]int64{"pinned": 2}
	return g
}

func replicaRow(name string, seed uint64, g Ground, over time.Duration) Schedule {
	return scheduleOf(name, seed, g, []string{"loss", "slow", "kill", "wipe"}, over, withKnobs{fake: newFake()})
}

func TestReplicaRowsWriteValidPlans(t *testing.T) {
	for _, name := range []string{"changed knobs", "lost or late Raft messages", "repeated wipes"} {
		for seed := range uint64(40) {
			g, over := ofDesign(), time.Duration(1+2*seed)*time.Second
			g.Scale.Outage = time.Duration(seed%2) * time.Hour
			s := replicaRow(name, seed, g, over)
			if err := s.Validate(g, s.Phase(over)); err != nil || len(s) == 0 {
				t.Errorf("%s, seed %d: %v in %v", name, seed, err, s)
			}
		}
	}
}

func TestLongRunLosesAppendsButNoHeartbeatsForOver20Seconds(t *testing.T) {
	g := ofDesign()
	g.Scale.Outage = time.Hour
	for seed := range uint64(10) {
		f := replicaRow("lost or late Raft messages", seed, g, time.Minute)[0]
		if f.Kind != loss.Name || f.For < 25*time.Second || len(f.Types) != 1 || !slices.Contains(appendTypes, f.Types[0]) {
			t.Errorf("seed %d starts with %v", seed, f)
		}
	}
}

func TestRowOfWipesHitsOneNodeTwice(t *testing.T) {
	s := replicaRow("repeated wipes", 1, ofDesign(), time.Minute)
	if len(s) < 2 || s[0].Kind != wipe.Name || s[1].Kind != wipe.Name || !slices.Equal(s[0].Nodes, s[1].Nodes) {
		t.Errorf("the schedule is %v", s)
	}
}

func TestRowOfKnobsRestartsSingleNodesAndAllButKeepsPinnedKnobs(t *testing.T) {
	sizes := map[int]bool{}
	for seed := range uint64(5) {
		s := replicaRow("changed knobs", seed, ofDesign(), time.Minute)
		for _, f := range only(s, func(f Fault) bool { return len(f.Set) > 0 }) {
			sizes[len(f.Nodes)] = true
			if len(f.Set) > 1 || !strings.HasPrefix(f.Set[0], "batch=") {
				t.Errorf("seed %d has %v", seed, f)
			}
		}
		var file bytes.Buffer
		if err := WriteYAML(&file, s); err != nil {
			t.Fatal(err)
		}
		if read, err := ReadPlan(&file); err != nil || !reflect.DeepEqual(read, s) {
			t.Errorf("seed %d: the saved plan is %v, %v", seed, read, err)
		}
	}
	if !sizes[1] || !sizes[9] {
		t.Errorf("the restarts have these numbers of nodes: %v", sizes)
	}
}

func TestInvalidSetIsRejected(t *testing.T) {
	for fields, want := range map[string]string{
		"kind: kill, set: batch=2":    "<nil>",
		"kind: kill, set: [layout=2]": "use one of batch, pinned",
		"kind: pause, set: [batch=2]": "only kill",
	} {
		s, err := ReadPlan(strings.NewReader("format: 1\nfaults: [{at: 1s, for: 1s, nodes: [a1], " + fields + "}]"))
		if err == nil {
			err = s.Validate(ofDesign(), time.Minute)
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", fields, err, want)
		}
	}
	f := Fault{Kind: kill.Name, For: time.Second, Nodes: nine().Topology.IDs(), Set: []string{"batch=2"}}
	if why := f.Refused(newFake(), ofDesign()); why != noRetuning {
		t.Errorf("on a runtime without knobs: %q", why)
	}
	if err := (Schedule{f}).Validate(nine(), time.Minute); err == nil {
		t.Error("nodes without knobs accept the fault")
	}
}
