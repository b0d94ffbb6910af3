package settlement

import (
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/raftlog"
)

func TestEventsMatchTheLog(t *testing.T) {
	entries := []ledger.Entry{
		{Shard: "EU1", Kind: "accepted", Payment: "EU1-0", From: "EU1/anna/EUR", To: "EU1/bert/USD", Quote: ledger.Quote{ID: "q", Rate: 5}},
		{Shard: "EU1", Kind: "screened", Payment: "EU1-0", Region: "EU", Verdict: "allow"},
		{Shard: "EU1", Kind: "decided", Payment: "EU1-0", State: "posted"},
	}
	issued := s.Issued{Quote: s.Quote{ID: "q", Rate: 5}}
	allowed := s.Screened{Payment: "EU1-0", Region: "EU", Verdict: s.Allow}
	posted := s.Notified{Payment: "EU1-0", State: s.Posted}
	for why, bodies := range map[string][]any{
		"":                     {issued, allowed, posted},
		"issued no such quote": {allowed},
		"never gave":           {issued},
		"rules require":        {issued, s.Screened{Payment: "EU1-0", Region: "EU", Verdict: s.Deny}},
		"notified 2 times":     {issued, allowed, posted, posted, posted, posted},
		"but the log says":     {issued, allowed, s.Notified{Payment: "EU1-0", State: s.Voided}},
		"has the chain hash":   {s.Sealed{Shard: "EU1", Size: 32}, s.Sealed{Shard: "EU1", Size: 32, Chain: s.Hash{1}}},
		"clients read hash to": {s.Sealed{Shard: "EU1", Root: s.Hash{1}}},
	} {
		j, f := factsOf(t, nil, entries...)
		for _, body := range bodies {
			f.h.Events = append(f.h.Events, history.Event{Node: "l1", Event: body})
		}
		f.collectEvents()
		judged(t, j.eventsMatchLog(f), why)
	}
}

func TestEventsAreJudgedInRunsOfEveryEdition(t *testing.T) {
	notified := history.Event{Node: "l1", Event: s.Notified{Payment: "EU1-0"}}
	vacant := history.Event{Event: raftlog.Seats{Group: "EU1", Voters: []nodes.ID{"l1"}}}
	top, _ := topology(0)
	all := guarantees(top)
	for _, c := range []struct {
		id     string
		events []history.Event
	}{
		{"L27", slices.Repeat([]history.Event{notified}, 4)},
		{"R2", []history.Event{vacant}},
	} {
		g := all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == c.id })]
		if r := g.Checker.Check(&history.History{Events: c.events, End: s.TScrub}); r.Verdict != history.Fail || g.Since != 0 {
			t.Errorf("%s is judged since edition %d, and is %v: %s", c.id, g.Since, r.Verdict, r.Reason)
		}
	}
}
