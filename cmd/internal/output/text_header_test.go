package output

import (
	"context"
	"strings"
	"testing"
	"time"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func TestTheHeaderStatesTheFaultPhaseThatReallyRan(t *testing.T) {
	lab := register.Lab()
	lab.Defaults.WarmUp = time.Second
	topology, err := lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	pause := func(at time.Duration) nemesis.Fault {
		return nemesis.Fault{Kind: "pause", Form: "one", At: at, For: time.Second, Nodes: []nodes.ID{topology.IDs()[0]}}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	run, err := labs.Do(ctx, lab, labs.Options{
		Seed: 1, Time: time.Minute, Plan: nemesis.Schedule{pause(time.Second), pause(50 * time.Second)},
		Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
		Hooks: labs.Hooks{Tick: func(now, _ time.Duration, _ int) {
			if now >= 5*time.Second {
				cancel()
			}
		}},
	})
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	if err := textRun(&out, terminal.Screen{Width: 200}, Run{Run: run}); err != nil {
		t.Fatal(err)
	}
	if header, _, _ := strings.Cut(out.String(), "\n\n"); !strings.Contains(header, "\n4s of load with 1 of 2 faults") {
		t.Errorf("the header is %q", header)
	}
}
