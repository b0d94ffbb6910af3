package checker_test

import (
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestCalmBoundsLatencyAndTrafficAfterRecovery(t *testing.T) {
	const healed, end = 10 * time.Second, 25 * time.Second
	h := func(took time.Duration, perSecond uint64) *history.History {
		h := &history.History{Ops: steady(end, fine), Healed: healed, End: end}
		for i := range h.Ops {
			op := &h.Ops[i]
			if op.Call >= healed {
				op.Phase = history.Recovery
			}
			if op.Call >= healed+11*time.Second && op.Index%20 == 0 {
				op.Return = op.Call + took
			}
		}
		for at := healed; at < end; at += time.Second {
			h.Carried = append(h.Carried, history.Carried{At: at, Messages: perSecond * uint64(at/time.Second)})
		}
		return h
	}
	c := checker.Calm{Class: "reads", Within: func(*history.Op) time.Duration { return 50 * time.Millisecond }, PerSecond: 100, PerOperation: 2}
	run(t, c, []verdictCase{
		{"all are served in time", h(20*time.Millisecond, 300), history.Pass, "met the latency bound", nil},
		{"one in twenty is late", h(60*time.Millisecond, 300), history.Fail, "took 60.00 ms, and the limit is 50.00 ms", nil},
		{"messages are sent again and again", h(20*time.Millisecond, 400), history.Fail, "nodes exchanged 1600 messages in 4 s", nil},
		{"nothing was asked in calm", &history.History{Healed: healed, End: end}, history.Undetermined, "too few reads after recovery (0;", nil},
	})
	c.Each = func(*history.Op) int { return 1 }
	run(t, c, []verdictCase{{"some operations take more messages", h(20*time.Millisecond, 400), history.Pass, "met the latency bound", nil}})
}
