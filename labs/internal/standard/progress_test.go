package standard

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// progressHistory returns 30 s of requests to node a. Those for which fails is true get a prompt reply without work.
func progressHistory(fails func(i int, call time.Duration) bool, windows ...history.Window) *history.History {
	h := &history.History{Members: []history.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}, Healed: 20 * time.Second, End: 31 * time.Second}
	for _, w := range windows {
		w.Took, w.Start, w.End = true, 10*time.Second, 20*time.Second
		h.Windows = append(h.Windows, w)
	}
	for i := range 600 {
		call := time.Duration(i) * 50 * time.Millisecond
		h.Ops = append(h.Ops, history.Op{
			Index: i, Client: "c1.2", Node: "a", Region: "A", Call: call, Return: call + time.Millisecond,
			In: []string{"writes", "reads", "reads", "reads"}[i%4], Out: !fails(i, call), Outcome: history.OK, Phase: history.Safety,
		})
	}
	return h
}

func progressOfOneGroup() Progress {
	return Progress{
		Requests: "requests", Settle: 3 * time.Second,
		Needs: func(*history.History, *history.Op) []Group {
			return []Group{{Name: "group g", Members: []nodes.ID{"a", "b", "c"}}}
		},
		Done: func(_ *history.History, op *history.Op) bool { return op.Out.(bool) },
		Kind: func(_ *history.History, op *history.Op) string { return op.In.(string) },
	}
}

func TestProgressIsDueWhileTheClientReachesAQuorum(t *testing.T) {
	type faults = []history.Window
	fromB := []history.Link{{From: "b", To: "a"}, {From: "b", To: "c"}}
	killC := history.Window{Kind: "kill", Nodes: []string{"c"}}
	for _, c := range []struct {
		name   string
		faults faults
		due    bool
	}{
		{"one node down", faults{killC}, true},
		{"one-way cut of a node", faults{{Kind: "partition", Cuts: fromB}}, true},
		{"mixed faults", faults{
			killC, {Kind: "slow", Hurts: fromB, LinkDelay: 20 * time.Millisecond},
			{Kind: "clock", Nodes: []string{"a"}, ClockOffset: time.Hour},
		}, true},
		{"another client crashes", faults{{Kind: "client-crash", Nodes: []string{"c2"}}}, true},
		{"no quorum", faults{killC, {Kind: "clog", Hurts: fromB}}, false},
		{"the client's node is down", faults{{Kind: "pause", Nodes: []string{"a"}}}, false},
		{"a possible leader is unreachable", faults{{Kind: "partition", Cuts: fromB[:1]}}, false},
		{"a possible leader is slow", faults{{Kind: "slow", Hurts: fromB, LinkDelay: 300 * time.Millisecond}}, false},
		{"flapping", faults{{Kind: "partition", Cuts: fromB, Every: time.Second}}, false},
		{"lost replies", faults{{Kind: "lost-reply", Cuts: []history.Link{{From: "a", To: "clients"}}}}, false},
		{"the client crashes", faults{{Kind: "client-crash", Nodes: []string{"c1"}}}, false},
	} {
		writesDuringFault := func(i int, call time.Duration) bool { return i%4 == 0 && call/(10*time.Second) == 1 }
		r := progressOfOneGroup().Check(progressHistory(writesDuringFault, c.faults...))
		if (r.Verdict == history.Fail) != c.due {
			t.Errorf("%s: %s: %s", c.name, r.Verdict, r.Reason)
		}
	}
}

func TestProgressIsDueOnlyIfSomeMemberMustWinAnElection(t *testing.T) {
	p := progressOfOneGroup()
	p.Needs = func(*history.History, *history.Op) []Group {
		return []Group{{Name: "group g", Members: []nodes.ID{"a", "b", "c", "d", "e"}}}
	}
	for connected, due := range map[string]bool{
		"ab ac ad ae":    false, // only a reaches a quorum, and all others may have newer logs
		"ab ac bd":       false,
		"ab ac bc cd":    true,
		"ab ac ad ae de": true,
	} {
		w := history.Window{Kind: "partition"}
		for _, pair := range strings.Fields("ab ac ad ae bc bd be cd ce de") {
			if !strings.Contains(connected, pair) {
				w.Cuts = append(w.Cuts, history.Link{From: pair[:1], To: pair[1:]})
			}
		}
		duringFault := func(_ int, call time.Duration) bool { return call/(10*time.Second) == 1 }
		if r := p.Check(progressHistory(duringFault, w)); (r.Verdict == history.Fail) != due {
			t.Errorf("with the links %s: %s: %s", connected, r.Verdict, r.Reason)
		}
	}
}

