package settlement

import (
	"fmt"
	"testing"
	"time"

	"faultlab/nodes"
)

func (w *world) skewAll(offset time.Duration) {
	for _, id := range w.top.IDs() {
		must(w.t, w.c.Skew(w.t.Context(), id, offset, 0))
	}
}

// restartLedger kills all ledger nodes, boots them after the time down, and waits for new leaders.
func (w *world) restartLedger(down time.Duration) {
	for _, id := range w.layout.Ledger {
		must(w.t, w.c.Kill(w.t.Context(), id))
	}
	w.run(down)
	for _, id := range w.layout.Ledger {
		must(w.t, w.c.Boot(w.t.Context(), id))
	}
	w.run(4 * time.Second)
}

func TestClockJumpsEndNoPeriodEarlyAndStopNoPayments(t *testing.T) {
	for _, offset := range []time.Duration{24 * time.Hour, -24 * time.Hour} {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprint(offset, " restart=", restart), func(t *testing.T) {
				w := newWorld(t, "", 1)
				defer w.c.Close()
				pay := func(home string, key any, to string) Paid {
					t.Helper()
					request := Pay{Client: home + "/c", Key: fmt.Sprint(key), From: home + "/@issue/EUR", To: to, Amount: 9}
					w.ask("l1", request) // the first reply may be "accepted"
					reply := w.ask("l1", request)
					paid, _ := reply.(Paid)
					if paid.State != Posted {
						t.Fatalf("payment %v of %s: %+v", key, home, reply)
					}
					return paid
				}
				base := func() uint64 { return w.ask("l1", GetEntries{Shard: "EU1"}).(Entries).Base }
				first := pay("EU1", "first", "EU1/anna/EUR")
				for i := range 3 * SegmentSize / 4 {
					fill := Pay{Client: "EU1/c", Key: fmt.Sprint(i), From: "EU1/@issue/EUR", To: "EU1/anna/EUR", Amount: 1}
					w.c.Call(nodes.Member{ID: "c", Region: "EU"}, "l1", fill, time.Second, func(any, bool) {})
				}
				w.run(time.Second)
				for _, offset := range []time.Duration{offset, 0} {
					w.skewAll(offset)
					if restart {
						w.restartLedger(0)
					}
					pay("EU1", offset, "EU1/anna/USD")
					w.run(time.Second)
					if again := pay("EU1", "first", "EU1/anna/EUR"); again != first || base() != 0 {
						t.Fatalf("at the offset %s, the retry of %+v is %+v, and the base is %d", offset, first, again, base())
					}
				}
				pay("US1", "in", "EU1/anna/USD") // US1 logged nothing while the clocks were wrong
				pay("EU1", "out", "US1/bob/USD")
				w.run(w.layout.tuning.RetentionPeriod * 5 / 4)
				if base() == 0 {
					t.Error("the shard did not compact after the retention period")
				}
			})
		}
	}
}

func TestQuoteExpiresWhileAllReplicasAreDown(t *testing.T) {
	w := newWorld(t, "", 1)
	defer w.c.Close()
	pay := Pay{Client: "EU1/c", Key: "first", From: "EU1/@issue/EUR", To: "EU1/anna/USD", Amount: 9}
	w.skewAll(time.Hour)
	w.restartLedger(0)
	w.skewAll(0)
	w.ask("l1", pay) // the ledger time stays an hour ahead
	quote := w.ask("l1", GetQuote{Client: pay.Client, From: "EUR", To: "USD"}).(Quote)
	w.restartLedger(QuoteFor)
	pay.Key = "late"
	pay.Quote = &quote
	if paid, accepted := w.ask("l1", pay).(Paid); accepted {
		t.Errorf("a payment with an expired quote is %s", paid.State)
	}
}

func TestPrepareAfterForgottenOutcomeReservesNothing(t *testing.T) {
	m, disk := ledgerOf(), newDesk()
	m.Do(disk, &command{Do: resolve, Now: 1, Offsets: &offsets{}, Payment: "US1-7"})
	for id, want := range map[string]bool{"US1-3": false, "US1-7": false, "US1-8": true, "AP1-3": true} {
		order := Order{Payment: id, From: "US1/a/EUR", To: "EU1/b/EUR", Out: 1, In: 1}
		m.Do(disk, &command{Do: prepare, Now: int64(2 * outcomeRetention), Offsets: &offsets{}, Order: order})
		if prepared := m.parts[id] != nil; prepared != want {
			t.Errorf("%s is prepared: %v, want %v", id, prepared, want)
		}
	}
}
