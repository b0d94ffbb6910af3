package settlement

import (
	"fmt"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/raftlog"
)

func TestEachRequestIsEventuallyAnswered(t *testing.T) {
	const ms = time.Millisecond
	ask := func(in, out any, took time.Duration) history.Op {
		return history.Op{In: in, Out: out, Call: 20 * time.Second, Return: 20*time.Second + took, Phase: history.Final}
	}
	head := s.GetHead{Shard: "EU1"}
	refused := func(took time.Duration) (all []history.Op) {
		for range 3 {
			all = append(all, ask(s.Reverse{Client: "EU1/c1", Key: "k"}, s.Refused{}, took))
		}
		return all
	}
	for _, c := range []struct {
		name string
		ops  []history.Op
		why  string
	}{
		{"it is", []history.Op{ask(head, s.Head{}, 100*ms)}, ""},
		{"nobody answers", []history.Op{ask(head, nil, 2*time.Second)}, "had no reply"},
		{"once it took long", []history.Op{ask(head, s.Head{}, time.Second)}, ""},
		{"refusals take a round trip", refused(200 * ms), ""},
		{"refusals come when they are asked for again", refused(950 * ms), "3 of 3 Reverse requests answered with Refused"},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, f := factsOf(t, c.ops)
			f.h.End = time.Minute
			judged(t, j.allAnswered(f), c.why)
		})
	}
}

func TestFaultFreePeriodHasNoRepeatedStepsOrLeaderChanges(t *testing.T) {
	const calm = judging.Recovery + time.Second
	steps := func(at time.Duration, times int) (all []history.Event) {
		for i := range 3 {
			for range times {
				all = append(all, history.Event{At: at, Event: s.Crossed{Payment: fmt.Sprint("EU1-", i), From: "EU1", To: "US1", What: "prepare"}})
			}
		}
		return all
	}
	leads := func(at time.Duration, node string) history.Event {
		return history.Event{At: at, Node: node, Event: raftlog.Leads{Group: "EU2"}}
	}
	for _, c := range []struct {
		name   string
		events []history.Event
		why    string
	}{
		{"once", steps(calm, 1), ""},
		{"twice", steps(calm, 2), `3 of 3 "prepare" messages were repeated`},
		{"twice while all recovers", steps(time.Second, 2), ""},
		{"a shard tells itself", []history.Event{{Event: s.Crossed{Payment: "EU1-1", From: "EU1", To: "EU1", What: "vote"}}}, "to the same shard"},
		{"it is led from home", []history.Event{leads(-time.Second, "l6")}, ""},
		{"it is led by the leader of another", []history.Event{leads(-time.Second, "l1")}, "l6 should lead it"},
		{"a vote is lost without a cause", []history.Event{{At: calm, Event: raftlog.Seats{Group: "EU1", Learners: []nodes.ID{"l3"}}}}, "l3 has no vote in EU1"},
		{"another leads without a cause", []history.Event{leads(calm, "l6")}, "replaced the leader"},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, f := factsOf(t, nil)
			f.h.Events, f.h.End = c.events, time.Minute
			judged(t, j.stepsOnce(f), c.why)
		})
	}
}

