package project

import (
	"fmt"
	"testing"
	"time"

	"faultlab/checker/history"
)

type Put struct{}

func TestALastingRefusalViolatesR1(t *testing.T) {
	const healed, late = 10 * time.Second, failover + time.Second
	for name, c := range map[string]struct {
		phase   history.Phase
		from    time.Duration // after the heal
		request any
		nodes   string // the number of each request's node
		replies string // for each request: + if it is served
		stalled bool
		want    history.Verdict
	}{
		"final requests":             {history.Final, late, Get{}, "111111", "+-----", false, history.Fail},
		"few final requests":         {history.Final, late, Get{}, "11111", "+----", false, history.Pass},
		"a final retry is served":    {history.Final, late, Get{}, "111111", "-----+", false, history.Pass},
		"in the recovery time":       {history.Final, failover / 2, Get{}, "11111", "-----", false, history.Pass},
		"on an overloaded machine":   {history.Final, late, Get{}, "11111", "-----", true, history.Undetermined},
		"a type at one node":         {history.Recovery, late, Put{}, "211111", "+-----", false, history.Fail},
		"a type at all nodes":        {history.Recovery, late, Put{}, "12121", "-----", false, history.Fail},
		"a type that was served too": {history.Recovery, late, Put{}, "111111", "+-----", false, history.Pass},
	} {
		h := &history.History{Healed: healed, End: 2 * healed}
		add := func(at time.Duration, phase history.Phase, node byte, in any, outcome history.Outcome) {
			h.Ops = append(h.Ops, history.Op{
				Index: len(h.Ops), Client: fmt.Sprint("c1.", len(h.Ops)), Node: "n" + string(node), In: in,
				Call: healed + at, Return: healed + at + time.Millisecond, Outcome: outcome, Phase: phase,
			})
		}
		for i := range 100 {
			add(time.Duration(i)*10*time.Millisecond, history.Recovery, "12"[i%2], Get{}, history.OK)
		}
		for i, reply := range c.replies {
			outcome := history.Unknown
			if reply == '+' {
				outcome = history.OK
			}
			add(c.from+time.Duration(i)*100*time.Millisecond, c.phase, c.nodes[i], c.request, outcome)
		}
		if c.stalled {
			h.Stalls = []history.Stall{{Start: healed + c.from, End: healed + c.from + time.Second}}
		}
		if r := (Stage{}).recovers().Judge(h); r.Verdict != c.want {
			t.Errorf("%s: %v (%s), want %v", name, r.Verdict, r.Reason, c.want)
		}
	}
}
