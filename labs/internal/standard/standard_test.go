package standard

import (
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const s = time.Second

// served returns a history of 60 s with one fault from 10 s to 30 s. A client in each of the regions A and B sends 20 requests
// per second, which succeed unless fails says otherwise.
func served(t nodes.Topology, fault history.Window, fails func(region string, at time.Duration) bool) *history.History {
	fault.Start, fault.End, fault.Took = 10*s, 30*s, true
	h := &history.History{Windows: []history.Window{fault}, Healed: 40 * s, End: 60 * s}
	for _, m := range t.Members {
		h.Members = append(h.Members, history.Member{ID: string(m.ID), Region: m.Region, Zone: m.Zone})
	}
	for at := time.Duration(0); at < h.End; at += s / 20 {
		for _, region := range []string{"A", "B"} {
			op := history.Op{Index: len(h.Ops), Region: region, Call: at, Return: at + time.Millisecond, Phase: history.Safety, Outcome: history.OK}
			if at >= h.Healed {
				op.Phase = history.Recovery
			}
			if fails(region, at) {
				op.Outcome = history.Unknown
			}
			h.Ops = append(h.Ops, op)
		}
	}
	return h
}

// outage fails the requests of one region for a time.
func outage(in string, from, to time.Duration) func(string, time.Duration) bool {
	return func(region string, at time.Duration) bool { return region == in && from <= at && at < to }
}

func TestStandardGuaranteesJudgeTheirOwnTimeAndClients(t *testing.T) {
	usual, err := labs.ThreeRegions("test", 0)
	if err != nil {
		t.Fatal(err)
	}
	slow := usual
	slow.Knobs = map[string]int64{replicated.ElectionTimeout.Name: int64(s)}

	kill := history.Window{Kind: "kill", Nodes: []string{"a1"}, Down: []string{"a1"}}
	cut := history.Window{Kind: "partition", Form: "region", Nodes: []string{"a1", "a2", "a3"}}
	for _, inside := range cut.Nodes {
		for _, m := range usual.Members[3:] {
			cut.Cuts = append(cut.Cuts, history.Link{From: inside, To: string(m.ID)}, history.Link{From: string(m.ID), To: inside})
		}
	}
	all := Requests{Name: "requests"}
	role := labs.Crew{Role: "a1 alone", Has: func(id nodes.ID) bool { return id == "a1" }}
	for _, c := range []struct {
		name      string
		guarantee labs.Guarantee
		fault     history.Window
		fails     func(string, time.Duration) bool
		want      history.Verdict
	}{
		{"a failover of 3 s", OneNodeDown(usual, all).Guarantee(), kill, outage("A", 10*s, 13*s), history.Pass},
		{"a failover of 5 s", OneNodeDown(usual, all).Guarantee(), kill, outage("A", 10*s, 15*s), history.Fail},
		{"the same with a long election timeout", OneNodeDown(slow, all).Guarantee(), kill, outage("A", 10*s, 15*s), history.Pass},
		{"clients inside a cut", RegionCut(usual, "", "", "", all, Inside).Guarantee(), cut, outage("A", 10*s, 30*s), history.Fail},
		{"clients outside it", RegionCut(usual, "", "", "", all, Outside).Guarantee(), cut, outage("A", 10*s, 30*s), history.Pass},
		{"no cut", RegionCut(usual, "", "", "", all, nil).Guarantee(), kill, outage("A", 10*s, 30*s), history.NotJudged},
		{"a role is down", RoleDown(usual, "", "", "", all, role).Guarantee(), kill, outage("B", 20*s, 30*s), history.Fail},
		{"the role is up", RoleDown(usual, "", "", "", all, role).Guarantee(), cut, outage("B", 20*s, 30*s), history.NotJudged},
		{"recovery in 9 s", Recovery{Requests: all}.Guarantee(), kill, outage("B", 10*s, 49*s), history.Pass},
		{"recovery in 11 s", Recovery{Requests: all}.Guarantee(), kill, outage("B", 10*s, 51*s), history.Fail},
		{"no work is left", CleansUp("", func(*history.History) []string { return nil }), kill, outage("", 0, 0), history.Pass},
		{"a lock is left", CleansUp("", func(*history.History) []string { return []string{"a lock"} }), kill, outage("", 0, 0), history.Fail},
	} {
		if r := c.guarantee.Checker.Check(served(usual, c.fault, c.fails)); r.Verdict != c.want {
			t.Errorf("%s: %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
		}
	}
}

func TestStallExcusesAForbiddenSuccessOnlyIfNodesGetTimeToNoticeTheFault(t *testing.T) {
	h := served(nodes.Topology{}, history.Window{Kind: "partition"}, func(string, time.Duration) bool { return false })
	h.Stalls = []history.Stall{{End: h.End}}
	during := func(_ *history.History, f checker.Faults) (string, bool) { return "", len(f.Active) > 0 }
	for settle, want := range map[time.Duration]history.Verdict{0: history.Fail, s: history.Undetermined} {
		if r := (Outage{Scope: during, Refuse: true, Settle: settle}).Check(h); r.Verdict != want {
			t.Errorf("with %s to notice the fault: %s (%s), want %s", settle, r.Verdict, r.Reason, want)
		}
	}
}

func TestAHealGetsTheFailoverTime(t *testing.T) {
	usual, err := labs.ThreeRegions("test", 0)
	if err != nil {
		t.Fatal(err)
	}
	slow := usual
	slow.Knobs = map[string]int64{replicated.ElectionTimeout.Name: int64(s)} // a failover may take 6 s
	all := Requests{Name: "requests"}
	three := []string{"a1", "b1", "c1"}
	for _, c := range []struct {
		name     string
		topology nodes.Topology
		until    time.Duration // the three nodes restart at 30 s
		want     history.Verdict
	}{
		{"3 s with the default timeout", usual, 33 * s, history.Pass},
		{"5 s with the default timeout", usual, 35 * s, history.Fail},
		{"5 s with a long timeout", slow, 35 * s, history.Pass},
		{"8 s with a long timeout", slow, 38 * s, history.Fail},
	} {
		h := served(usual, history.Window{Kind: "kill", Nodes: three, Down: three}, outage("A", 10*s, c.until))
		one := history.Window{Kind: "kill", Nodes: three[:1], Down: three[:1], Start: 45 * s, End: 58 * s, Took: true}
		h.Windows, h.Healed = append(h.Windows, one), h.End
		for i := range h.Ops {
			h.Ops[i].Phase = history.Safety
		}
		for _, g := range []labs.Guarantee{
			OneNodeDown(c.topology, all).Guarantee(), labs.OneNodeDown(c.topology, all.Name, nil),
		} {
			if r := g.Checker.Check(h); r.Verdict != c.want {
				t.Errorf("%s: %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
			}
		}
	}
}

func TestACacheHitDoesNotStartTheRecoveredPeriod(t *testing.T) {
	topology, err := labs.ThreeRegions("test", 0)
	if err != nil {
		t.Fatal(err)
	}
	// The clients in B write. The clients in A read, and a cache answers one read per second in any case.
	writes := func(op *history.Op) []string {
		if op.Region == "B" {
			return []string{"puts"}
		}
		return nil
	}
	reads := Requests{Name: "reads", Of: Matching(func(op *history.Op) bool { return op.Region == "A" }), Writes: writes}
	for _, c := range []struct {
		name          string
		writes, reads time.Duration // when they succeed again; the last heal is at 40 s
		want          history.Verdict
	}{
		{"both resume after 2 s", 42 * s, 42 * s, history.Pass},
		{"reads fail for 2 s after writes resume", 42 * s, 44 * s, history.Fail},
		{"both resume after 11 s", 51 * s, 51 * s, history.Fail},
	} {
		h := served(topology, history.Window{Kind: "kill"}, func(region string, at time.Duration) bool {
			if region == "B" {
				return at < c.writes
			}
			return at < c.reads && at%s != s/2
		})
		if r := (Recovery{Requests: reads}).Check(h); r.Verdict != c.want {
			t.Errorf("%s: %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
		}
	}
}

func TestRecoveryIsJudgedBeforeTheLastFault(t *testing.T) {
	topology, err := labs.ThreeRegions("test", 0)
	if err != nil {
		t.Fatal(err)
	}
	for until, want := range map[time.Duration]history.Verdict{20 * s: history.Pass, 39 * s: history.Fail} {
		h := served(topology, history.Window{}, outage("B", 10*s, until))
		h.Windows = []history.Window{
			{Kind: "kill", Start: 10 * s, End: 12 * s, Took: true}, {Kind: "kill", Start: 38 * s, End: 39 * s, Took: true},
		}
		if r := (Recovery{Requests: Requests{Name: "requests"}}).Check(h); r.Verdict != want {
			t.Errorf("an outage until %s: %v, want %v: %s", until, r.Verdict, want, r.Reason)
		}
	}
}
