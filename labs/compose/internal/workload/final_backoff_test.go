package workload

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// failingWhen returns a correct system that refuses the requests for which the condition holds.
func failingWhen(refuses func(testCall) bool) behavior {
	return replicaSet{fails: replies(refuses, connectionRefused)}.behavior()
}

func TestFinalReadsOfAStuckSystemBackOff(t *testing.T) {
	for _, name := range []string{"lin-kv", "set"} {
		for _, everyNode := range []bool{false, true} {
			tr := replicaSet{}.trial(name, false, 1)
			tr.behavior = failingWhen(func(c testCall) bool { return c.now > 5*time.Second })
			tr.config.Simulated, tr.config.EveryNode = true, everyNode
			tr.options.Rate = 10
			run := tr.run(t)
			expect(t, run, "R1", history.Fail, "no read succeeded")
			all := len(run.History.Ops)
			final := len(slices.DeleteFunc(run.History.Ops, func(op history.Op) bool { return !isFinal(&op) }))
			if final == 0 || final > all/2 {
				t.Errorf("%s, every_node %t: %d of %d requests are final reads", name, everyNode, final, all)
			}
		}
	}
}

func TestBackoffDoesNotMoveTheRecoveryLimit(t *testing.T) {
	const limit, margin = 10 * time.Second, 300 * time.Millisecond
	run := func(b behavior) *labs.Run {
		tr := replicaSet{}.trial("set", false, 1)
		tr.behavior = b
		return tr.run(t)
	}
	start := finalStart(run(replicaSet{}.behavior()).History)
	for outage, want := range map[time.Duration]history.Verdict{
		limit - margin: history.Pass, limit + margin: history.Undetermined,
	} {
		slow := run(failingWhen(func(c testCall) bool { return c.now >= start && c.now < start+outage }))
		expect(t, slow, "R2", want, "")
		expect(t, slow, "W1", history.Pass, "")
	}
}

func TestBackoffDoesNotDelayTheFirstReadOfARun(t *testing.T) {
	const margin = 300 * time.Millisecond
	refusingUntil := func(until time.Duration) *labs.Run {
		refuses := func(c testCall) bool { return !c.writes && c.now < until }
		return trial{workload: "set", behavior: failingWhen(refuses)}.run(t)
	}
	h := refusingUntil(time.Hour).History
	until := h.Healed + 10*time.Second - margin
	if finalStart(h) > until-5*time.Second {
		t.Fatalf("the final reads start at %s, too late for a back-off", finalStart(h))
	}
	expect(t, refusingUntil(until), "R1", history.Pass, "")
}

func TestBackoffReadsASlowNodeBeforeSettleEnds(t *testing.T) {
	run := func(from, until time.Duration) *labs.Run {
		system := replicaSet{
			lags:  func(c testCall) bool { return c.node != "n3" && c.now > healed+time.Second },
			fails: replies(func(c testCall) bool { return c.node == "n3" && c.now >= from && c.now < until }, connectionRefused),
		}
		config := Config{Options: map[string]json.RawMessage{"settle": json.RawMessage("20")}}
		return trial{workload: "set", behavior: system.behavior(), config: config}.run(t)
	}
	start := finalStart(run(0, 0).History)
	expect(t, run(start, start+19700*time.Millisecond), "W1", history.Pass, "")
}
