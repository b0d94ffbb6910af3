package settlement

import (
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
	s "faultlab/nodes/settlement"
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

func TestAClauseThatMovedStillFailsItsGuaranteeInAnOlderRun(t *testing.T) {
	notified := history.Event{Node: "l1", Event: s.Notified{Payment: "EU1-0"}}
	vacant := history.Event{Event: raftlog.Seats{Group: "EU1", Voters: []nodes.ID{"l1"}}}
	top, _ := topology(0)
	all := guarantees(top)
	for _, c := range []struct {
		before, now string
		events      []history.Event
	}{
		{"L13", "L27", slices.Repeat([]history.Event{notified}, 4)},
		{"R1", "R2", []history.Event{vacant}},
	} {
		fails := func(id string, edition int) bool {
			g := all[slices.IndexFunc(all, func(g labs.Guarantee) bool { return g.ID == id })]
			return g.Checker.Check(&history.History{Edition: edition, Events: c.events, End: s.TScrub}).Verdict == history.Fail
		}
		if !fails(c.before, clientsOnlyEdition-1) || fails(c.before, clientsOnlyEdition) || !fails(c.now, clientsOnlyEdition) {
			t.Errorf("the clause should fail %s in an older run, and only %s in a new one", c.before, c.now)
		}
	}
}
