package settlement

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	s "faultlab/nodes/designs/settlement"
	"faultlab/nodes/raftlog"
)

// sawSize returns a read that shows the size of a shard's log.
func sawSize(at time.Duration, shard string, size int) history.Op {
	head := s.Head{Shard: shard, Size: uint64(size), Node: "l1"}
	return history.Op{In: s.GetHead{Shard: shard}, Out: head, Call: at, Return: at, Outcome: history.OK}
}

func requested(at time.Duration, key string) history.Op {
	return roundTrip(at, s.Pay{Client: "EU1/c1", Key: key}, nil)
}

func acceptance(id, key string, stamp int64) ledger.Entry {
	return ledger.Entry{
		Shard: "EU1", Kind: "accepted", Payment: id, Client: "EU1/c1", Key: key, Time: stamp, Expires: stamp + 5*sec,
	}
}

func clockFault(start, end, offset time.Duration, ppm int) []history.Window {
	return []history.Window{{Kind: "clock", Took: true, Start: start, End: end, ClockOffset: offset, ClockDriftPPM: ppm}}
}

func TestKeysAndEntriesAgeInTrueTime(t *testing.T) {
	const hour = int64(time.Hour) // the age by the timestamps
	for _, c := range []struct {
		name    string
		percent time.Duration // the true age, as a share of the period
		faults  []history.Window
		fails   bool
	}{
		{"on time", 100, nil, false},
		{"early", 95, nil, true},
		{"early after a jump", 95, clockFault(0, time.Hour, time.Hour, 0), true},
		{"early by the drift", 95, clockFault(0, time.Hour, 0, 60_000), false},
		{"earlier than the drift explains", 95, clockFault(0, time.Hour, 0, 40_000), true},
	} {
		j, f := factsOf(t, []history.Op{requested(0, "k"), sawSize(s.Retention*c.percent/100, "EU1", 3)},
			acceptance("EU1-0", "k", 0), ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-0", State: "voided"},
			acceptance("EU1-2", "k", hour))
		f.h.Windows = c.faults
		if r := j.idempotent(f); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("%s: L3 is %v: %s", c.name, r.Verdict, r.Reason)
		}
		log := append(agedLog(0), ledger.Entry{Shard: "EU1", Kind: "compacted", Time: hour, Size: s.SegmentSize, Why: s.RetentionEnded})
		j, f = factsOf(t, []history.Op{sawSize(j.tuning.RetentionPeriod*c.percent/100, "EU1", len(log))}, log...)
		f.h.Windows = c.faults
		if r := j.retained(f); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("%s: L28 is %v: %s", c.name, r.Verdict, r.Reason)
		}
	}
}

