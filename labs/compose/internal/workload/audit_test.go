package workload

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/wire"
)

func TestPassNamesNodeThatMissedFinalReads(t *testing.T) {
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

func TestClientThatFailsOnMissingKeysPassesOnlyWithoutALoss(t *testing.T) {
	for _, loses := range []bool{false, true} {
		store, wiped := newMemoryStore(), false
		behavior := func(c testCall) any {
			if loses && !wiped && c.now > 5*time.Second {
				store, wiped = newMemoryStore(), true
			}
			if _, exists := store.registers[c.Key]; !exists && !c.writes {
				return wire.Error{Code: wire.Crash, Text: "status 404"}
			}
			return store.apply(c.invocation)
		}
		run := trial{workload: "lin-kv", behavior: behavior, options: labs.Options{Plan: marker()}}.run(t)
		if loses {
			expect(t, run, "W1", history.Undetermined, "status 404")
		} else {
			expectPass(t, run)
		}
	}
}
