package lakehouse

import (
	"testing"
	"time"

	"faultlab/checker/history"
	l "faultlab/nodes/designs/lakehouse"
)

func TestLimitsOnCommitsApplyUpToTheSustainedRate(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name          string
		rate          int
		query, commit time.Duration
		want          history.Verdict
	}{
		{"slow commits at the default rate", 15, 0, 3 * time.Second, history.Fail},
		{"slow commits at twice that rate", 30, 0, 3 * time.Second, history.Pass},
		{"slow queries at twice that rate", 30, time.Second, 0, history.Fail},
	} {
		h := &history.History{Healed: 10 * time.Second, End: time.Minute}
		for i := range 30 * c.rate {
			call := h.Healed + time.Duration(i)*time.Second/time.Duration(c.rate)
			op := history.Op{Index: i, In: l.SQL{}, Call: call, Return: call + c.query, Phase: history.Recovery}
			if i%5 == 0 {
				op.In, op.Return = l.Append{}, call+c.commit
			}
			h.Ops = append(h.Ops, op)
		}
		if r := latency(&facts{h: h, t: top}); r.Verdict != c.want {
			t.Errorf("%s: got %s (%s), want %s", c.name, r.Verdict, r.Reason, c.want)
		}
	}
}
