package labs_test

import (
	"errors"
	"maps"
	"regexp"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// twoPauses returns the options of a plan whose second fault waits for a cue.
func twoPauses(cue string) labs.Options {
	o := options()
	o.Plan = nemesis.Schedule{
		{Kind: "pause", Nodes: []nodes.ID{"n1"}, At: time.Second, For: time.Millisecond},
		{Kind: "pause", Nodes: []nodes.ID{"n1"}, At: 2 * time.Second, For: time.Millisecond, When: []string{cue}},
	}
	return o
}

func TestPlanThatMissesACueIsUnknownAndSoIsItsReplay(t *testing.T) {
	lab := register.Lab()
	for cue, want := range map[string]history.Verdict{"ack": history.Pass, "99999 acks": history.Undetermined} {
		run := do(t, twoPauses(cue))
		o := reloaded(t, run, lab).Again()
		o.Start = start
		again := do(t, o)
		if run.Verdict != want || !maps.Equal(repeated(t, lab, run), repeated(t, lab, again)) {
			t.Errorf("%s: got %s (%s), and %s in the replay", cue, run.Verdict, run.Reason, again.Verdict)
		}
	}
}

func TestCuesMayUseAllTimeOfABoundedRun(t *testing.T) {
	o := twoPauses("8s")
	o.Real, o.On = true, "process"
	o.Plan[1].Until = []string{"1m"}
	if run := mustDo(t, bounded(), o); len(run.Schedule) != 2 || run.Shortened() != "" {
		t.Errorf("got %v, with the note %q", run.Schedule, run.Shortened())
	}
}

func TestReadsCountAsAcksOnlyIfNoWriteIsAttempted(t *testing.T) {
	for attempted, want := range map[bool]int{false: 2, true: 1} {
		lab := register.Lab()
		lab.Writes = func(op *history.Op) bool { _, put := op.In.(register.Put); return put && attempted }
		lab.Outcome = func(in, _ any) history.Outcome {
			if _, put := in.(register.Put); put {
				return history.Unknown
			}
			return history.OK
		}
		if run := mustDo(t, lab, twoPauses("ack")); len(run.Schedule) != want {
			t.Errorf("writes attempted: %t; got %v", attempted, run.Schedule)
		}
	}
}

func TestAdversaryRefusesANamedFaultThatItCannotUse(t *testing.T) {
	_, _, err := labs.Plan(register.Lab(), options("adversary", "kill", "pause:for=2s"))
	if !errors.As(err, new(*labs.Unsupported)) || !strings.HasPrefix(err.Error(), "pause:for=2s: ") {
		t.Errorf("got %v", err)
	}
}

func TestAllLeavesSeedsToFaultsThatTheAdversaryCannotUse(t *testing.T) {
	most := 11 // one seed has timed faults in any case
	for _, faults := range []string{"kill pause", "kill pause kill:n1", "pause kill:n1"} {
		lab := register.Lab()
		lab.Faults = strings.Fields(faults)
		lab.Ground = func(t nodes.Topology) nemesis.Ground {
			return nemesis.Ground{Topology: t, Services: &nemesis.Services{Simulated: true}}
		}
		o, cued := options("all"), 0
		for o.Seed = 1; o.Seed <= 12; o.Seed++ {
			if s, _, err := labs.Plan(lab, o); err != nil {
				t.Fatal(err)
			} else if s.Cued() {
				cued++
			}
		}
		if cued < 4 || cued > most {
			t.Errorf("%s: the adversary has %d of 12 seeds, want 4 to %d", faults, cued, most)
		}
		most = cued - 1 // the next list has a larger share of such faults
	}
}

func TestShrinkingKeepsTheAssumptionOfADroppedFault(t *testing.T) {
	o := options()
	o.Bug = "ack-before-sync"
	for i, assume := range []string{"actor=n1", "leader=n1", "", "same", "same"} {
		o.Plan = append(o.Plan, nemesis.Fault{
			Kind: "pause", Nodes: []nodes.ID{"n1"}, At: time.Duration(i) * time.Second, For: time.Millisecond,
			Assume: assume,
		})
	}
	o.Plan[4].Kind = "power-loss"
	run := do(t, o)
	for ; run.Verdict != history.Fail && o.Seed < 40; run = do(t, o) {
		o.Seed++
	}
	least, err := labs.Shrink(t.Context(), register.Lab(), run, start, nil)
	if err != nil || least == nil {
		t.Fatal(least, err)
	}
	if s := least.Schedule; len(s) != 1 || s[0].Assume != "leader=n1" {
		t.Errorf("got %#v", s)
	}
	s := o.Plan.Without(func(i int) bool { return i == 1 })
	if s[1].Assume != "" || s[2].Assume != "leader=n1" || s[3].Assume != "same" {
		t.Errorf("only the next fault with an assumption may inherit it: %#v", s)
	}
}

func TestAdversaryIgnoresTheDurationsInALabsOwnList(t *testing.T) {
	lab := register.Lab()
	lab.Faults = []string{"kill:for=9s"}
	s, _, err := labs.Plan(lab, options("adversary"))
	if err != nil || !s.Cued() || s[0].Kind != "kill" {
		t.Errorf("got %v, %v", s, err)
	}
}

func TestMissedStepOrCueIsNamedInTheRunAndItsReplay(t *testing.T) {
	const pause, unknown = "{kind: pause, nodes: [n1], at: 1s, for: 1ms, ", history.Undetermined
	lab := register.Lab()
	for _, test := range []struct {
		fault   string
		verdict history.Verdict
		note    string
	}{
		{pause + "when: 99999 acks}", unknown, `^the plan stopped: the cue "99999 acks" .*observed: \d+ of "ack"`},
		{pause + "when: 1h}", unknown, `raise --time`},
		{pause + "step: {name: put, nth: 99999}}", unknown, `fault 1: the step "put" .* 99999 times .*observed: \d+ of "put"`},
		{pause + "step: {name: get, within: 1ns}}", unknown, `the step "get" did not come during the wait`},
		{pause + "step: put}", history.Pass, `^$`},
		{"{kind: pause, nodes: [n1], at: 8s, for: 1ms, until: 99999 acks}", history.Pass, `^a fault lasted .*"99999 acks"`},
		{"{kind: manual, form: request, at: 1s, nodes: [n1], request: any}", history.Pass, `^$`},
	} {
		plan, err := nemesis.ReadPlan(strings.NewReader("format: 1\nfaults: [" + test.fault + "]"))
		if err != nil {
			t.Fatal(err)
		}
		o := options()
		o.Plan = plan
		run := do(t, o)
		note := strings.Join(run.Skipped, "; ")
		if run.Verdict != test.verdict || !regexp.MustCompile(test.note).MatchString(note) || run.Verdict == unknown && run.Reason != note {
			t.Errorf("%s: got %s (%s), with the note %q", test.fault, run.Verdict, run.Reason, note)
		}
		o = reloaded(t, run, lab).Again()
		o.Start = start
		if again := do(t, o); !maps.Equal(repeated(t, lab, run), repeated(t, lab, again)) {
			t.Errorf("%s: the replay differs: %s (%s)", test.fault, again.Verdict, again.Reason)
		}
	}
}
