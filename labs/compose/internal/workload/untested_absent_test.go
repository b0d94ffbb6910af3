package workload

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes/wire"
)

func TestErrorForAKeyWithoutAValueCannotHideALoss(t *testing.T) {
	for _, forgets := range []bool{false, true} {
		store := newMemoryStore()
		run := byDefault("lin-kv", func(c testCall) any {
			reads := !c.writes
			if _, has := store.registers[c.Key]; reads && (!has || forgets && 5*time.Second < c.now && c.now < 6*time.Second) {
				return wire.Error{Code: wire.Abort, Text: fmt.Sprint("no key ", c.Key)}
			}
			return store.apply(c.invocation)
		}).run(t)
		if (run.Verdict == history.Pass) == forgets || strings.Contains(run.Reason, "may have been lost") != forgets {
			t.Errorf("forgets is %t: the verdict is %s: %s", forgets, run.Verdict, run.Reason)
		}
	}
}