func TestReorderingExcusesProgressOnlyBetweenRegions(t *testing.T) {
	reorder := history.Window{Kind: "reorder", Hurts: []history.Link{{From: "b", To: "a"}}, LinkDelay: 20 * time.Millisecond}
	for region, want := range map[string]history.Verdict{"A": history.Fail, "B": history.Pass} {
		h := progressHistory(func(_ int, call time.Duration) bool { return call/(10*time.Second) == 1 }, reorder)
		h.Members = []history.Member{{ID: "a", Region: "A"}, {ID: "b", Region: region}, {ID: "c", Region: "A"}}
		if r := progressOfOneGroup().Check(h); r.Verdict != want {
			t.Errorf("b in region %s: %s: %s", region, r.Verdict, r.Reason)
		}
	}
}

func TestProgressAllowsForAFailoverAndReportsTheJudgedTime(t *testing.T) {
	failover := func(_ int, call time.Duration) bool { return call > 9*time.Second && call < 13*time.Second }
	r := progressOfOneGroup().Check(progressHistory(failover, history.Window{Kind: "kill", Nodes: []string{"c"}}))
	if r.Verdict != history.Pass || r.Evidence["fault_ms"] != int64(10_000) || r.Evidence["judged_fault_ms"] != int64(7_000) {
		t.Errorf("%s: %s; evidence %v", r.Verdict, r.Reason, r.Evidence)
	}
}

func TestProgressRejectsATrickleOfWork(t *testing.T) {
	r := progressOfOneGroup().Check(progressHistory(func(i int, _ time.Duration) bool { return i%3 != 0 }))
	if r.Verdict != history.Fail {
		t.Errorf("%s: %s", r.Verdict, r.Reason)
	}
}

func TestProgressIsDueAsSoonAsTheGroupWorksAgain(t *testing.T) {
	writes := func(i int, call time.Duration) bool {
		return i%4 == 0 && call > 10400*time.Millisecond && call < 13*time.Second
	}
	r := progressOfOneGroup().Check(progressHistory(writes, history.Window{Kind: "kill", Nodes: []string{"c"}}))
	if r.Verdict != history.Fail {
		t.Errorf("%s: %s", r.Verdict, r.Reason)
	}
}

func TestLightLossExcusesOnlyTheFailuresThatItExplains(t *testing.T) {
	for _, c := range []struct {
		name      string
		loss      int
		until     time.Duration
		everyNth  int // of the writes is done all the same
		want      history.Verdict
		exemption string
	}{
		{"no write is done", 30, 20 * time.Second, 1000, history.Fail, "low-loss"},
		{"some writes are done", 30, 20 * time.Second, 3, history.Pass, "low-loss"},
		{"one failover", 30, 15 * time.Second, 1000, history.Pass, "low-loss"},
		{"50 failures at 10%", 100, 20 * time.Second, 1000, history.Pass, "low-loss"},
		{"heavy loss", 300, 20 * time.Second, 1000, history.Pass, "healthy-leaders"},
	} {
		fails := func(i int, call time.Duration) bool {
			return i%4 == 0 && i/4%c.everyNth != 0 && 10*time.Second <= call && call < c.until
		}
		loss := history.Window{Kind: "loss", Hurts: []history.Link{{From: "b", To: "a"}, {From: "b", To: "c"}}, LossPerMille: c.loss}
		r := progressOfOneGroup().Check(progressHistory(fails, loss))
		if r.Verdict != c.want || r.Exempt[c.exemption] < 200 {
			t.Errorf("%s: %s: %s; exempt %v", c.name, r.Verdict, r.Reason, r.Exempt)
		}
	}
}

func TestProgressRejectsSustainedLoadShedding(t *testing.T) {
	for tenths, want := range map[int]history.Verdict{1: history.Pass, 3: history.Fail} {
		r := progressOfOneGroup().Check(progressHistory(func(i int, _ time.Duration) bool { return i%10 < tenths }))
		if r.Verdict != want {
			t.Errorf("%d0%% are ignored: %s: %s", tenths, r.Verdict, r.Reason)
		}
	}
}
