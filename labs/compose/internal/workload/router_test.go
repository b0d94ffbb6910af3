package workload

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
)

// isolatedLeader cuts off the leader n1, whose writes then hang. The majority accepts writes again after 0.5 s. n1
// serves reads from its own state for 0.9 s, which is less than the timeout.
func isolatedLeader() behavior {
	majority := newMemoryStore()
	var isolated *memoryStore
	return func(c testCall) any {
		since := c.now - failsAt
		if isolated == nil && since >= 0 {
			isolated = majority.clone()
		}
		switch {
		case since < 0 || c.now >= promotedAt:
		case c.node != "n1" && since < 500*time.Millisecond:
			return readOnly
		case c.node != "n1":
		case c.writes || since >= 900*time.Millisecond:
			return noReply{}
		default:
			return isolated.apply(c.invocation)
		}
		return majority.apply(c.invocation)
	}
}

func TestAnIsolatedLeaderThatServesStaleReadsIsCaught(t *testing.T) {
	for name, model := range map[string]string{"lin-kv": "", "counter": strong, "txn-list-append": "strict-serializable"} {
		t.Run(name, func(t *testing.T) {
			caught := 0
			for seed := range uint64(10) {
				o := labs.Options{Seed: seed, Clients: []int{6, 9}[seed%2]}
				run := trial{name, isolatedLeader(), Config{Consistency: model}, o}.run(t)
				if j := run.Judged[0]; j.Verdict == history.Fail && strings.Contains(j.Reason, " answered the ") {
					caught++
				}
			}
			// Reads can be stale for only 0.4 s, so a run may miss them by chance.
			if t.Logf("caught in %d of 10 runs", caught); caught < 9 {
				t.Fail()
			}
		})
	}
}

func TestHungWritesDoNotStarveReadsAndViceVersa(t *testing.T) {
	for _, clients := range []int{6, 9, 30} {
		for _, writesHang := range []bool{true, false} {
			store, reached := correct(), map[string]int{}
			trial{workload: "lin-kv", options: labs.Options{Clients: clients}, behavior: func(c testCall) any {
				since := c.now - failsAt
				if since > 0 && since < time.Second && c.writes == writesHang {
					return noReply{}
				}
				if since > 500*time.Millisecond && since < time.Second {
					reached[string(c.node)]++
				}
				return store(c)
			}}.run(t)
			if len(reached) != 3 {
				t.Errorf("%d clients, writes hang: %t: the other requests reached %v", clients, writesHang, reached)
			}
		}
	}
}

func TestClientReservationsDoNotLowerRequestRate(t *testing.T) {
	eachWorkload(t, false, func(t *testing.T, name string) {
		tr := trial{workload: name, behavior: correct(), options: labs.Options{Rate: 600, Clients: 9}}
		if name == "lock" { // with a shorter ttl, holders wait on purpose
			tr.config.Options = map[string]json.RawMessage{"ttl": json.RawMessage("6")}
		}
		run := tr.run(t)
		sent := 0
		for _, op := range run.History.Ops {
			if op.Call < healed {
				sent++
			}
		}
		if rate := float64(sent) / healed.Seconds(); rate < 570 { // in simulated time
			t.Errorf("%.0f of 600 operations per second were sent", rate)
		}
	})
}
