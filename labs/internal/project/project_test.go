package project

import (
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

// cut returns the links between two sides, in both directions.
func cut(a, b string) (links []history.Link) {
	for _, x := range strings.Fields(a) {
		for _, y := range strings.Fields(b) {
			links = append(links, history.Link{From: x, To: y}, history.Link{From: y, To: x})
		}
	}
	return links
}

func TestReachesRequiresConnectedMajority(t *testing.T) {
	c := Groups("east", "west")
	for _, test := range []struct {
		name         string
		fault        history.Window
		node, groups string
		want         bool
	}{
		{"one member is down", history.Window{Down: []string{"n2"}}, "n1", "A B", true},
		{"the node is down", history.Window{Down: []string{"n1"}}, "n1", "B", false},
		{"a majority is down", history.Window{Down: []string{"n4", "n5"}}, "n1", "B", false},
		{"the other group is down", history.Window{Down: []string{"n4", "n5", "n6"}}, "n1", "A", true},
		{"own side of a region cut", history.Window{Cuts: cut("n1 n2 n3", "n4 n5 n6")}, "n4", "B", true},
		{"across a region cut", history.Window{Cuts: cut("n1 n2 n3", "n4 n5 n6")}, "n4", "A B", false},
		{"minority", history.Window{Cuts: cut("n1", "n2 n3 n4 n5 n6")}, "n1", "A", false},
		{"majority", history.Window{Cuts: cut("n1", "n2 n3 n4 n5 n6")}, "n2", "A", true},
		{"partial partition, seen from the bridge", history.Window{Cuts: cut("n1", "n3")}, "n2", "A", false},
		{"partial partition, seen from one end", history.Window{Cuts: cut("n1", "n3")}, "n1", "A", false},
		{"one-way cut", history.Window{Cuts: []history.Link{{From: "n3", To: "n1"}}}, "n1", "A", false},
		{"no group", history.Window{}, "n1", "", false},
	} {
		faults := checker.Faults{Active: []history.Window{test.fault}}
		if got := c.Reaches(faults, test.node, strings.Fields(test.groups)); got != test.want {
			t.Errorf("%s: Reaches = %v, want %v", test.name, got, test.want)
		}
	}
}

type (
	Get      struct{}
	GetOK    struct{ Value int }
	Declined struct{}
)

func TestAMalformedReplyViolatesM1AndHasAnUnknownOutcome(t *testing.T) {
	s := Stage{
		Protocol: []labs.Endpoint{{Request: Get{}, Replies: []any{GetOK{}, Declined{}}}},
		Rejected: func(_, out any) bool { return out == Declined{} },
		Malformed: func(_, out any) string {
			if ok, _ := out.(GetOK); ok.Value < 0 {
				return "the value is negative"
			}
			return ""
		},
	}
	for _, test := range []struct {
		reply   any
		outcome history.Outcome
		verdict history.Verdict
	}{
		{GetOK{1}, history.OK, history.Pass},
		{Declined{}, history.Failed, history.Pass},
		{GetOK{-1}, history.Unknown, history.Fail},
		{LayoutOK{}, history.Unknown, history.Fail},
		{wire.Error{Code: wire.Unavailable}, history.Failed, history.Undetermined},
		{wire.Error{Code: wire.Timeout}, history.Unknown, history.Undetermined},
	} {
		if got := s.outcome(Get{}, test.reply); got != test.outcome {
			t.Errorf("%#v: outcome %v, want %v", test.reply, got, test.outcome)
		}
		h := &history.History{Ops: []history.Op{{Node: "n1", In: Get{}, Out: test.reply}}}
		if got := s.wellFormed().Checker.Check(h); got.Verdict != test.verdict {
			t.Errorf("%#v: M1 is %v (%s), want %v", test.reply, got.Verdict, got.Reason, test.verdict)
		}
	}
}

func TestStageIsUnknownWithoutSamplesForItsOwnGuarantees(t *testing.T) {
	fixed := func(id string, r history.Result) labs.Guarantee {
		return labs.Guarantee{ID: id, Checker: checker.Func(func(*history.History) history.Result { return r })}
	}
	own := []labs.Guarantee{fixed("X1", history.Passed("fine")), fixed("X2", history.Scarce("too few"))}
	s := Stage{Cluster: Groups("east"), Guarantees: own}
	run := &labs.Run{Topology: s.Cluster.topology(), History: &history.History{}}
	run.Judge(s.lab("stage"))
	if got := run.Judged[1]; got.Verdict != history.Undetermined {
		t.Errorf("%s is %s", got.ID, got.Verdict)
	}
}
