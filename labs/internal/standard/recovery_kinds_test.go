package standard

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

func TestOtherRequestsDoNotHideAKindThatKeepsFailing(t *testing.T) {
	type rare struct{}
	for _, c := range []struct {
		name  string
		fails func(second int) bool // the last heal is at 40 s
		want  history.Verdict
	}{
		{"40% fail", func(second int) bool { return second%5 > 2 }, history.Fail},
		{"all fail from 53 s on", func(second int) bool { return second >= 53 }, history.Fail},
		{"all fail until 48 s", func(second int) bool { return second < 48 }, history.Pass},
		{"two fail", func(second int) bool { return second == 52 || second == 55 }, history.Pass},
	} {
		h := served(nodes.Topology{}, history.Window{Kind: "kill"}, outage("", 0, 0))
		for i := 0; i < len(h.Ops); i += 40 { // one request per second
			op := &h.Ops[i]
			op.In = rare{}
			if op.Call >= h.Healed && c.fails(int(op.Call/time.Second)) {
				op.Outcome = history.Unknown
			}
		}
		r := Recovery{Requests: Requests{Name: "requests"}}.Check(h)
		if r.Verdict != c.want || r.Verdict == history.Fail && !strings.Contains(r.Reason, "rare requests") {
			t.Errorf("%s: %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
		}
	}
}
