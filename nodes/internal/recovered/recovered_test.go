package recovered

import (
	"testing"

	"faultlab/internal/tracetext"
)

func TestOnlyFirstUseOfEarlierChangeIsRecorded(t *testing.T) {
	var f Files
	want := func(name string, written, recorded bool) {
		t.Helper()
		if f.FirstUse(name, written) != recorded {
			t.Errorf("the use of %s is recorded: %t", name, !recorded)
		}
	}
	f.Boot(false)
	f.Changed("/data/tmp", tracetext.RenamedTo+"/data/state")
	want("/data/state", true, false)
	for range 2 {
		f.Boot(true)
		want("/data/state", false, true)
		want("/data/state", true, false)
		want("/data", false, true)
		want("/moved/log", true, true)
		want("/usr/lib/libc.so", false, false)
		f.Changed("/data/own", "")
		want("/data/own", true, false)
	}
	f.Boot(false)
	want("/data/state", false, false)
}
