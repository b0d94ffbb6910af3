package settlement

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/internal/anomaly"
	s "faultlab/nodes/designs/settlement"
)

func wantHarm(t *testing.T, r history.Result, harm string, ops ...int) {
	t.Helper()
	if r.Anomaly != harm || !slices.Equal(r.Ops, ops) {
		t.Errorf("got %q with operations %v, want %q with %v: %s", r.Anomaly, r.Ops, harm, ops, r.Reason)
	}
}

func accepted(payment string) ledger.Entry {
	return ledger.Entry{
		Shard: "EU1", Kind: "accepted", Payment: payment, Client: "EU1/c1", Key: "k",
		From: "EU1/@issue/EUR", To: "EU1/anna/EUR", Amount: 100,
	}
}

func TestReusedKeyIsADoubleChargeOnlyIfBothPaymentsArePosted(t *testing.T) {
	for state, harm := range map[string]string{"posted": anomaly.DoubleCharge, "voided": anomaly.DuplicatePayment} {
		pay := s.Pay{Client: "EU1/c1", Key: "k"}
		j, f := factsOf(t,
			[]history.Op{roundTrip(0, pay, s.Paid{Payment: "EU1-0"}), roundTrip(time.Second, pay, s.Paid{Payment: "EU1-2"})},
			accepted("EU1-0"), ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-0", State: "posted"},
			accepted("EU1-2"), ledger.Entry{Shard: "EU1", Kind: "decided", Payment: "EU1-2", State: state})
		wantHarm(t, j.idempotent(f), harm, 0, 1)
	}
}

func TestWrongBalanceIsReportedBeforeAnOutdatedLogSize(t *testing.T) {
	read := func(at time.Duration, account string) history.Op {
		return roundTrip(at, s.GetBalance{Account: account}, s.Balance{Account: account})
	}
	ops := []history.Op{
		roundTrip(0, s.Pay{Client: "EU1/c1", Key: "k"}, s.Paid{Payment: "EU1-0", Index: 1}),
		read(time.Second, "EU1/bert/EUR"), read(2*time.Second, "EU1/anna/EUR"),
	}
	posted := ledger.Entry{
		Shard: "EU1", Kind: "posted", Payment: "EU1-0", Legs: []ledger.Leg{{Account: "EU1/anna/EUR", Amount: 100}},
	}
	j, f := factsOf(t, ops[:2], accepted("EU1-0"), posted)
	wantHarm(t, j.strictBalances(f), anomaly.StalePosition, 0, 1)
	j, f = factsOf(t, ops, accepted("EU1-0"), posted)
	wantHarm(t, j.strictBalances(f), anomaly.WrongBalance, 0, 2)
	if said := f.accountModel("EU1/anna/EUR").Say(version{number: 1}, nil); !strings.Contains(said, "+100") {
		t.Errorf("Porcupine's page shows the payment as %q", said)
	}
}

func TestWrongVerdictCitesTheRequestThatPublishedTheRules(t *testing.T) {
	rules := s.Rules{Region: "EU", Version: 1, Limits: []s.Limit{{Currency: "EUR", Report: 50}}}
	_, f := factsOf(t, []history.Op{roundTrip(0, s.SetRules{Rules: rules}, rules)},
		ledger.Entry{Shard: "EU1", Kind: "ruled", Region: "EU", Size: 1}, accepted("EU1-1"),
		ledger.Entry{Shard: "EU1", Kind: "screened", Payment: "EU1-1", Region: "EU", Verdict: "allow", Size: 1})
	r, _ := f.unlawful()
	wantHarm(t, r, anomaly.WrongVerdict, 0)

	screened := f.book.Logs["EU1"].At(2)
	screened.Why, screened.Size = s.Reported, 0
	r, _ = f.unlawful()
	wantHarm(t, r, anomaly.StaleRules, 0)
}
