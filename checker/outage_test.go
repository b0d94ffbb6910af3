package checker

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestRecoveryIsJudgedBetweenFaults(t *testing.T) {
	const s = time.Second
	kill := func(from, to time.Duration) history.Window {
		return history.Window{Kind: "kill", Start: from, End: to, Took: true}
	}
	for name, c := range map[string]struct {
		from    time.Duration // writes fail from then until 41 s
		between []history.Window
		stalls  []history.Stall
		want    history.Verdict
	}{
		"cured by a later fault":    {from: 2 * s, want: history.Fail},
		"short":                     {from: 32 * s, want: history.Pass},
		"during a fault":            {from: 2 * s, between: []history.Window{kill(10*s, 35*s)}, want: history.Pass},
		"a fault without effect":    {from: 25 * s, between: []history.Window{{Start: 32 * s, End: 33 * s}}, want: history.Fail},
		"before a change is over":   {from: 2 * s, between: []history.Window{{Start: s, Undone: 35 * s}}, want: history.Pass},
		"on a stalled machine":      {from: 25 * s, stalls: []history.Stall{{Start: 32 * s, End: 34 * s}}, want: history.Undetermined},
		"a stall that is too short": {from: 25 * s, stalls: []history.Stall{{Start: 32 * s, End: 33 * s}}, want: history.Fail},
	} {
		h := &history.History{
			Windows: append(c.between, kill(s, 2*s), kill(40*s, 41*s)), Stalls: c.stalls, Healed: 45 * s, End: 60 * s,
		}
		for at := time.Duration(0); at < h.End; at += s / 10 {
			op := history.Op{
				Index: len(h.Ops), In: len(h.Ops)%2 == 0, Call: at, Return: at + s/100, Outcome: history.OK, Phase: history.Safety,
			}
			if at >= h.Healed {
				op.Phase = history.Recovery
			} else if op.In == true && at >= c.from && at < 41*s {
				op.Outcome = history.Unknown
			}
			h.Ops = append(h.Ops, op)
		}
		got := Recovery{Writes: func(op *history.Op) []string {
			return map[any][]string{true: {"puts"}}[op.In]
		}}.Check(h)
		if got.Verdict != c.want || c.want == history.Fail && !strings.Contains(got.Reason, "although no fault was active") {
			t.Errorf("%s: %s: %s", name, got.Verdict, got.Reason)
		}
	}
}
