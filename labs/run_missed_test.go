package labs_test

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
)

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
