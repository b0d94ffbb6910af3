package settlement

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
)

const sec = int64(time.Second)

// factsOf returns the facts for the given operations and completely read logs. No fault is active after time 0.
func factsOf(t *testing.T, ops []history.Op, entries ...ledger.Entry) (*judge, *facts) {
	t.Helper()
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	j := newJudge(top)
	for i := range ops {
		ops[i].Index = i
	}
	f := j.gather(&history.History{Ops: ops})
	var logs []*ledger.Log
	for _, shard := range j.layout.shards {
		log := &ledger.Log{Shard: shard.name, Opening: map[string]int64{}}
		for _, e := range entries {
			if e.Shard == shard.name {
				e.Index = uint64(len(log.Entries))
				log.Entries = append(log.Entries, &e)
			}
		}
		logs = append(logs, log)
	}
	f.book = ledgerConfig(j.tuning).NewBook(logs)
	f.placeEntries()
	f.causes = j.causes(f)
	return j, f
}

func judged(t *testing.T, r history.Result, why string) {
	t.Helper()
	if (r.Verdict == history.Fail) != (why != "") || !strings.Contains(r.Reason, why) {
		t.Errorf("%v: %s; expected %q", r.Verdict, r.Reason, why)
	}
}

func TestValidPaymentMustBePosted(t *testing.T) {
	for _, c := range []struct {
		name, from, to string
		has, expires   int64
		state, why     string
	}{
		{"it is posted", "EU1/anna/EUR", "EU1/bert/EUR", 50, 20 * sec, "posted", ""},
		{"it expires", "EU1/anna/EUR", "EU1/bert/EUR", 50, 20 * sec, "expired", "no cause"},
		{"it had no time", "EU1/anna/EUR", "EU1/bert/EUR", 50, sec, "expired", ""},
		{"there is enough", "EU1/anna/EUR", "EU1/bert/EUR", 50, 20 * sec, "voided", "no cause"},
		{"there is not enough", "EU1/anna/EUR", "EU1/bert/EUR", 49, 20 * sec, "voided", ""},
		{"there is enough in another shard", "EU2/anna/EUR", "EU1/bert/EUR", 50, 20 * sec, "voided", "no cause"},
		{"there is not in another shard", "EU2/anna/EUR", "EU1/bert/EUR", 49, 20 * sec, "voided", ""},
		{"the payee is sanctioned", "EU1/anna/EUR", "EU1/sanctioned1/EUR", 50, 20 * sec, "voided", ""},
		{"nobody is under review", "EU1/anna/EUR", "EU1/bert/EUR", 50, 20 * sec, "parked", "no cause"},
		{"it can be exchanged", "EU1/anna/JPY", "EU1/bert/EUR", 50, 20 * sec, "voided", "no cause"},
	} {
		t.Run(c.name, func(t *testing.T) {
			shard := ledger.Shard(c.from)
			entries := []ledger.Entry{
				{Shard: shard, Kind: "planted", Item: "what there is", Time: sec, Legs: []ledger.Leg{{Account: c.from, Amount: c.has}, {Account: shard + "/@issue/EUR", Amount: -c.has}}},
			}
			id := "EU1-1"
			if shard != "EU1" {
				id = "EU1-0"
			}
			entries = append(entries,
				ledger.Entry{Shard: "EU1", Kind: "accepted", Payment: id, Client: "EU1/c1", Key: "k", From: c.from, To: c.to, Amount: 50, Time: 10 * sec, Expires: 10*sec + c.expires},
				ledger.Entry{Shard: "EU1", Kind: "decided", Payment: id, State: c.state, Time: 11 * sec})
			j, f := factsOf(t, []history.Op{sawSize(0, shard, 1), {In: s.Pay{Client: "EU1/c1", Key: "k"}, Call: time.Second}}, entries...)
			judged(t, j.validArePosted(f), c.why)
		})
	}
}

func TestMissingKindOfPaymentCitesItsUnansweredRequests(t *testing.T) {
	for outcome, want := range map[history.Outcome]int{history.Unknown: 1, history.Failed: 0} {
		j, f := factsOf(t, []history.Op{{In: s.Reverse{Client: "EU1/c1", Key: "k", Payment: "EU1-0"}, Call: time.Second}})
		f.h.Ops[0].Outcome = outcome
		f.h.End = time.Minute
		if r := j.validArePosted(f); !r.Chance || len(r.Ops) != want {
			t.Errorf("with the outcome %v, the result cites %v: %s", outcome, r.Ops, r.Reason)
		}
	}
}

