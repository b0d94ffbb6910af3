package maelstrom

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/guest"
	"faultlab/nodes/cluster/process"
)

var glomers = []string{"start/go/go.mod", "start/go/node.go", "../../cmd/testdata/glomers/*.go"}

func losing(types ...string) nemesis.Fault {
	return nemesis.Fault{Kind: "loss", For: 2 * time.Second, Quality: &nodes.Quality{LossPerMille: 1000}, Types: types}
}

// underFault runs a program for a short time with one fault.
func underFault(t *testing.T, l labs.Lab, o labs.Options, f nemesis.Fault, program ...string) (*labs.Run, history.Window) {
	t.Helper()
	o.Seed, o.Nodes, o.Rate, o.Time = 1, 2, 20, 3*time.Second
	o.Plan, o.Program = nemesis.Schedule{f}, program
	run, err := labs.Do(t.Context(), l, o)
	if err != nil {
		t.Fatal(err)
	}
	if len(run.History.Windows) != 1 {
		t.Fatalf("%v: %s", run.History.Windows, run.Reason)
	}
	return run, run.History.Windows[0]
}

func servedDuring(run *labs.Run, w history.Window) bool {
	return slices.ContainsFunc(run.History.Ops, func(op history.Op) bool {
		return op.Outcome == history.OK && op.Call > w.Surely().Start && op.Return < w.Surely().End
	})
}

func TestMessageTypesOfSimulatedPrograms(t *testing.T) {
	program := builtFor(t, wasm, glomers...)
	o := labs.Options{On: "sim", DiskModel: "strict", Start: func(s nodes.Spec) (labs.Cluster, error) { return guest.Start(s) }}
	for node, want := range map[string]history.Verdict{"direct": history.Pass, "direct-once": history.Fail} {
		if run, _ := underFault(t, BroadcastLab(), o, losing("100%/1"), program, node); run.Verdict != want {
			t.Errorf("%s: %s (%s)", node, run.Verdict, run.Reason)
		}
	}

	for name, want := range map[string]bool{"seq-kv": false, "100%/1": true} {
		if run, w := underFault(t, GCounter(), o, losing(name), program, "counter"); servedDuring(run, w) != want {
			t.Errorf("loss of %s: served is not %t", name, want)
		}
	}
	late := nemesis.Fault{Kind: "slow", For: 2 * time.Second, Quality: &nodes.Quality{Delay: 2 * time.Second}, Types: []string{"services.100%/1"}}
	run, w := underFault(t, GCounter(), o, late, program, "counter")
	if servedDuring(run, w) || !slices.Contains(w.Types, "seq-kv.read_ok") || slices.Contains(w.Types, "seq-kv.read") {
		t.Errorf("the sample did not delay exactly the replies: %v", w.Types)
	}

	run, _ = underFault(t, GCounter(), o, losing("seq-kv.cass"), program, "counter")
	if run.Verdict != history.Undetermined || !strings.Contains(run.Reason, "nearest observed: seq-kv.cas,") {
		t.Errorf("a mistyped type: %s (%s)", run.Verdict, run.Reason)
	}

	for _, f := range []nemesis.Fault{ // these nodes send no messages to each other
		{Kind: "kill", For: time.Second, Nodes: run.Topology.IDs()[:1], When: []string{"3 any-messages"}},
		{Kind: "kill", For: time.Second, Step: &nemesis.Step{Name: "message=seq-kv.cas_ok"}},
	} {
		if _, w := underFault(t, GCounter(), o, f, program, "counter"); len(w.Down) != 1 {
			t.Errorf("%s: %+v", f, w)
		}
	}
}

// The nodes of this counter exchange messages only with a service.
func TestServicesAreAffectedOnlyOnRequest(t *testing.T) {
	base := labs.Options{
		Seed: 1, Nodes: 2, Rate: 20, Time: 6 * time.Second, Program: []string{builtFor(t, wasm, glomers...), "counter"},
		On: "sim", DiskModel: "strict", Start: func(s nodes.Spec) (labs.Cluster, error) { return guest.Start(s) },
	}
	do := func(o labs.Options) (run *labs.Run, hit bool) {
		t.Helper()
		run, err := labs.Do(t.Context(), GCounter(), o)
		if err != nil {
			t.Fatal(err)
		}
		return run, slices.ContainsFunc(run.History.Windows, func(w history.Window) bool { return w.Took })
	}

	o := base
	o.Nemesis = []string{"all", "slow"}
	var sampled []uint64
	for o.Seed = 1; o.Seed <= 100; o.Seed++ {
		s, _, err := labs.Plan(GCounter(), o)
		if err != nil {
			t.Fatal(err)
		}
		if len(s) > 0 && len(s[0].Types) > 0 {
			sampled = append(sampled, o.Seed)
			if s[0].Quality.Jitter > 2*time.Second {
				t.Errorf("seed %d: %s", o.Seed, s[0])
			}
		}
	}
	if len(sampled) == 0 {
		t.Fatal("all,slow has no sample of message types")
	}
	o.Seed = sampled[0]
	if run, hit := do(o); hit || run.Verdict != history.Pass || run.Ineffective != "" || len(run.MissedFaults()) != 1 {
		t.Errorf("all,slow: %s (%s%s) with %+v", run.Verdict, run.Reason, run.Ineffective, run.History.Windows)
	}

	for specs, size := range map[string]int{"message-types,slow": 2, "slow:types=seq-kv": 1, "loss:types=seq-kv": 1} {
		o := base
		o.Nemesis = strings.Split(specs, ",")
		o.Nodes = size
		if run, hit := do(o); !hit {
			t.Errorf("%s hit no message: %+v", specs, run.History.Windows)
		}
	}

	for _, cue := range []string{"message", "rare-event"} {
		o := base
		o.Rate = 1 // some types of message then first occur late enough to be rare
		o.Plan = nemesis.Schedule{{Kind: "kill", For: time.Second, Nodes: []nodes.ID{"n1"}, When: []string{cue}}}
		if run, hit := do(o); hit {
			t.Errorf("the cue %s counted a message of the service: %+v", cue, run.History.Windows)
		}
	}
}

func TestMessageTypesOfProcesses(t *testing.T) {
	t.Parallel()
	o := labs.Options{On: "process", Real: true, Start: func(s nodes.Spec) (labs.Cluster, error) { return process.Start(s) }}
	run, w := underFault(t, GCounter(), o, losing("seq-kv"), built(t, glomers...), "counter")
	if servedDuring(run, w) || !w.Took && len(run.History.Stalls) == 0 {
		t.Errorf("the service stayed reachable: %+v", w)
	}
}