func TestScrubsRateUpdatesAndCompactionMustRun(t *testing.T) {
	quote := func(at time.Duration, from, to string, rate int64) history.Event {
		return history.Event{At: at, Node: "fx", Event: s.Issued{Quote: s.Quote{From: from, To: to, Rate: rate}}}
	}
	rates := func(later time.Duration, moved int64) []history.Event {
		return []history.Event{quote(0, "EUR", "USD", 100), quote(0, "USD", "JPY", 200), quote(later, "USD", "JPY", 200+moved), quote(later, "EUR", "USD", 100)}
	}
	kept := func(index uint64) history.Event {
		return history.Event{Node: "l1", Event: s.Kept{Shard: "EU1", Index: index}}
	}
	done := func(index uint64) history.Event {
		return history.Event{Node: "l1", Event: s.Digest{Shard: "EU1", Index: index}}
	}
	sealed := func(size uint64) history.Event {
		return history.Event{At: 59 * time.Second, Node: "l1", Event: s.Sealed{Shard: "EU1", Size: size}}
	}
	scanned := func(entries uint64) (all []history.Event) {
		for _, node := range []string{"l1", "l2", "l3", "l4", "l5", "l6"} {
			for _, shard := range []string{"EU1", "EU2", "US1", "AP1"} {
				all = append(all, history.Event{At: 50 * time.Second, Node: node, Event: s.Sealed{Shard: shard, Size: 32}},
					history.Event{At: 55 * time.Second, Node: node, Event: s.Scanned{Shard: shard, Entries: 32, Blocks: 1}},
					history.Event{At: 58 * time.Second, Node: node, Event: s.Scanned{Shard: shard, Entries: entries, Blocks: entries / 32}})
			}
		}
		return all
	}
	snapshot := []history.Op{{In: s.TakeSnapshot{Shard: "EU1"}, Out: s.Done{}, Node: "l1", Call: 1, Return: 1}}
	for _, c := range []struct {
		name   string
		ops    []history.Op
		events []history.Event
		why    string
	}{
		{"disks are read", nil, scanned(32), ""},
		{"nothing is read", nil, scanned(0), "read 0 entries of 32"},
		{"nobody reads", nil, nil, "did not scrub all of EU1"},
		{"a rate is as it was", nil, append(scanned(32), rates(time.Second, 0)...), ""},
		{"a rate is old", nil, append(scanned(32), rates(3*time.Second, 0)...), "no rate has changed since"},
		{"a rate is as it was again", nil, append(scanned(32), rates(3*time.Second, 1)...), ""},
		{"one rate comes back to where it was", nil, append(scanned(32), rates(3*time.Second, 0)[:3]...), ""},
		{"a log is cut", nil, append(scanned(32), sealed(4000), kept(1), done(2000), kept(2001), done(4000)), ""},
		{"the leader's snapshot is installed", nil, append(scanned(32), kept(1), done(64), done(4032), done(4096)), ""},
		{"a log grows", nil, append(scanned(32), sealed(4000), kept(1), done(2000), done(4000)), "3999 commands"},
		{"a snapshot is taken", snapshot, append(scanned(32), sealed(640), done(640), kept(650)), ""},
		{"a snapshot is not taken", snapshot, append(scanned(32), sealed(640), kept(1), done(640)), "at command 1 of 640"},
	} {
		t.Run(c.name, func(t *testing.T) {
			j, f := factsOf(t, c.ops)
			f.h.Events, f.h.End = c.events, time.Minute
			judged(t, j.upkeep(f), c.why)
		})
	}
}

func TestPaymentMustMatchRequestAndEndForValidReason(t *testing.T) {
	pay := s.Pay{Client: "EU1/c1", Key: "k", From: "EU1/anna/EUR", To: "EU1/bert/EUR", Amount: 5, Memo: "rent"}
	_, body, _ := bodyOf(pay)
	as := func(change func(accepted, decided *ledger.Entry)) []ledger.Entry {
		a := ledger.Entry{Shard: "EU1", Kind: "accepted", Payment: "EU1-0", Body: body, Client: pay.Client, Key: pay.Key, From: pay.From, To: pay.To, Amount: pay.Amount, Memo: pay.Memo, Expires: int64(s.DefaultExpiry)}
		d := ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-0", Body: body, State: "voided", Why: s.InsufficientFunds + pay.From, Time: sec}
		change(&a, &d)
		return []ledger.Entry{a, d}
	}
	told := s.Paid{Payment: "EU1-0", State: s.Voided, Why: s.InsufficientFunds + pay.From}
	for _, c := range []struct {
		name   string
		change func(accepted, decided *ledger.Entry)
		why    string
	}{
		{"it is as it was asked for", func(_, _ *ledger.Entry) {}, ""},
		{"another memo", func(a, _ *ledger.Entry) { a.Memo = "" }, `has the memo ""`},
		{"another time to live", func(a, _ *ledger.Entry) { a.Expires = sec }, "expires after 1.000 s"},
		{"something else", func(a, _ *ledger.Entry) { a.Body = ledger.Hash{} }, "a body that no client sent"},
		{"somebody else", func(a, _ *ledger.Entry) { a.Client = "EU1/c2" }, "no client sent key"},
		{"no reason", func(_, d *ledger.Entry) { d.Why = "" }, "with the reason"},
		{"another's want", func(_, d *ledger.Entry) { d.Why = s.InsufficientFunds + pay.To }, "insufficient funds on EU1/bert/EUR"},
		{"it expires before its time", func(_, d *ledger.Entry) { d.State, d.Why = "expired", "late" }, "too early"},
		{"nobody looks at it", func(_, d *ledger.Entry) { d.State = "parked" }, "compliance verdicts"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, f := factsOf(t, []history.Op{{In: pay, Out: told}}, as(c.change)...)
			r, bad := f.asRequested()
			if !bad {
				r.Verdict = history.Pass
			}
			judged(t, r, c.why)
		})
	}
}