func TestReplyMustMatchRequest(t *testing.T) {
	const late = judging.Recovery + time.Second
	pay := s.Pay{Client: "EU1/c1", Key: "k", From: "EU1/anna/EUR", To: "EU1/bert/EUR", Amount: 5}
	none := pay
	none.Amount = 0
	refused := s.Refused{Why: "EU1"}
	head := s.Head{Shard: "EU1", Size: 9, Node: "l1"}
	for _, c := range []struct {
		name    string
		in, out any
		at      time.Duration
		why     string
	}{
		{"a payment is accepted", pay, s.Paid{}, late, ""},
		{"a payment is refused", pay, refused, 0, "shows no cause"},
		{"a payment of nothing is refused", none, refused, 0, ""},
		{"a payment of nothing is accepted", none, s.Paid{}, 0, "the amount 0 is invalid"},
		{"a reversal of what is not there", s.Reverse{Client: "EU1/c1", Key: "r", Payment: "EU1-7"}, refused, late, ""},
		{"a balance", s.GetBalance{Account: "EU1/anna/EUR"}, s.Balance{Account: "EU1/anna/EUR"}, late, ""},
		{"the balance of another", s.GetBalance{Account: "EU1/anna/EUR"}, s.Balance{Account: "EU1/bert/EUR"}, late, "the reply for EU1/bert/EUR"},
		{"a balance in no shard", s.GetBalance{Account: "XX/anna/EUR"}, s.Balance{Account: "XX/anna/EUR"}, late, "there is no shard"},
		{"a proof of what was shown", s.GetConsistency{Shard: "EU1", Old: 1, New: 9}, refused, late, "shows no cause"},
		{"a proof of what was not", s.GetConsistency{Shard: "EU1", Old: 1, New: 10}, refused, late, ""},
		{"a proof while all recovers", s.GetConsistency{Shard: "EU1", Old: 1, New: 9}, refused, time.Second, ""},
		{"no quote", s.GetQuote{Client: "EU1/c1", From: "EUR", To: "USD"}, s.NoQuote{}, late, "shows no cause"},
		{"no quote for what is no money", s.GetQuote{Client: "EU1/c1", From: "EUR", To: "XXX"}, s.NoQuote{}, late, ""},
		{"a window of no region", s.CloseWindow{Region: "XX"}, refused, late, ""},
		{"a window of a region", s.CloseWindow{Region: "EU"}, refused, late, "shows no cause"},
	} {
		t.Run(c.name, func(t *testing.T) {
			ops := []history.Op{{In: s.GetHead{Shard: "EU1"}, Out: head, Node: "l1", Outcome: history.OK}, {In: c.in, Out: c.out, Node: "l1", Call: c.at, Return: c.at, Phase: history.Recovery}}
			ops[1].Outcome = outcome(c.in, c.out)
			j, f := factsOf(t, ops)
			judged(t, j.answersFit(f), c.why)
		})
	}
}

func TestClosedWindowMustBeSettled(t *testing.T) {
	ask := func(out any) history.Op {
		return history.Op{In: s.Compact{Shard: "EU1"}, Out: out, Outcome: outcome(nil, out), Phase: history.Final}
	}
	closed := ledger.Entry{Shard: "EU1", Kind: "closed", Region: "EU", Size: 1, Time: 10 * sec}
	settled := ledger.Entry{Shard: "EU1", Kind: "settled", Region: "EU", Size: 1, Time: 10 * sec}
	pay := history.Op{In: s.Pay{Client: "EU1/c1", Key: "k"}, Call: judging.Recovery}
	accepted := func(time int64) ledger.Entry {
		return ledger.Entry{Shard: "EU1", Kind: "accepted", Payment: "EU1-2", Client: "EU1/c1", Key: "k", From: "EU1/a/EUR", To: "EU1/b/EUR", Time: time}
	}
	upTo := func(time int64) ledger.Entry {
		return ledger.Entry{Shard: "EU1", Kind: "planted", Item: "x", Time: time}
	}
	for _, c := range []struct {
		name    string
		ops     []history.Op
		entries []ledger.Entry
		why     string
	}{
		{"at last", []history.Op{ask(nil), ask(s.Done{})}, nil, ""},
		{"never", []history.Op{ask(nil), ask(s.NotYet{})}, nil, "never completed"},
		{"a window is settled", nil, []ledger.Entry{closed, settled, upTo(30 * sec)}, ""},
		{"a window is closed and not settled", nil, []ledger.Entry{closed, upTo(30 * sec)}, "was not settled"},
		{"a window is open", []history.Op{pay}, []ledger.Entry{closed, settled, accepted(30 * sec)}, ""},
		{"a window stays open", []history.Op{pay}, []ledger.Entry{closed, settled, {Shard: "EU1", Kind: "planted", Item: "x", Time: 39 * sec}, accepted(40 * sec)}, "has been open"},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, f := factsOf(t, c.ops, c.entries...)
			judged(t, j.operated(f), c.why)
		})
	}
}

