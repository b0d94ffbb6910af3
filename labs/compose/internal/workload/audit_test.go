package workload

import (
	"testing"

	"faultlab/labs"
)

func TestAPassNamesTheNodeThatNeverCameBack(t *testing.T) {
	for oldPrimary, want := range map[string]string{"dead": "n1 did not answer the final reads", "back": ""} {
		behavior := failover{oldPrimary: oldPrimary}.behavior()
		if oldPrimary == "back" {
			store := newMemoryStore()
			behavior = func(c testCall) any { return store.apply(c.invocation) }
		}
		run := trial{workload: "set", behavior: behavior, options: labs.Options{Plan: marker()}}.run(t)
		expectPass(t, run)
		if note := run.Impact.Losses.Note; note != want {
			t.Errorf("n1 is %s: the note is %q, want %q", oldPrimary, note, want)
		}
	}
}
