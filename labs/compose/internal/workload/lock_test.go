package workload

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestLockThatAnyOwnerCanReleaseFails(t *testing.T) {
	for seed := range uint64(5) {
		m := newMemoryStore()
		run := trial{workload: "lock", options: labs.Options{Seed: seed}, behavior: func(c testCall) any {
			if c.function == "lock release" {
				c.Owner = m.owner
			}
			return m.apply(c.invocation)
		}}.run(t)
		if run.Verdict == history.Fail {
			expect(t, run, "C2", history.Fail, "held it from")
			return
		}
	}
	t.Error("no run failed")
}

func TestLockThatForgetsItsHolderInARestartFails(t *testing.T) {
	m := newMemoryStore()
	run := trial{workload: "lock", behavior: func(c testCall) any {
		if c.now < healed && c.now%(2*time.Second) > 1600*time.Millisecond {
			m.owner = ""
			return readOnly
		}
		return m.apply(c.invocation)
	}}.run(t)
	expect(t, run, "C2", history.Fail, "held it from")
}

func TestHeldLockIsNotAnOutageAndIsReleasedOnce(t *testing.T) {
	for _, clients := range []int{1, 2, 6} {
		store, released := correct(), map[string]bool{}
		tr := trial{workload: "lock", options: labs.Options{Clients: clients}, behavior: func(c testCall) any {
			if c.node == "n3" {
				return readOnly
			}
			if c.function == "lock release" {
				if released[c.Owner] {
					t.Errorf("%s released the lock twice", c.Owner)
				}
				released[c.Owner] = true
			}
			return store(c)
		}}
		tr.options.Availability = 0.99
		expectPass(t, tr.run(t))
	}
}
