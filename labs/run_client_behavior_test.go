package labs_test

import (
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// An editedLoad changes each request of a workload.
type editedLoad struct {
	labs.Workload
	edit func(*labs.Request)
}

func (w editedLoad) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	r, ok := w.Workload.Next(c, phase)
	w.edit(&r)
	return r, ok
}

// labWithClientForms returns the register with its safety guarantee. The region of its keeper n1 has two clients.
func labWithClientForms(edit func(*labs.Request)) labs.Lab {
	lab := register.Lab()
	workload, keeps := lab.Workload, lab.Guarantees(nodes.Topology{})[:1]
	keeps[0].Class = labs.ClassSafety
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return keeps }
	lab.ClientForms = nemesis.ClientForms
	lab.Writes = isPut
	if edit != nil {
		lab.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload { return editedLoad{workload(t, r), edit} }
	}
	return lab
}

// tenSecondsOf returns a fault that lasts from 2 s to 12 s on the cluster's clock.
func tenSecondsOf(kind, form string, target nodes.ID) nemesis.Fault {
	return nemesis.Fault{Kind: kind, Form: form, At: time.Second, For: 10 * time.Second, Nodes: []nodes.ID{target}}
}

// runClientFaults returns the run of a plan, and the operations that a client fault changed. It checks that no client has
// two operations at once.
func runClientFaults(t *testing.T, lab labs.Lab, plan ...nemesis.Fault) (run *labs.Run, changed []history.Op) {
	t.Helper()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Time: 12 * time.Second, Plan: plan,
		Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	last := map[string]history.Op{}
	for _, op := range run.History.Ops {
		name, _, _ := strings.Cut(op.Client, ".")
		before := last[name]
		if op.Call <= before.Return || before.Outcome == history.Unknown && before.Client == op.Client {
			t.Fatalf("%+v overlaps %+v", op, before)
		}
		last[name] = op
		if op.ClientFault != "" {
			changed = append(changed, op)
		}
	}
	return run, changed
}

func TestStickyClientStaysWithADeadNode(t *testing.T) {
	lab := labWithClientForms(func(r *labs.Request) { r.To = append(r.To, "n2") })
	run, changed := runClientFaults(t, lab, tenSecondsOf("kill", "one", "n2"), tenSecondsOf("client", "sticky", "n2"))
	for _, op := range run.History.Ops {
		stayed := op.Node == "n2" && op.Outcome == history.Unknown
		if stayed != (op.ClientFault == "sticky") {
			t.Fatalf("got %+v", op)
		}
	}
	if len(changed) != 10 || run.Verdict != history.Pass {
		t.Fatalf("got %d requests and the verdict %s; want one per second and a pass", len(changed), run.Verdict)
	}
	dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, lab.System, nil)
	if err != nil {
		t.Fatal(err)
	}
	loaded, _, _, err := labs.Load(dir, []labs.Lab{lab})
	if err != nil || loaded.History.Ops[changed[0].Index] != changed[0] {
		t.Errorf("the saved run lacks %+v: %v", changed[0], err)
	}
}

func TestPatientClientOutwaitsAnOutage(t *testing.T) {
	for kind, want := range map[string]history.Op{
		"pause": {Outcome: history.OK, Return: 12 * time.Second},
		"kill":  {Outcome: history.Unknown, Return: 17 * time.Second},
	} {
		_, changed := runClientFaults(t, labWithClientForms(nil),
			tenSecondsOf(kind, "one", "n1"), tenSecondsOf("client", "patient", "n1"))
		if len(changed) != 1 || changed[0].Outcome != want.Outcome || changed[0].Return.Round(time.Second) != want.Return {
			t.Errorf("%s: got %+v", kind, changed)
		}
	}
}

