package checker_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

var leaseTerms = checker.LeaseOp{Lease: "a", TTL: 3 * time.Second, Tolerance: time.Second, Grace: 10 * time.Second}

var leaseChecks = checker.Leases{View: func(op *history.Op) (checker.LeaseOp, bool) { return op.In.(checker.LeaseOp), true }}

// leaseHistory reads "START END WORD RESULT" items on one lease. Times are in seconds, and a word is an action or a fault.
func leaseHistory(text string) *history.History {
	h := &history.History{}
	for item := range strings.SplitSeq(text, ",") {
		var from, to float64
		var word, result string
		fmt.Sscan(item, &from, &to, &word, &result)
		start, end := time.Duration(from*1e9), time.Duration(to*1e9)
		switch action := slices.Index([]string{"grant", "renew", "revoke", "alive"}, word); {
		case action >= 0:
			in, outcome := leaseTerms, history.OK
			in.Action, in.Gone = checker.LeaseAction(action), result == "gone"
			if result != "" && !in.Gone {
				outcome = history.Outcome(result)
			}
			h.Ops = append(h.Ops, history.Op{Index: len(h.Ops), In: in, Call: start, Return: end, Outcome: outcome})
		case word == "stall":
			h.Stalls = append(h.Stalls, history.Stall{Start: start, End: end})
		default:
			h.Windows = append(h.Windows, history.Window{Kind: word, Start: start, End: end, Took: true})
		}
	}
	return h
}

// leaseViolations returns the guarantees that a history violates, each with the operations that it cites.
func leaseViolations(c checker.Leases, h *history.History) (text string) {
	for i, r := range []history.Result{c.Last(h), c.StayGone(h), c.Expire(h)} {
		if r.Verdict == history.Fail {
			text += fmt.Sprint([]string{"early", "back", "late"}[i], r.Ops)
		}
	}
	return text
}

func TestLeasesFindEachViolationAndAcceptEachExcuse(t *testing.T) {
	for ops, want := range map[string]string{
		"1 1.9 alive gone":                           "early[0 1]",
		"1 2.1 alive gone":                           "", // within the tolerance
		"0.05 1 alive gone":                          "", // concurrent with the grant
		"2 2.1 renew, 3 3.5 renew gone":              "early[1 2]",
		"1 2.9 renew, 3 3.5 alive gone":              "", // the TTL counts from the start
		"2 2.1 renew unknown, 3 3.5 alive gone":      "",
		"1 1.5 alive gone, 1.4 2 revoke unknown":     "",
		"1 1.5 alive gone, 1.4 2 revoke failed":      "early[0 1]",
		"1 1.5 alive gone, 1.6 2 revoke":             "early[0 1]",
		"1 1.5 alive gone, 1 2 clock":                "",
		"1 1.5 alive gone, 1 2 partition":            "early[0 1]",
		"4 5 alive gone, 6 7 alive":                  "back[1 2]",
		"4 5 alive gone, 4.5 7 alive":                "",
		"4 5 alive gone, 6 7 alive, 5 6 clock":       "",
		"1 2 revoke, 3 4 renew, 2 3 clock":           "back[1 2]",
		"1 2 revoke unknown, 3 4 alive":              "",
		"1 2 revoke gone, 3 4 alive":                 "",
		"14 15 alive":                                "late[0 1]",
		"14 15 renew":                                "late[0 1]",
		"13 15 alive":                                "",
		"1 2 renew, 16 17 alive":                     "late[1 2]",
		"1 4 renew, 16 17 alive":                     "", // the grace counts from the end
		"1 2 renew unknown, 99 100 alive":            "",
		"1 2 renew failed, 14 15 alive":              "late[0 2]",
		"14 15 alive, 1 2 kill":                      "",
		"16 17 alive, 1 2 kill":                      "late[0 1]",
		"14 15 alive, 5 6 stall":                     "",
		"99 100 alive, 1 2 clock":                    "",
		"0.5 0.6 grant, 1 1.5 alive gone, 2 3 alive": "", // two leases have one name
	} {
		if got := leaseViolations(leaseChecks, leaseHistory("0 0.1 grant,"+ops)); got != want {
			t.Errorf("%s: got %q, want %q", ops, got, want)
		}
	}
	overdue := leaseHistory("0 0.1 grant, 1 2 clock, 99 100 alive, 101 102 alive gone")
	if r := leaseChecks.Expire(overdue); r.Verdict != history.NotJudged {
		t.Errorf("a lease that is overdue after a clock fault: %s: %s", r.Verdict, r.Reason)
	}
	stale := leaseChecks
	stale.StaleQueries = true
	if got := leaseViolations(stale, leaseHistory("0 0.1 grant, 1 1.5 alive gone, 2 3 revoke, 4 5 alive")); got != "" {
		t.Errorf("stale queries: %s", got)
	}
}

