package multimaster

import (
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/raftlog"
)

// A1's leader is killed at 10 s, and a lock is held from then on.
func TestLocksWaitForAnElectionOnlyOnSlowDisks(t *testing.T) {
	for name, c := range map[string]struct {
		slowUntil, elected, released time.Duration
		fails                        bool
	}{
		"a long election on slow disks":   {slowUntil: 50 * second, elected: 22 * second, released: 25 * second},
		"a lock outlasts that election":   {slowUntil: 50 * second, elected: 22 * second, released: 33 * second, fails: true},
		"a short election on slow disks":  {slowUntil: 50 * second, elected: 11 * second, released: 25 * second, fails: true},
		"the disks have recovered before": {slowUntil: 5 * second, elected: 22 * second, released: 23 * second, fails: true},
	} {
		h := &history.History{
			Windows: []history.Window{
				{Kind: "disk", Start: second, End: c.slowUntil, Nodes: []string{"a2", "a3"}, FsyncDelay: 400 * time.Millisecond, Took: true},
				{Kind: "kill", Start: 10 * second, End: 50 * second, Nodes: []string{"a1"}, Down: []string{"a1"}, Took: true},
			},
			Events: []history.Event{
				{At: 0, Node: "a1", Event: raftlog.Leads{Group: "A1", Node: "a1", Term: 2}},
				{At: 10 * second, Node: "a2", Event: mm.Locked{Range: "A1", Keys: []string{"A1/x"}}},
				{At: c.elected, Node: "a2", Event: raftlog.Leads{Group: "A1", Node: "a2", Term: 3}},
				{At: c.released, Node: "a2", Event: mm.Unlocked{Range: "A1"}},
			},
		}
		if r := judged(t, "O9", h); (r.Verdict == history.Fail) != c.fails {
			t.Errorf("%s: O9 is %s: %s", name, r.Verdict, r.Reason)
		}
	}
}