func TestRetryingClientRepeatsAWriteWhenTheFaultEnds(t *testing.T) {
	_, changed := runClientFaults(t, labWithClientForms(nil), tenSecondsOf("client", "retry", "n1"))
	if len(changed) != 1 || changed[0].Late == nil {
		t.Fatalf("got %+v; want one operation with a missed reply", changed)
	}
	op := changed[0]
	if op.Out != (register.Stored{}) || op.Late.At > 3*time.Second || op.Return < 12*time.Second {
		t.Errorf("got %+v, whose first reply came at %s", op, op.Late.At)
	}
}

func TestClientFaultLeavesUnsuitableRequestsUnchanged(t *testing.T) {
	for form, edit := range map[string]func(*labs.Request){
		"retry":   func(r *labs.Request) { r.Wait = 0 },
		"patient": func(r *labs.Request) { r.Exempt = true },
		"sticky":  func(r *labs.Request) { r.To = []nodes.ID{"n2"} },
	} {
		_, changed := runClientFaults(t, labWithClientForms(edit), tenSecondsOf("client", form, "n1"))
		if len(changed) > 0 {
			t.Errorf("%s changed %+v", form, changed[0])
		}
	}
}

func TestPipeliningClientBoundsItsUnansweredRequests(t *testing.T) {
	_, changed := runClientFaults(t, labWithClientForms(nil),
		tenSecondsOf("kill", "one", "n1"), tenSecondsOf("client", "pipeline", "n1"))
	if len(changed) < 50 || len(changed) > 90 {
		t.Errorf("got %d requests in 10 s; want about 8 per second", len(changed))
	}
}

func TestFirstRequestsUnderAClientFaultEscapeThinning(t *testing.T) {
	thin := tenSecondsOf("kill", "one", "n2")
	thin.Thin = true
	for target, escapes := range map[nodes.ID]bool{"n1": true, "n3": false} {
		run, _ := runClientFaults(t, labWithClientForms(nil), thin, tenSecondsOf("client", "sticky", target))
		perSecond := map[time.Duration]int{}
		for _, op := range run.History.Ops {
			if op.Region == "A" {
				perSecond[op.Call.Truncate(time.Second)]++
			}
		}
		if perSecond[7*time.Second] > 10 != escapes {
			t.Errorf("with the target %s, the clients near n1 sent %v", target, perSecond)
		}
	}
}

func TestRepliesToAPipeliningClientAreChecked(t *testing.T) {
	for stale, want := range map[bool]history.Verdict{false: history.Pass, true: history.Fail} {
		lab := labWithClientForms(nil)
		newNode := lab.System.New
		lab.System.New = func(string) nodes.Node {
			return &laggard{Node: newNode(""), delay: 2 * time.Second, from: 3 * time.Second, to: 5 * time.Second, stale: stale}
		}
		run, _ := runClientFaults(t, lab, tenSecondsOf("client", "pipeline", "n1"))
		if run.Verdict != want {
			t.Errorf("got %s, want %s: %s", run.Verdict, want, run.Judged[0].Reason)
		}
	}
}

func TestClientFaultIsNotBlamedOnTheSystemAndExcusesNothing(t *testing.T) {
	for dead, want := range map[nodes.ID]history.Verdict{"n2": history.Pass, "n1": history.Fail} {
		lab := labWithClientForms(func(r *labs.Request) { r.To, r.Wait = append(r.To, "n2"), 0 })
		lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
			return []labs.Guarantee{{ID: "A1", Under: []string{"kill"}, Checker: checker.Availability{
				When: func(f checker.Faults) bool { return len(f.Active) == 1 },
				Of:   func(*history.Op, checker.Faults) bool { return true }, PerMille: 1000,
			}}}
		}
		run, changed := runClientFaults(t, lab, tenSecondsOf("kill", "one", dead), tenSecondsOf("client", "sticky", dead))
		if run.Verdict != want || !slices.ContainsFunc(changed, func(op history.Op) bool { return op.Out == nil }) {
			t.Errorf("without %s, got %s, want %s: %s", dead, run.Verdict, want, run.Judged[0].Reason)
		}
	}
}
