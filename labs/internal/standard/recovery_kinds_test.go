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
		name    string
		edition int
		fails   func(second int) bool // the last heal is at 40 s
		want    history.Verdict
	}{
		{"40% fail", 1, func(second int) bool { return second%5 > 2 }, history.Fail},
		{"all fail from 53 s on", 1, func(second int) bool { return second >= 53 }, history.Fail},
		{"all fail until 48 s", 1, func(second int) bool { return second < 48 }, history.Pass},
		{"two fail", 1, func(second int) bool { return second == 52 || second == 55 }, history.Pass},
		{"40% fail in a run of an earlier edition", 0, func(second int) bool { return second%5 > 2 }, history.Pass},
	} {
		h := served(nodes.Topology{}, history.Window{Kind: "kill"}, outage("", 0, 0))
		h.Edition = c.edition
		for i := 0; i < len(h.Ops); i += 40 { // one request per second
			op := &h.Ops[i]
			op.In = rare{}
			if op.Call >= h.Healed && c.fails(int(op.Call/time.Second)) {
				op.Outcome = history.Unknown
			}
		}
		r := Recovery{Requests: Requests{Name: "requests"}, KindsSince: 1}.Check(h)
		if r.Verdict != c.want || r.Verdict == history.Fail && !strings.Contains(r.Reason, "rare requests") {
			t.Errorf("%s: %v, want %v: %s", c.name, r.Verdict, c.want, r.Reason)
		}
	}
}