func TestACompactionDropsEntries(t *testing.T) {
	var long []ledger.Entry
	for range 4 * s.SegmentSize {
		long = append(long, ledger.Entry{Shard: "EU1", Kind: "planted", Item: "x"})
	}
	compacted := ledger.Entry{Shard: "EU1", Kind: "compacted", Size: 2 * s.SegmentSize}
	end := uint64(len(long))
	done := []history.Op{
		{Out: s.Head{Shard: "EU1", Size: end, Node: "l1"}, Return: 1}, {In: s.Compact{Shard: "EU1"}, Out: s.Done{}, Call: 2},
	}
	serves := func(base uint64) history.Op {
		return history.Op{Out: s.Entries{Shard: "EU1", Base: base, Head: s.Head{Size: end + 1}}}
	}
	for _, c := range []struct {
		name    string
		ops     []history.Op
		entries []ledger.Entry
		why     string
	}{
		{"it did", done, append(long, compacted), ""},
		{"it did not", done, long, "were not dropped"},
		{"a replica has", []history.Op{serves(compacted.Size)}, append(long, compacted), ""},
		{"a replica has not", []history.Op{serves(0)}, append(long, compacted), "drops those below 512"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, f := factsOf(t, c.ops, c.entries...)
			r, bad := f.uncompacted()
			if bad != (c.why != "") || !strings.Contains(r.Reason, c.why) {
				t.Errorf("%v: %s; expected %q", bad, r.Reason, c.why)
			}
		})
	}
}

func TestReplicaMustRecoverMissingEntries(t *testing.T) {
	scrubbed := func(node nodes.ID, missing uint64) history.Op {
		return history.Op{Out: s.Scrubbed{Node: node, Missing: missing}, Phase: history.Final}
	}
	for _, c := range []struct {
		name string
		ops  []history.Op
		why  string
	}{
		{"all have", []history.Op{scrubbed("l1", 0), scrubbed("l2", 0)}, ""},
		{"one lacks some", []history.Op{scrubbed("l1", 3), scrubbed("l2", 0)}, "node l1 lacks 3 entries that other replicas have"},
		{"nobody has them", []history.Op{scrubbed("l1", 3), scrubbed("l2", 3)}, ""},
		{"it has them at last", []history.Op{scrubbed("l1", 3), scrubbed("l2", 0), scrubbed("l1", 0)}, ""},
	} {
		if got := strings.Join(lacking(&history.History{Ops: c.ops}), "; "); got != c.why {
			t.Errorf("%s: %q, expected %q", c.name, got, c.why)
		}
	}
}

func TestDoubleExchangeMustNotCreateMoney(t *testing.T) {
	quote := func(at time.Duration, from, to string, rate int64) history.Event {
		return history.Event{At: at, Event: s.Issued{Quote: s.Quote{ID: "q1." + from + to, From: from, To: to, Rate: rate}}}
	}
	other := quote(2*time.Second, "USD", "EUR", 2_000_000)
	other.Event = s.Issued{Quote: s.Quote{ID: "q2.1", From: "USD", To: "EUR", Rate: 2_000_000}}
	for _, c := range []struct {
		name string
		back history.Event
		bad  bool
	}{
		{"the engine was started again meanwhile", other, false},
		{"as much comes back", quote(2*time.Second, "USD", "EUR", 501_000), false},
		{"more comes back", quote(2*time.Second, "USD", "EUR", 2_000_000), true},
		{"rates have moved", quote(4*time.Second, "USD", "EUR", 600_000), false},
	} {
		j, f := factsOf(t, nil)
		f.h.Events = []history.Event{quote(time.Second, "EUR", "USD", 2_000_000), c.back}
		if r, bad := j.ratesConsistent(f); bad != c.bad {
			t.Errorf("%s: %v %s", c.name, bad, r.Reason)
		}
	}
}

func TestDecidedPaymentMustBeReleasedInTime(t *testing.T) {
	for _, c := range []struct {
		after int64 // from the decision to the release
		why   string
	}{{sec / 5, ""}, {2 * sec, "3 of 3 parts of payments were released more than"}} {
		var ops []history.Op
		var entries []ledger.Entry
		for i := range 3 {
			id, key, at := fmt.Sprint("EU1-", 2*i), fmt.Sprint("k", i), int64(10*i)*sec
			ops = append(ops, history.Op{In: s.Pay{Client: "EU1/c1", Key: key}, Call: judging.Recovery})
			entries = append(entries,
				ledger.Entry{Shard: "EU1", Kind: "accepted", Payment: id, Client: "EU1/c1", Key: key, From: "EU2/anna/EUR", To: "EU1/bert/EUR", Time: at},
				ledger.Entry{Shard: "EU2", Kind: "prepared", Payment: id, Time: at},
				ledger.Entry{Shard: "EU1", Kind: "decided", Payment: id, State: "voided", Time: at + sec},
				ledger.Entry{Shard: "EU2", Kind: "released", Payment: id, Time: at + sec + c.after})
		}
		j, f := factsOf(t, ops, entries...)
		judged(t, j.soonEverywhere(f), c.why)
	}
}

func TestComplianceVerdictCoversOnlyRegionsOwnAccounts(t *testing.T) {
	p := &ledger.Payment{Accepted: &ledger.Entry{From: "EU1/review/EUR", To: "US1/sanctioned2/EUR"}}
	for region, verdict := range map[string]s.Verdict{"EU": s.Review, "US": s.Deny, "AP": s.Allow} {
		if said := verdictOn(region, p); said != verdict {
			t.Errorf("region %s: got the compliance verdict %s, want %s", region, said, verdict)
		}
	}
}