// The server applies each request at a random time. A request with an unknown outcome may arrive long after its timeout.
func TestLeasesAcceptACorrectServerUnderAnyDelays(t *testing.T) {
	for seed := range uint64(2000) {
		seed += rotation.FirstSeed(2000) - 1
		r := rand.New(rand.NewPCG(seed, 0))
		upTo := func(seconds int64) time.Duration { return time.Duration(r.Int64N(seconds * 1e9)) }
		h, arrivals, now := leaseHistory("0 0.1 grant"), []time.Duration{0}, time.Duration(0)
		for i := 1; i < 20; i++ {
			now += upTo([]int64{1, 1, 1, 9}[r.IntN(4)])
			in := leaseTerms
			in.Action = []checker.LeaseAction{checker.LeaseRenew, checker.LeaseQuery}[r.IntN(2)]
			if r.IntN(30) == 0 {
				in.Action = checker.LeaseRevoke
			}
			arrival := now + upTo(1)
			op := history.Op{Index: i, In: in, Call: now, Return: arrival + upTo(3), Outcome: history.OK}
			if r.IntN(5) == 0 {
				op.Outcome, arrival = history.Unknown, now+upTo(30)
			}
			h.Ops, arrivals = append(h.Ops, op), append(arrivals, arrival)
		}
		order := slices.Clone(h.Ops)
		slices.SortFunc(order, func(a, b history.Op) int { return int(arrivals[a.Index]/1e3 - arrivals[b.Index]/1e3) })
		expires := time.Duration(1)
		for _, op := range order {
			in, at := op.In.(checker.LeaseOp), arrivals[op.Index]
			if in.Gone = at >= expires; in.Action == checker.LeaseRevoke {
				expires = 0
			} else if !in.Gone && in.Action != checker.LeaseQuery {
				expires = at + in.TTL - in.Tolerance + []time.Duration{0, in.Tolerance + in.Grace}[r.IntN(2)]
			}
			h.Ops[op.Index].In = in
		}
		if got := leaseViolations(leaseChecks, h); got != "" {
			t.Fatalf("seed %d: %s", seed, got)
		}
	}
}

func TestTheTTLModelReadsTermsAndNeedsTimes(t *testing.T) {
	for _, tc := range []struct {
		terms, at, alive string
		want             string // a part of the verdict and its reason, or of the error
	}{
		{`3`, `1500000000`, `false`, "fail lease 1 expired early"},
		{`60`, `"20ms"`, `false`, "fail lease 1 expired early"},
		{`3`, `1500`, `false`, "unknown the operations on each lease span"},
		{`3`, `"2.5s"`, `[1,false]`, "unknown no lease was observed"},
		{`{"ttl":3,"tolerance":0.1}`, `"2.5s"`, `[1,false]`, "fail lease 1 expired early"},
		{`{"ttl":3,"grace":5}`, `"9s"`, `true`, "fail lease 1 did not expire"},
		{`3`, `"1s"`, `true`, "pass 1 operation"},
		{`-3`, `"1s"`, `true`, "grant [lease seconds]"},
		{`3`, `"1s"`, `null`, "true or false"},
		{`3`, `"1s"`, `[2,true]`, "the key of the invocation"},
	} {
		text := fmt.Sprintf(`{"type":"invoke","process":0,"f":"grant","value":[1,%s],"time":0}
			{"type":"ok","process":0,"f":"grant","time":"1ns"}
			{"type":"invoke","process":0,"f":"alive","value":1,"time":%s}
			{"type":"ok","process":0,"f":"alive","value":%s,"time":%[2]s}`, tc.terms, tc.at, tc.alive)
		j, err := judge(t, "ttl", text, checker.Question{})
		if got := fmt.Sprintln(j.Verdict, j.Reason, err); !strings.Contains(got, tc.want) {
			t.Errorf("%+v: %s", tc, got)
		}
	}
}
