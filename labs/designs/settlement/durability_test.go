package settlement

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

func TestAnAcknowledgedPaymentStaysInTheLog(t *testing.T) {
	pay := s.Pay{Client: "EU1/c1", Key: "k"}
	ack := roundTrip(0, pay, s.Paid{Payment: "EU1-0", State: s.Posted, Index: 1})
	accepted := ledger.Entry{Shard: "EU1", Kind: "accepted", Payment: "EU1-0", Client: pay.Client, Key: pay.Key}
	decided := ledger.Entry{Shard: "EU1", Index: 1, Kind: "decided", Payment: "EU1-0", State: "posted"}
	another, expired := accepted, decided
	another.Key, expired.State = "l", "expired"
	read := func(entries ...ledger.Entry) history.Op {
		out := s.Entries{Shard: "EU1"}
		for _, e := range entries {
			out.Entries = append(out.Entries, e.Canonical())
		}
		return roundTrip(time.Second, s.GetEntries{}, out)
	}
	final := func(out any) history.Op {
		op := roundTrip(time.Minute, nil, out)
		op.Phase = history.Final
		return op
	}
	whole, end := read(accepted, decided), final(s.Entries{Shard: "EU1", First: 1})
	early := end
	early.Call = 0
	for _, c := range []struct {
		name string
		ops  []history.Op
		why  string
	}{
		{"it stays", []history.Op{whole, final(s.Balance{Account: "EU1/anna/EUR", Size: 2})}, ""},
		{"another payment takes its place", []history.Op{read(another)}, `the acceptance of key "l"`},
		{"it is read, and then replaced", []history.Op{whole, read(another)}, `the acceptance of key "l"`},
		{"its decision changes", []history.Op{read(accepted, expired)}, "payment EU1-0 is expired"},
		{"it is read, and then cut off", []history.Op{whole, final(s.Balance{Account: "EU1/anna/EUR", Size: 1})}, "ended before entry 1"},
		{"the log ends before it", []history.Op{read(accepted), end, end, end}, "ends before entry 1"},
		{"the end was read before the payment", []history.Op{read(accepted), early, early, early}, ""},
		{"the auditors stop before it", []history.Op{read(accepted)}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, _ := factsOf(t, nil)
			h := &history.History{Ops: append([]history.Op{ack}, c.ops...)}
			judged(t, j.durable(j.gather(h)), c.why)
		})
	}
}

func TestALeaderReportsTwoCloudsBeforeItAcknowledges(t *testing.T) {
	for why, holders := range map[string][]nodes.ID{
		"": {"l1", "l3"}, "in one cloud only": {"l1", "l2"}, "its own disk": {"l3", "l5"}, "before any leader reported": nil,
	} {
		j, f := factsOf(t, []history.Op{roundTrip(0, s.Pay{}, s.Paid{Payment: "EU1-0"})})
		if holders != nil {
			f.h.Events = []history.Event{{Node: "l1", Event: s.Durable{Payment: "EU1-0", Nodes: holders}}}
		}
		judged(t, j.durableBeforeAck(f), why)
	}
}
