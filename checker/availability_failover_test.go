package checker_test

import (
	"cmp"
	"math"
	"slices"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

// outageUntil returns a history in which a partition starts at 2 s, and the service of region A resumes at the given
// time. Four clients of each region wait for their replies. A request that waits for over retry gets a timeout after 1 s.
func outageUntil(resumed, retry time.Duration) *history.History {
	const start, end = 2 * time.Second, 14 * time.Second
	var ops []history.Op
	for client := range 8 {
		region := [...]string{"A", "B"}[client%2]
		for at := time.Duration(client) * 10 * ms; at < end; {
			op := history.Op{Region: region, Call: at, Return: at + 5*ms, Outcome: history.OK, Phase: history.Safety}
			switch {
			case region == "B" || at < start || at >= resumed:
			case resumed-at <= retry:
				op.Return = resumed
			default:
				op.Return, op.Outcome = at+time.Second, history.Unknown
			}
			ops = append(ops, op)
			at = max(op.Return, at+100*ms)
		}
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Call, b.Call) })
	return &history.History{Ops: number(ops), Windows: []history.Window{window("partition", start, end)}, Healed: end, End: end}
}

func TestAvailabilityMeasuresTheFailover(t *testing.T) {
	a := checker.Availability{
		When: cutOnly, Of: func(*history.Op, checker.Faults) bool { return true },
		PerMille: 900, Settle: 4 * time.Second, Grace: 4 * time.Second,
	}
	slow := outageUntil(7500*ms, 0)
	expect(t, a.Check(slow), history.Pass, "") // neither the share nor the gap shows it
	a.Failover = func(op *history.Op) []string { return []string{"requests in " + op.Region} }
	run(t, a, []verdictCase{
		{"a quick failover", outageUntil(3*time.Second, 0), history.Pass, "", nil},
		{"a failover of 5.5 s", slow, history.Fail, "the outage of requests in A lasted longer than 4.000 s", nil},
		{"a failover of 4.3 s, for which requests wait", outageUntil(6300*ms, 800*ms), history.Fail, "to 6.300 s", nil},
		{"a failover of 3.9 s, which clients notice later", outageUntil(5900*ms, 0), history.Pass, "", nil},
	})
	a.Gap = math.MaxInt64
	expect(t, a.Check(slow), history.Fail, "the outage of requests in A")
}

func TestAvailabilityAndRecoveryReportTheirShares(t *testing.T) {
	h := outageUntil(7500*ms, 0)
	a := checker.Availability{When: cutOnly, Of: func(*history.Op, checker.Faults) bool { return true }, PerMille: 900, Settle: 4 * time.Second}
	r := checker.All{a}.Check(h)
	want := history.Share{What: "operations were served", Good: r.Evidence["served"].(int), Total: r.Evidence["asked"].(int), PerMille: 900}
	if !slices.Equal(r.Shares, []history.Share{want}) || want.Good == want.Total {
		t.Errorf("availability has the shares %+v, want %+v with some failures", r.Shares, want)
	}
	h.Healed, h.Windows[0].End = 9*time.Second, 9*time.Second
	shares := checker.Recovery{Within: time.Second}.Check(h).Shares
	if len(shares) != 1 || shares[0].Total < 100 || shares[0].Good != shares[0].Total || shares[0].PerMille != 990 {
		t.Errorf("recovery has the shares %+v, want one in which all of over 100 operations were served", shares)
	}
}
