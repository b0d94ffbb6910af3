package recovered

import (
	"testing"

	"faultlab/nodes"
)

func TestOnlyFirstUseOfEarlierChangeIsRecorded(t *testing.T) {
	var f Files
	want := func(name string, written, recorded bool) {
		t.Helper()
		if f.FirstUse(name, written) != recorded {
			t.Errorf("the use of %s is recorded: %t", name, !recorded)
		}
	}
	f.Boot(nodes.New)
	f.Changed("/data/tmp", nodes.RenamedTo+"/data/state")
	want("/data/state", true, false)
	for range 2 {
		f.Boot(nodes.Restart)
		want("/data/state", false, true)
		want("/data/state", true, false)
		want("/data", false, true)
		want("/moved/log", true, true)
		want("/usr/lib/libc.so", false, false)
		f.Changed("/data/own", "")
		want("/data/own", true, false)
	}
	f.Boot(nodes.Replaced)
	want("/data/state", false, false)
}
