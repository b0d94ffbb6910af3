package workload

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// progressCheck returns R3 for the quorum of a, b and c. A pass needs an outage of each of the given members.
func progressCheck(failoverWithin time.Duration, members ...nodes.ID) labs.Guarantee {
	return progressCheckIn(nodes.Topology{}, failoverWithin, members...)
}

func progressCheckIn(topology nodes.Topology, failoverWithin time.Duration, members ...nodes.ID) labs.Guarantee {
	var lab labs.Lab
	lab.Internal.Demanded = func(nodes.Topology, labs.Demands) []labs.Guarantee { return nil }
	lock().workload().AddProgress(&lab, Progress{
		Quorums: [][]string{{"a", "b", "c"}}, FailoverWithin: failoverWithin, RecoverWithin: 30 * time.Second,
		Timeout: 2 * time.Second, Exited: func(history.Event) bool { return true },
	}, members)
	return lab.Promises(topology, labs.Demands{})[0]
}

func TestMajorityMustServeWithinRecoverWithinByDefault(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		fault, outage time.Duration
		want          history.Verdict
	}{
		{40 * s, 25 * s, history.Pass},
		{40 * s, 39 * s, history.Fail},
		{14 * s, 12 * s, history.Pass},
		{14 * s, 14 * s, history.Undetermined},
		{3 * s, 3 * s, history.NotJudged},
	} {
		h := &history.History{
			Members: []history.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}, End: 50 * s,
			Windows: []history.Window{{Kind: "kill", Start: s, End: s + c.fault, Took: true, Down: []string{"c"}}},
		}
		for at := time.Duration(0); at < h.End; at += s / 2 {
			op := history.Op{Index: len(h.Ops), Node: "a", In: acquire{}, Call: at, Return: at + 1, Outcome: history.OK}
			if s <= at && at < s+c.outage {
				op.Outcome = history.Failed
			}
			h.Ops = append(h.Ops, op)
		}
		g := progressCheck(0)
		if r := g.Checker.Check(h); r.Verdict != c.want || g.Tier != labs.TierGuarantee {
			t.Errorf("%+v: %s in tier %v: %s", c, r.Verdict, g.Tier, r.Reason)
		}
	}
}

func TestProgressIsRequiredOnlyOfAHealthyMajority(t *testing.T) {
	const s = time.Second
	type windows = []history.Window
	down := func(kind, ids string, from, to time.Duration) history.Window {
		return history.Window{Kind: kind, Down: strings.Fields(ids), Start: from, End: to, Took: true}
	}
	cut := func(form, links string) windows {
		w := history.Window{Kind: "partition", Form: form, Start: 10 * s, End: 30 * s, Took: true}
		for link := range strings.FieldsSeq(links) {
			w.Cuts = append(w.Cuts, history.Link{From: link[:1], To: link[1:]})
		}
		return windows{w}
	}
	kill := down("kill", "a", 10*s, 30*s)
	for name, c := range map[string]struct {
		faults   windows
		events   []history.Event
		stalls   []history.Stall
		failover bool // b serves again after 5 s instead of 20 s
		want     history.Verdict
	}{
		"dead minority":        {faults: windows{kill}, want: history.Fail},
		"isolated minority":    {faults: cut("", "ab ba ac ca ax xa"), want: history.Fail},
		"after a recovery":     {faults: windows{down("kill", "b c", s, 5*s), kill}, want: history.Fail},
		"failover":             {faults: windows{kill}, failover: true, want: history.Pass},
		"during a recovery":    {faults: windows{down("kill", "b c", s, 10*s), kill}},
		"dead majority":        {faults: windows{kill, down("pause", "c", 10*s, 30*s)}},
		"changing minority":    {faults: windows{down("kill", "a", 10*s, 20*s), down("kill", "c", 20*s, 30*s)}},
		"sent to the minority": {faults: cut("", "ab ba bc cb")},
		"bridge":               {faults: cut("", "ac ca")},
		"mute node":            {faults: cut("", "ab ac")},
		"deaf node":            {faults: cut("", "ba ca")},
		"flapping":             {faults: cut("flapping", "ab ba ac ca")},
		"dead outsider":        {faults: windows{down("kill", "x", 10*s, 30*s)}},
		"isolated outsider":    {faults: cut("", "ab ba ac ca xb bx xc cx")},
		"slow links":           {faults: windows{kill, down("slow", "", 10*s, 30*s)}},
		"membership change":    {faults: windows{down("custom", "", s, 2*s), kill}},
		"wiped node":           {faults: windows{down("wipe", "c", s, 2*s), kill}},
		"exited node":          {faults: windows{kill}, events: []history.Event{{At: s}}},
		"busy machine":         {faults: windows{kill}, stalls: []history.Stall{{Start: 15 * s, End: 25 * s}}, want: history.Undetermined},
	} {
		h := &history.History{
			Members: []history.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "x"}},
			Windows: c.faults, Events: c.events, Stalls: c.stalls, End: 40 * s,
		}
		for at := time.Duration(0); at < h.End; at += s / 2 {
			op := history.Op{Node: "b", In: acquire{}, Call: at, Return: at + 1, Outcome: history.Unknown}
			if at < 10*s || at >= 30*s || c.failover && at >= 15*s {
				op.Outcome = history.OK
			}
			h.Ops = append(h.Ops, op)
		}
		if got := progressCheck(10 * s).Judge(h); got.Verdict != c.want {
			t.Errorf("%s: %s (%s), want %s", name, got.Verdict, got.Reason, c.want)
		}
	}
}

