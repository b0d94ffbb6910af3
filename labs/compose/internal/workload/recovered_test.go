package workload

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes/cluster/docker"
)

func TestRecoveredAtACallOfACheck(t *testing.T) {
	const s = time.Second
	fault := func(kind string, down ...string) history.Window {
		return history.Window{Kind: kind, Start: 40 * s, End: 45 * s, Took: true, Down: down}
	}
	permanent, long := fault("custom"), fault("partition")
	permanent.Permanent = []string{"a"}
	long.Backoff = 20 * s
	for name, c := range map[string]struct {
		fault                       history.Window
		exit, failUntil, lastAnswer time.Duration // operations fail from 40 s until failUntil
		call                        time.Duration
		want                        bool
	}{
		"at start-up":                         {call: 10 * s},
		"after start-up":                      {call: 10 * s, lastAnswer: s, want: true},
		"start-up beyond recover_within":      {call: 31 * s, want: true},
		"before a fault":                      {fault: fault("http"), call: 38 * s, want: true},
		"overlapping a fault":                 {fault: fault("http"), call: 39 * s},
		"right after a fault":                 {fault: fault("http"), call: 46 * s},
		"after operations succeed":            {fault: fault("http"), call: 48 * s, want: true},
		"after a pause":                       {fault: fault("pause", "a"), call: 48 * s, want: true},
		"while operations fail":               {fault: fault("partition"), failUntil: 60 * s, call: 61 * s},
		"failing beyond recover_within":       {fault: fault("partition"), failUntil: 90 * s, call: 76 * s, want: true},
		"while a killed service starts":       {fault: fault("kill", "a"), lastAnswer: 39 * s, call: 60 * s},
		"after a killed service has answered": {fault: fault("kill", "a"), lastAnswer: 50 * s, call: 60 * s, want: true},
		"after an exit":                       {exit: 50 * s, lastAnswer: 49 * s, call: 60 * s},
		"under a permanent fault":             {fault: permanent, lastAnswer: 89 * s, call: 90 * s},
		"during the back-off of an outage":    {fault: long, call: 60 * s},
	} {
		h := &history.History{Windows: []history.Window{c.fault}, End: 100 * s}
		if c.exit > 0 {
			h.Events = []history.Event{{At: c.exit, Node: "a", Event: docker.Exited{Restarts: true}}}
		}
		for at := time.Duration(0); at < h.End; at += s / 2 {
			op := history.Op{Call: at, Return: at + s/100, Outcome: history.OK}
			if at >= 40*s && at < c.failUntil {
				op.Outcome = history.Unknown
			}
			h.Ops = append(h.Ops, op)
		}
		if got := (Config{RecoverWithin: 30 * s}).Recovered(h, c.call, c.call+s, c.lastAnswer); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
