package standard

import (
	"testing"
	"time"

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
		{"clients inside a cut", RegionCut("", "", "", all, Inside).Guarantee(), cut, outage("A", 10*s, 30*s), history.Fail},
		{"clients outside it", RegionCut("", "", "", all, Outside).Guarantee(), cut, outage("A", 10*s, 30*s), history.Pass},
		{"no cut", RegionCut("", "", "", all, nil).Guarantee(), kill, outage("A", 10*s, 30*s), history.NotJudged},
		{"a role is down", RoleDown("", "", "", all, role).Guarantee(), kill, outage("B", 20*s, 30*s), history.Fail},
		{"the role is up", RoleDown("", "", "", all, role).Guarantee(), cut, outage("B", 20*s, 30*s), history.NotJudged},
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
