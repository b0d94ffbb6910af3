package labs_test

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

func TestConflictingClientsSendTogetherAtTheUsualRate(t *testing.T) {
	fault := tenSecondsOf("client", "conflict", "n1")
	run, _ := runClientFaults(t, labWithClientForms(nil), fault)
	target, _ := run.Topology.Member("n1")
	ops, together := run.History.Ops, 0
	for i, op := range ops[1:] {
		if op.Call != ops[i].Call || op.Phase == history.Final {
			continue
		}
		together++
		if op.Region != target.Region || op.Call < 2*time.Second || op.Call > 13*time.Second {
			t.Errorf("%+v is outside the fault, and was sent together with another request", op)
		}
	}
	rounds := 10 * run.Options.Rate / run.Options.Clients
	if together < rounds/3 || together > 2*rounds/3 {
		t.Errorf("%d of %d rounds had no spread, want about half", together, rounds)
	}
	usual, _ := runClientFaults(t, labWithClientForms(nil), tenSecondsOf("client", "sticky", "n1"))
	if want := len(usual.History.Ops); len(ops) < want*9/10 || len(ops) > want*11/10 {
		t.Errorf("got %d operations, want about %d", len(ops), want)
	}
}

// A choosingLoad counts the random numbers that its clients get.
type choosingLoad struct {
	labs.Workload
	chosen map[uint64]int
}

func (w choosingLoad) Next(c *labs.Client, phase history.Phase) (labs.Request, bool) {
	w.chosen[c.Contender().Rand.Uint64()]++
	return w.Workload.Next(c, phase)
}

func TestOnlyConflictingClientsShareChoices(t *testing.T) {
	for form, want := range map[string]bool{"conflict": true, "sticky": false} {
		lab, chosen := labWithClientForms(nil), map[uint64]int{}
		workload := lab.Workload
		lab.Workload = func(t nodes.Topology, r *rand.Rand) labs.Workload { return choosingLoad{workload(t, r), chosen} }
		runClientFaults(t, lab, tenSecondsOf("client", form, "n1"))
		shared := 0
		for _, clients := range chosen {
			shared += clients - 1
		}
		if shared > 10 != want {
			t.Errorf("%s: %d choices were shared", form, shared)
		}
	}
}

func TestConflictingRequestsCountForAvailability(t *testing.T) {
	lab := labWithClientForms(nil)
	lab.Guarantees = func(topology nodes.Topology) []labs.Guarantee {
		target, _ := topology.Member("n1")
		return []labs.Guarantee{{ID: "A1", Under: []string{"kill"}, Checker: checker.Availability{
			When: func(f checker.Faults) bool { return len(f.Active) == 1 },
			Of:   func(op *history.Op, _ checker.Faults) bool { return op.Region == target.Region }, PerMille: 1000,
		}}}
	}
	run, marked := runClientFaults(t, lab, tenSecondsOf("kill", "one", "n1"), tenSecondsOf("client", "conflict", "n1"))
	if run.Verdict != history.Fail || len(marked) > 0 {
		t.Errorf("got %s, with %d exempt operations: %s", run.Verdict, len(marked), run.Judged[0].Reason)
	}
}

func TestPresetConflictsNeedsAWorkloadThatSupportsIt(t *testing.T) {
	o := labs.Options{Seed: 1, Start: simulated, Nemesis: []string{"conflicts"}}
	_, _, err := labs.Plan(register.Lab(), o)
	if !errors.As(err, new(*labs.Unsupported)) {
		t.Errorf("without support, got %v", err)
	}
	run, err := labs.Do(t.Context(), labWithClientForms(nil), o)
	if err != nil {
		t.Fatal(err)
	}
	for _, w := range run.History.Windows {
		if w.Form == "conflict" && len(w.Nodes) == run.Options.Clients {
			return
		}
	}
	t.Errorf("no fault hit all clients: %+v", run.History.Windows)
}

func TestPresetConflictsIsUnknownWithOneClient(t *testing.T) {
	o := labs.Options{Seed: 1, Start: simulated, Nemesis: []string{"conflicts"}, Clients: 1}
	run, err := labs.Do(t.Context(), labWithClientForms(nil), o)
	if err != nil {
		t.Fatal(err)
	}
	if run.Whole != history.Undetermined || run.Chance || !strings.Contains(run.Reason, "two clients") {
		t.Errorf("got %s (%s), by chance: %t", run.Whole, run.Reason, run.Chance)
	}
}
