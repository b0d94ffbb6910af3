package checker_test

import (
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestAGuaranteeAboutAFaultDoesNotPassWithoutIt(t *testing.T) {
	const s = time.Second
	h := func(outcome func(time.Duration, string) history.Outcome, windows ...history.Window) *history.History {
		return &history.History{Ops: steady(40*s, outcome), Windows: windows, Healed: 20 * s, End: 40 * s}
	}
	kill, missed, down := window("kill", 5*s, 12*s), window("kill", 5*s, 12*s), writesEnd(history.Unknown, 0, 40*s)
	missed.Took = false
	a := checker.Availability{
		When:   func(checker.Faults) bool { return true },
		During: func(f checker.Faults) bool { return len(f.Active) > 0 },
		Of:     func(*history.Op, checker.Faults) bool { return true },
		Served: definite, Writes: regionBWrites, Settle: 3 * s,
	}
	for _, c := range []checker.Checker{a, checker.Recovery{NeedsFault: true}} {
		run(t, c, []verdictCase{
			{"the fault happened", h(fine, kill), history.Pass, "", nil},
			{"no fault was scheduled", h(fine), history.NotJudged, "fault", nil},
			{"the fault did not take effect", h(fine, missed), history.Undetermined, "fault", nil},
			{"a violation without the fault still fails", h(down), history.Fail, "", nil},
		})
	}
	run(t, a, []verdictCase{
		{"the fault ended before the guarantee applied", h(fine, window("kill", 5*s, 7*s)), history.NotJudged, "for 5.000 s", nil},
		{"writes succeed only after the fault", h(writesEnd(history.Failed, 5*s, 12*s), kill), history.Fail, "puts: none of", nil},
	})
}
