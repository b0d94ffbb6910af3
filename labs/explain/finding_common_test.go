package explain

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

func TestOnlyCircumstancesOfHalfTheControlsAreCommon(t *testing.T) {
	play := func() Story { // an early acknowledgement, and a restart
		s := &script{Recorder: trace.NewRecorder()}
		reply := s.call("n1", put)
		s.write("n1", "log", put, false)
		reply()
		s.do(nodes.ActionCrash, "n1", nodes.Action{Detail: nodes.Killed})
		s.do(nodes.ActionBoot, "n1", nodes.Action{})
		s.safeGet("n1")
		return s.story()
	}
	for _, test := range []struct {
		controls []Story
		common   bool // the restart
	}{
		{nil, false},
		{[]Story{play(), {}, {}}, false},
		{[]Story{play(), {}}, true},
	} {
		story := play()
		slices.Reverse(story.Findings)
		story.demote(commonKinds(test.controls))
		all := story.Findings
		if len(all) != 2 || all[0].Common || all[1].Common != test.common {
			t.Errorf("with %d controls, the findings are %+v", len(test.controls), all)
		}
	}
}

func TestControlCountsOnlyIfItsTraceHasSimilarOperations(t *testing.T) {
	op := history.Op{Call: 2 * time.Second, Return: 3 * time.Second, Outcome: history.OK}
	x := &Explanation{Run: &labs.Run{History: &history.History{Ops: []history.Op{op}}}}
	x.Violation.Ops, x.Story.Steps = []int{0}, []Step{{At: op.Call}}
	for name, test := range map[string]struct {
		ops    []history.Op
		gap    trace.Gap
		traced bool
	}{
		"traced":       {[]history.Op{op}, trace.Gap{To: time.Second}, true},
		"trace full":   {[]history.Op{op}, trace.Gap{From: time.Second, To: time.Minute}, false},
		"no operation": {nil, trace.Gap{To: time.Second}, false},
	} {
		control := &labs.Run{History: &history.History{Ops: test.ops}, Trace: &trace.Trace{Gaps: []trace.Gap{test.gap}}}
		if _, traced := x.counterpart(control); traced != test.traced {
			t.Errorf("%s: traced is %t", name, traced)
		}
	}
}
