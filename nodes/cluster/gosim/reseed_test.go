//go:build linux && (amd64 || arm64)

package gosim

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestReseedingChangesOnlyTheFuture(t *testing.T) {
	const at = 1001 * time.Millisecond // the client has just begun
	run := func(seed uint64) (before, after []string) {
		var calls []string
		spec := nodes.Spec{Seed: 1, Trace: func(at time.Duration, id nodes.ID, _ string) {
			calls = append(calls, at.String()+" "+string(id))
		}}
		c := startWith(t, spec, Options{},
			Service{ID: "server", Program: program(t, "net", "serve")}, Service{ID: "client", Program: program(t, "net", "fetch")})
		c.runFor(at)
		if before, calls = calls, nil; seed != 0 {
			c.Reseed(seed)
		}
		c.runFor(time.Minute)
		c.expect("client", "done")
		return before, calls
	}
	past, future := run(0)
	before, first := run(2)
	if len(past) == 0 || !slices.Equal(before, past) {
		t.Errorf("the %d system calls before the reseeding differ", len(past))
	}
	if slices.Equal(first, future) {
		t.Error("the reseeding changed no system call")
	}
	if _, again := run(2); !slices.Equal(again, first) {
		t.Error("one seed gave two futures")
	}
}