func TestPaymentsAndQuotesExpireInTrueTime(t *testing.T) {
	const start, short, long = time.Minute, 4 * time.Second, 6 * time.Second // both are valid for 5 s
	for _, c := range []struct {
		name        string
		age         time.Duration
		faults      []history.Window
		late, early bool
	}{
		{"young", short, nil, false, true},
		{"old", long, nil, true, false},
		{"young under a jump", short, clockFault(start, time.Hour, time.Second, 0), false, false},
		{"old under a jump", long, clockFault(start, time.Hour, -time.Second, 0), false, false},
		{"old under a small jump", long, clockFault(start, time.Hour, -time.Millisecond, 0), true, false},
		{"old before a jump", long, clockFault(2*start, time.Hour, time.Hour, 0), true, false},
	} {
		ending := func(state string) *facts {
			quoted := acceptance("EU1-1", "b", 0)
			quoted.Quote = ledger.Quote{ID: "q", Until: 5 * sec}
			_, f := factsOf(t, []history.Op{
				requested(start, "a"), sawSize(start, "EU1", 1), roundTrip(start, s.GetQuote{}, s.Quote{ID: "q"}),
				requested(start+c.age, "b"), sawSize(start+c.age, "EU1", 3),
			}, acceptance("EU1-0", "a", 0), quoted, ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-0", State: state})
			f.h.Windows = c.faults
			return f
		}
		_, posted := ending("posted").postedLate()
		_, used := ending("posted").quoteUsedLate()
		_, expired := ending("expired").expiredEarly()
		if posted != c.late || used != c.late || expired != c.early {
			t.Errorf("%s: posted late: %v, quote used late: %v, expired early: %v", c.name, posted, used, expired)
		}
	}
}

func TestOnlyPauseUnderFaultPostponesCompaction(t *testing.T) {
	end := roundTrip(time.Minute, s.GetEntries{}, s.Entries{Shard: "EU1", First: 3 * s.SegmentSize})
	end.Phase = history.Final
	for resumed, why := range map[time.Duration]string{20 * time.Second: "was never compacted", 40 * time.Second: ""} {
		ops := []history.Op{sawSize(0, "EU1", s.SegmentSize), sawSize(resumed, "EU1", 3*s.SegmentSize), end}
		j, f := factsOf(t, ops, agedLog(0)...)
		f.h.Windows = []history.Window{{Kind: "kill", Took: true, End: 5 * time.Second}}
		f.h.End = time.Minute
		judged(t, j.retained(f), why)
	}
}

func TestPaymentMustEndDuringRecovery(t *testing.T) {
	for at, why := range map[time.Duration]string{9 * time.Second: "", time.Minute: "was still undecided"} {
		entries := []ledger.Entry{acceptance("EU1-0", "a", 0), acceptance("EU1-1", "b", 0)}
		for _, id := range []string{"EU1-0", "EU1-1"} {
			entries = append(entries, ledger.Entry{Shard: "EU1", Kind: "decided", Payment: id, State: "voided"})
		}
		for _, shard := range []string{"EU2", "US1", "AP1"} {
			entries = append(entries, ledger.Entry{Shard: shard, Kind: "compacted"})
		}
		j, f := factsOf(t, []history.Op{sawSize(0, "EU1", 1), requested(at, "b")}, entries...)
		f.h.Healed = time.Second
		judged(t, j.finished(f), why)
	}
}

func TestFundsInAnotherShardMustNotBeReportedMissing(t *testing.T) {
	const from = "EU2/anna/EUR"
	for funded, why := range map[time.Duration]string{0: "had that amount available", 2 * time.Second: ""} {
		pay := acceptance("EU1-0", "k", 0)
		pay.From, pay.To, pay.Amount = from, "EU1/bert/EUR", 5
		j, f := factsOf(t, []history.Op{sawSize(funded, "EU2", 1), requested(time.Second, "k")}, pay,
			ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-0", State: "voided", Why: s.InsufficientFunds + from},
			ledger.Entry{Shard: "EU2", Kind: "planted", Item: "funds", Legs: []ledger.Leg{
				{Account: from, Amount: 5}, {Account: "EU2/@issue/EUR", Amount: -5},
			}})
		judged(t, j.noOverdraft(f), why)
	}
}

func TestOnlyReadsAfterSettlementShowThatShardNeverClosedWindow(t *testing.T) {
	for at, why := range map[time.Duration]string{time.Second: "", 3 * time.Second: "only 1 of its 2 shards closed it"} {
		first := s.Entries{Shard: "EU1"}
		for i, kind := range []string{"closed", "settled"} {
			e := ledger.Entry{Shard: "EU1", Index: uint64(i), Kind: kind, Region: "EU", Size: 1}
			first.Entries = append(first.Entries, e.Canonical())
		}
		ops := []history.Op{roundTrip(2*time.Second, s.GetEntries{}, first)}
		for range endings {
			ops = append(ops, roundTrip(at, s.GetEntries{}, s.Entries{Shard: "EU2"}),
				roundTrip(4*time.Second, s.GetEntries{}, s.Entries{Shard: "EU1", First: 2}))
		}
		for i := range ops {
			ops[i].Phase = history.Final
		}
		j, f := factsOf(t, ops)
		judged(t, j.windowed(j.gather(f.h)), why)
	}
}

func TestOnlyLaterReadsShowThatAdminWriteIsMissing(t *testing.T) {
	for at, missing := range map[time.Duration]bool{time.Second: false, 3 * time.Second: true} {
		after := func(in, out any) (*judge, *facts) {
			ops := []history.Op{roundTrip(2*time.Second, in, out)}
			for _, shard := range slices.Repeat([]string{"EU1", "EU2", "US1", "AP1"}, endings) {
				ops = append(ops, roundTrip(at, s.GetEntries{}, s.Entries{Shard: shard}))
			}
			for i := range ops {
				ops[i].Phase = history.Final
			}
			j, f := factsOf(t, ops)
			return j, j.gather(f.h)
		}
		j, f := after(s.CloseWindow{}, s.WindowClosed{Region: "EU", Window: 1})
		if r := j.windowed(f); (r.Verdict == history.Fail) != missing {
			t.Errorf("with reads at %s, L11 is %v: %s", at, r.Verdict, r.Reason)
		}
		_, f = after(s.Plant{Shard: "EU1", Item: "x"}, s.Done{})
		if _, bad := f.invisibleAdmin(); bad != missing {
			t.Errorf("with reads at %s, the discrepancy is missing: %v", at, bad)
		}
	}
}

func TestOnlyALiveReversalExplainsTheRefusalOfAnother(t *testing.T) {
	const second = time.Second
	reverse := func(at time.Duration, key string, out any) history.Op {
		return roundTrip(at, s.Reverse{Client: "EU1/c1", Key: key, Payment: "EU1-0"}, out)
	}
	reversal := acceptance("EU1-2", "earlier", 0)
	reversal.Reverses = "EU1-0"
	for _, c := range []struct {
		name, state string
		refused     time.Duration // the other reversal is requested at 10 s, and a client sees its end at 20 s
		explained   bool
	}{
		{"before the other is requested", "posted", 5 * second, false},
		{"before the log shows the expiry", "expired", 15 * second, true},
		{"after the log shows the expiry", "expired", 25 * second, false},
		{"after the other is posted", "posted", 25 * second, true},
	} {
		ops := []history.Op{
			reverse(c.refused, "refused", s.Refused{}),
			roundTrip(second, s.Pay{Client: "EU1/c1", Key: "k"}, s.Paid{Payment: "EU1-0", State: s.Posted, Index: 1}),
			reverse(10*second, "earlier", s.Paid{Payment: "EU1-2", State: s.Accepted, Index: 2}),
			sawSize(20*second, "EU1", 4),
		}
		_, f := factsOf(t, ops,
			acceptance("EU1-0", "k", 0), ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-0", State: "posted"},
			reversal, ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-2", State: c.state})
		f.h.End = time.Minute
		if got := f.causes.explain(&ops[0]); got != c.explained {
			t.Errorf("%s: the refusal is explained: %v", c.name, got)
		}
	}
}

func TestFalseReplyToTheNemesisViolatesL18(t *testing.T) {
	for name, c := range map[string]struct {
		in, out any
		fails   bool
	}{
		"the leader leads":     {s.Lead{Shard: "EU1", Node: "l1"}, s.Done{}, false},
		"another node leads":   {s.Lead{Shard: "EU1", Node: "l2"}, s.Done{}, true},
		"a voter cannot lead":  {s.Lead{Shard: "EU1", Node: "l2"}, s.Refused{}, true},
		"a close is deferred":  {s.CloseWindow{Region: "EU"}, s.NotYet{}, false},
		"a close is refused":   {s.CloseWindow{Region: "EU"}, s.Refused{}, true},
		"another region's sum": {s.CloseWindow{Region: "EU"}, s.WindowClosed{Region: "US"}, true},
	} {
		j, f := factsOf(t, nil)
		f.h.Events = []history.Event{{Node: "l1", Event: raftlog.Leads{Group: "EU1", Node: "l1", Term: 1}}}
		f.h.Admin = []history.Op{{In: c.in, Out: c.out, Outcome: outcome(c.in, c.out), Call: time.Second, Return: time.Second}}
		f.h.Healed, f.h.End = time.Minute, time.Minute
		if r := j.answersFit(f); (r.Verdict == history.Fail) != c.fails || len(r.Ops) > 0 {
			t.Errorf("%s: L18 is %v: %s; it cites %v", name, r.Verdict, r.Reason, r.Ops)
		}
	}
}
