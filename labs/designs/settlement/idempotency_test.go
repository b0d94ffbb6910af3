package settlement

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	s "faultlab/nodes/designs/settlement"
)

// roundTrip returns an operation that takes one millisecond.
func roundTrip(at time.Duration, in, out any) history.Op {
	return history.Op{Client: "c1", Node: "l1", In: in, Out: out, Call: at, Return: at + time.Millisecond, Outcome: outcome(in, out)}
}

func TestAKeyHasOnePaymentWithinItsWindow(t *testing.T) {
	const late, expired = s.Retention - time.Second, s.Retention + time.Second
	pay, status := s.Pay{Client: "EU1/c1", Key: "k"}, s.Status{Client: "EU1/c1", Key: "k"}
	paid, other := s.Paid{Payment: "EU1-0"}, s.Paid{Payment: "EU1-9"}
	for _, c := range []struct {
		name    string
		at      time.Duration
		in, out any
		why     string
	}{
		{"a late retry returns the payment", late, pay, paid, ""},
		{"a late retry is paid again", late, pay, other, "got payment EU1-0 for the same key"},
		{"an expired key starts a new payment", expired, pay, other, ""},
		{"a late status is rejected", late, status, s.Refused{}, "payment EU1-0 was acknowledged"},
		{"the status of an expired key is rejected", expired, status, s.Refused{}, ""},
		{"a concurrent status is rejected", 0, status, s.Refused{}, ""},
		{"the status of another key is rejected", late, s.Status{Client: "EU1/c1", Key: "l"}, s.Refused{}, ""},
		{"a retry is rejected", late, pay, s.Refused{}, "the same request was accepted"},
		{"a retry is a conflict", late, pay, s.Conflict{}, "never sent another body"},
		{"a different body is a conflict", late, s.Pay{Client: "EU1/c1", Key: "k", Amount: 1}, s.Conflict{}, ""},
		{"a different body gets the payment", late, s.Pay{Client: "EU1/c1", Key: "k", Amount: 1}, paid,
			"instead of a conflict; this request has the amount 1, but that of client c1 has the amount 0"},
		{"a different time limit gets the payment", late, s.Pay{Client: "EU1/c1", Key: "k", Within: 5}, paid,
			"has a time limit of 5 ms, but that of client c1 has the default time limit"},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, body, _ := bodyOf(pay)
			j, f := factsOf(t, []history.Op{roundTrip(0, pay, paid), roundTrip(c.at, c.in, c.out)},
				ledger.Entry{Shard: "EU1", Kind: "accepted", Payment: "EU1-0", Client: pay.Client, Key: pay.Key, Body: body})
			judged(t, j.idempotent(f), c.why)
		})
	}
}

func TestADoublePaymentCitesBothRequests(t *testing.T) {
	pay := s.Pay{Client: "EU1/c1", Key: "k", From: "EU1/anna/EUR", To: "EU1/bert/EUR", Amount: 5}
	_, body, _ := bodyOf(pay)
	accepted := func(id string) ledger.Entry {
		return ledger.Entry{
			Shard: "EU1", Kind: "accepted", Payment: id, Client: pay.Client, Key: pay.Key, Body: body,
			From: pay.From, To: pay.To, Amount: pay.Amount,
		}
	}
	for why, last := range map[string]any{"got payment EU1-1": s.Paid{Payment: "EU1-1"}, "got no payment in reply": s.Refused{}} {
		first := s.Paid{Payment: "EU1-0"}
		j, f := factsOf(t, []history.Op{roundTrip(0, pay, first), roundTrip(time.Second, pay, first), roundTrip(2*time.Second, pay, last)},
			accepted("EU1-0"), accepted("EU1-1"))
		r := j.idempotent(f)
		judged(t, r, "and got payment EU1-0 from node l1; client c1 sent the key at 2.000 s and "+why)
		want := `accepted, payment EU1-1, key "k" of client EU1/c1, 5 from EU1/anna/EUR to EU1/bert/EUR`
		if !slices.Equal(r.Ops, []int{0, 2}) || len(r.Evidence) != 2 || r.Evidence["entry 1 of EU1"] != want {
			t.Errorf("operations %v, evidence %v", r.Ops, r.Evidence)
		}
	}
	j, f := factsOf(t, []history.Op{roundTrip(0, pay, s.Paid{Payment: "EU1-1"})}, accepted("EU1-0"), accepted("EU1-1"))
	judged(t, j.idempotent(f), "got payment EU1-1 from node l1; no other operation has this key")
}