func TestAcknowledgedAdminWriteMustBeReadable(t *testing.T) {
	plant := s.Plant{Shard: "EU1", With: "US1", Currency: "EUR", Item: "x", Amount: 7}
	for _, c := range []struct {
		name   string
		amount int64
		size   uint64
		why    string
	}{{"it is", 7, 1, ""}, {"it is not yet", 7, 0, "from before entry 0"}, {"it is something else", 8, 1, "injected a discrepancy of 7"}} {
		t.Run(c.name, func(t *testing.T) {
			ops := []history.Op{{In: plant, Out: s.Done{}, Return: 1}, {In: s.GetBalance{}, Out: s.Balance{Account: "EU1/anna/EUR", Size: c.size}, Call: 2}}
			_, f := factsOf(t, ops, ledger.Entry{Shard: "EU1", Kind: "planted", Item: "x", Legs: []ledger.Leg{{Account: "EU1/@due.US1/EUR", Amount: c.amount}, {Account: "EU1/@suspense/EUR", Amount: -c.amount}}})
			r, bad := f.invisibleAdmin()
			if !bad {
				r.Verdict = history.Pass
			}
			judged(t, r, c.why)
		})
	}
}

func TestAPaymentThatIsOnlyAcceptedCountsAsServedIfItEndsInTime(t *testing.T) {
	op := roundTrip(0, s.Pay{Client: "EU1/c1", Key: "k"}, s.Paid{Payment: "EU1-0", State: s.Accepted})
	accepted := ledger.Entry{Shard: "EU1", Kind: "accepted", Payment: "EU1-0"}
	decided := func(at int64) ledger.Entry {
		return ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-0", State: "posted", Time: at}
	}
	for _, c := range []struct {
		name    string
		entries []ledger.Entry
		served  bool
	}{
		{"it ends in time", []ledger.Entry{accepted, decided(sec / 4)}, true},
		{"it waits for a slow service", []ledger.Entry{accepted, decided(2 * sec)}, false},
		{"it never ends", []ledger.Entry{accepted}, false},
	} {
		if _, f := factsOf(t, nil, c.entries...); f.waited(&op) == c.served {
			t.Errorf("%s: served is %v", c.name, !c.served)
		}
	}
}

func TestHighLoadDoublesLatencyBounds(t *testing.T) {
	pay := s.Pay{Client: "EU1/c1", From: "EU1/anna/EUR", To: "EU2/bert/EUR"}
	for _, c := range []struct {
		rate, took time.Duration
		why        string
	}{{90, 589 * time.Millisecond, "were late"}, {2000, 589 * time.Millisecond, ""}, {2000, 1101 * time.Millisecond, "were late"}} {
		var ops []history.Op
		for i := range time.Duration(500) {
			op := roundTrip(startUp+i*time.Second/c.rate, pay, s.Paid{})
			op.Return = op.Call + c.took
			ops = append(ops, op)
		}
		j, f := factsOf(t, ops)
		f.h.Healed, f.h.End = time.Minute, time.Minute
		judged(t, j.allAnswered(f), c.why)
	}
}

func TestFinalRequestNeedsReplyOnlyAfterRecoveryTime(t *testing.T) {
	for at, why := range map[time.Duration]string{time.Second: "", judging.Recovery: "had no reply"} {
		j, f := factsOf(t, []history.Op{{In: s.GetHead{}, Call: at, Return: at + 2*time.Second, Phase: history.Final}})
		f.h.Windows = []history.Window{{Kind: "kill", Took: true}}
		f.h.End = time.Minute
		judged(t, j.allAnswered(f), why)
	}
}

func TestQuotesAreDueUntilSourceOfRatesIsStopped(t *testing.T) {
	for stopped, why := range map[time.Duration]string{time.Second: "", time.Hour: "none of 5 requests for a quote"} {
		ops := []history.Op{roundTrip(stopped, s.Service{Be: "down"}, s.Done{})}
		for range 5 {
			ops = append(ops, roundTrip(time.Minute, quotes("EU1/c1")[0], s.NoQuote{}))
		}
		j, f := factsOf(t, ops)
		judged(t, j.allAnswered(f), why)
	}
}
