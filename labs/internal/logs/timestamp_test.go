package logs

import (
	"cmp"
	"testing"
)

func TestOnlyALeadingTimestampIsRemoved(t *testing.T) {
	for line, want := range map[string]string{ // "" means no change
		"2026-01-01T00:00:20.427Z [WARN] raft: no vote":   "[WARN] raft: no vote",
		"2026/01/01 00:00:20 ready":                       "ready",
		"[2026-01-01 00:00:20,123] INFO ready":            "INFO ready",
		"2:S 01 Jan 2026 00:00:08.391 # Error":            "2:S # Error",
		`time="2026-01-01T00:00:20+01:00" level=info`:     "level=info",
		"the lease ends at 2026-01-01T00:00:20Z, or 1 s.": "",
		"2026-01-01T00:00:20Z ":                           "",
		"expires 2026-01-01T00:00:20Z on n1":              "",
		"[info] 2026-01-01T00:00:20Z ready":               "[info] ready",
		"12 keys":                                         "",
	} {
		if got := WithoutTimestamp(line); got != cmp.Or(want, line) {
			t.Errorf("%q became %q", line, got)
		}
	}
}
