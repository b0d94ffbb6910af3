package nodes_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestCheckpointsNameTheFirstMachineThatDiverges(t *testing.T) {
	of := func(interval time.Duration, a, b string) nodes.Checkpoints {
		return nodes.Checkpoints{Interval: interval, Digests: map[nodes.ID][]byte{"a": []byte(a), "b": []byte(b)}}
	}
	saved := of(time.Second, "00112233", "00112233")
	for name, test := range map[string]struct {
		replay   nodes.Checkpoints
		at       time.Duration
		machines []nodes.ID
	}{
		"equal":         {saved, 0, nil},
		"stopped early": {of(time.Second, "0011", "0011"), 0, nil},
		"none recorded": {nodes.Checkpoints{}, 0, nil},
		"b before a":    {of(time.Second, "001122xx", "0011xxxx"), 2 * time.Second, []nodes.ID{"b"}},
		"at start-up":   {of(time.Second, "xx", "xx"), 0, []nodes.ID{"a", "b"}},
		"thinned":       {of(2*time.Second, "0022", "00xx"), 2 * time.Second, []nodes.ID{"b"}},
	} {
		if at, machines := saved.Diverged(test.replay); at != test.at || !slices.Equal(machines, test.machines) {
			t.Errorf("%s: diverged at %v on %v, want %v on %v", name, at, machines, test.at, test.machines)
		}
	}
}
