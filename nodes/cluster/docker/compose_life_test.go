package docker

import (
	"testing"

	"faultlab/nodes"
)

func TestOnlyRecentOutputOfTheSameProcessExplainsAnAbort(t *testing.T) {
	const abort, segfault = 134, 139
	for _, c := range []struct {
		status, laterLines int
		restarted, want    bool
	}{
		{abort, recentLines - 1, false, true},
		{abort, recentLines, false, false},
		{abort, 0, true, false},
		{segfault, 0, false, false},
	} {
		life := Life{Expected: []string{"Need to abort"}}
		life.Printed("No donor. Need to abort.")
		for range c.laterLines {
			life.Printed("closing")
		}
		if c.restarted {
			life.Started()
		}
		if life.Crashed(&nodes.Broken{}, c.status) != c.want {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}
