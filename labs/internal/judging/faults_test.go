package judging

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestOnlyANodesOwnSlowDiskDelaysItsEvents(t *testing.T) {
	const s = time.Second
	h := &history.History{Windows: []history.Window{
		{Kind: "disk", Took: true, Start: 10 * s, End: 20 * s, Nodes: []string{"a"}, FsyncDelay: 2 * s},
		{Kind: "disk", Took: true, Start: 10 * s, End: 20 * s, Nodes: []string{"b"}},
	}}
	for _, c := range []struct {
		node           string
		reported, want time.Duration
	}{{"a", 9 * s, 9 * s}, {"a", 12 * s, 10 * s}, {"a", 19 * s, 15 * s}, {"a", 21 * s, 17 * s}, {"a", 23 * s, 23 * s}, {"b", 19 * s, 19 * s}} {
		if got := Earliest(h, c.node, c.reported); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