func TestProgressExcusesAnIdlePeriodThatTheMinorityStarted(t *testing.T) {
	const s = time.Second
	cuts := []history.Link{{From: "a", To: "b"}, {From: "b", To: "a"}, {From: "a", To: "c"}, {From: "c", To: "a"}}
	h := &history.History{
		Members: []history.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}, End: 40 * s,
		Windows: []history.Window{{Kind: "partition", Cuts: cuts, Start: 10 * s, End: 30 * s, Took: true}},
	}
	for at := time.Duration(0); at < h.End; at += s / 2 {
		op := history.Op{Node: "b", In: acquire{}, Call: at, Return: at + 1, Outcome: history.OK}
		switch {
		case at == 17*s:
			op.Node = "a"
		case 17*s < at && at <= 21*s:
			continue
		case 10*s <= at && at < 22*s:
			op.Outcome = history.Failed
		}
		h.Ops = append(h.Ops, op)
	}
	for idle, want := range map[int64]history.Verdict{0: history.Fail, 4: history.Pass} {
		topology := nodes.Topology{Knobs: map[string]int64{idleWritersKnob: idle}}
		if got := progressCheckIn(topology, 10*s).Checker.Check(h); got.Verdict != want {
			t.Errorf("idle for %d s: %s (%s), want %s", idle, got.Verdict, got.Reason, want)
		}
	}
}

func TestIdlePeriodsDoNotSplitAnOutage(t *testing.T) {
	const s = time.Second
	cuts := []history.Link{{From: "a", To: "b"}, {From: "b", To: "a"}, {From: "a", To: "c"}, {From: "c", To: "a"}}
	h := &history.History{
		Members: []history.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}, End: 50 * s,
		Windows: []history.Window{{Kind: "partition", Cuts: cuts, Start: 10 * s, End: 40 * s, Took: true}},
	}
	for at := time.Duration(0); at < h.End; at += s / 2 {
		op := history.Op{Node: "b", In: acquire{}, Call: at, Return: at + 1, Outcome: history.OK}
		switch offset := at % (5 * s); {
		case at < 10*s || at >= 40*s:
		case offset == 0:
			op.Node = "a"
		case offset <= s:
			continue
		default:
			op.Outcome = history.Failed
		}
		h.Ops = append(h.Ops, op)
	}
	topology := nodes.Topology{Knobs: map[string]int64{idleWritersKnob: 1}}
	got := progressCheckIn(topology, 10*s).Checker.Check(h)
	if got.Verdict != history.Fail || !strings.Contains(got.Reason, "for 20.500 s from 11.500 s on") {
		t.Errorf("%s (%s)", got.Verdict, got.Reason)
	}
}

func TestProgressPassesOnlyAfterTheLeaderMayHaveBeenDown(t *testing.T) {
	const s = time.Second
	down := func(id, role string, from time.Duration) history.Window {
		return history.Window{Kind: "kill", Nodes: []string{id}, Down: []string{id}, Role: role, Start: from, End: from + s, Took: true}
	}
	for name, c := range map[string]struct {
		faults []history.Window
		want   history.Verdict
	}{
		"one of two members": {[]history.Window{down("a", "", s)}, history.NotJudged},
		"both members":       {[]history.Window{down("a", "", s), down("c", "", 3*s)}, history.Pass},
		"the known leader":   {[]history.Window{down("a", "leader", s)}, history.Pass},
	} {
		h := &history.History{Members: []history.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}, Windows: c.faults, End: 5 * s}
		for at := time.Duration(0); at < h.End; at += s / 2 {
			h.Ops = append(h.Ops, history.Op{Node: "b", In: acquire{}, Call: at, Return: at + 1, Outcome: history.OK})
		}
		if got := progressCheck(2*s, "a", "c").Judge(h); got.Verdict != c.want {
			t.Errorf("%s: %s (%s), want %s", name, got.Verdict, got.Reason, c.want)
		}
	}
}

func TestProgressCountsSilenceAsAnOutage(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		fault    time.Duration
		attempts []time.Duration // each times out after 2 s
		want     history.Verdict
	}{
		{3 * s, []time.Duration{s}, history.NotJudged}, // the client could not see a failover
		{6 * s, []time.Duration{s}, history.Undetermined},
		{6 * s, []time.Duration{s, s + 1, 4 * s}, history.Fail},
	} {
		h := &history.History{
			Members: []history.Member{{ID: "a"}, {ID: "b"}, {ID: "c"}}, End: 10 * s,
			Windows: []history.Window{{Kind: "pause", Down: []string{"a"}, Start: s, End: s + c.fault, Took: true}},
			Ops:     []history.Op{{Node: "b", In: acquire{}, Return: 1, Outcome: history.OK}},
		}
		for _, at := range c.attempts {
			h.Ops = append(h.Ops, history.Op{Index: len(h.Ops), Node: "b", In: acquire{}, Call: at, Return: at + 2*s, Outcome: history.Unknown})
		}
		if got := progressCheck(2*s, "a").Judge(h); got.Verdict != c.want {
			t.Errorf("%+v: %s (%s)", c, got.Verdict, got.Reason)
		}
	}
}
