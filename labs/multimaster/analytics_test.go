package multimaster

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestAReplicaFillsInWhileItReachesAllRanges(t *testing.T) {
	down := history.Window{Kind: "kill", Took: true, Down: []string{"b3"}, Start: 9 * time.Second, End: 10 * time.Second}
	cut := func(from, to time.Duration) history.Window {
		return history.Window{Kind: "partition", Took: true, Start: from * time.Second, End: to * time.Second}
	}
	for _, c := range []struct {
		name    string
		windows []history.Window
		empty   bool
	}{
		{"it has had its time", []history.Window{down}, false},
		{"a cut began before it had", []history.Window{down, cut(11, 19)}, true},
		{"that was healed in time", []history.Window{down, cut(11, 15)}, false},
		{"a cut began after it had", []history.Window{down, cut(14, 19)}, false},
		{"nobody was down", []history.Window{cut(11, 19)}, false},
	} {
		if got := emptied(&history.History{Windows: c.windows}, 20*time.Second); got != c.empty {
			t.Errorf("%s: it may be empty: %t", c.name, got)
		}
	}
}
