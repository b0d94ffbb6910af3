package judging

import (
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestTooFewSamplesAreUnknownUnlessFaultsExplainThem(t *testing.T) {
	pass, calm, faulty := history.Passed("held"), &history.History{}, &history.History{Windows: []history.Window{{Took: true}}}
	rare := Supplementary(checker.Func(func(*history.History) history.Result { return history.Scarce("few") }))
	for _, c := range []struct {
		name   string
		got    history.Result
		want   history.Verdict
		chance bool
	}{
		{"enough", Enough(pass, 5, 5, "reads"), history.Pass, false},
		{"too few", Enough(pass, 4, 5, "reads"), history.Undetermined, true},
		{"a failure", Enough(history.Refuted(nil, "lost"), 0, 5, "reads"), history.Fail, false},
		{"an exhausted budget", Enough(history.Doubted("budget"), 0, 5, "reads"), history.Undetermined, false},
		{"too few in a fault", EnoughInFault(pass, 0, 1, "restarts"), history.NotJudged, false},
		{"too few of both sorts", Enough(EnoughInFault(pass, 0, 1, "restarts"), 0, 5, "reads"), history.Undetermined, true},
		{"too few without faults", EnoughFaultFree(calm, pass, 4, 5, "jobs"), history.Undetermined, true},
		{"too few between faults", EnoughFaultFree(faulty, pass, 4, 5, "jobs"), history.NotJudged, false},
		{"too few of a rare request", rare.Check(calm), history.NotJudged, false},
	} {
		if c.got.Verdict != c.want || c.got.Chance != c.chance {
			t.Errorf("%s: %v, by chance %t: %s", c.name, c.got.Verdict, c.got.Chance, c.got.Reason)
		}
	}
}
