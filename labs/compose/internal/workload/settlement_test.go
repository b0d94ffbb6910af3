package workload

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
)

// outages is a system that is down for the first 400 ms of every third second. Its requests then have an unknown outcome, and
// every second write of those takes effect. defect gets the store between two outages.
func outages(defect func(*memoryStore)) (behavior, nemesis.Schedule) {
	const period, length = 3 * time.Second, 400 * time.Millisecond
	var plan nemesis.Schedule
	for at := period; at < healed; at += period {
		fault := marker()[0]
		fault.At, fault.For = at-time.Second, length // the plan starts after the warm-up
		plan = append(plan, fault)
	}
	m, writes := newMemoryStore(), 0
	return func(c testCall) any {
		if down := c.now > period && c.now < healed && c.now%period < length; down {
			if writes++; writes%2 == 0 {
				m.apply(c.invocation)
			}
			return exception
		}
		if c.now > 8*time.Second+length && defect != nil {
			defect(m)
			defect = nil
		}
		return m.apply(c.invocation)
	}, plan
}

func TestReadsSettleUnknownOutcomes(t *testing.T) {
	for _, c := range []struct {
		workload string
		defect   func(*memoryStore)
		want     string
	}{
		{"counter", nil, ""},
		{"counter", func(m *memoryStore) { m.count -= 2 }, "probably lost or repeated"},
		{"counter", func(m *memoryStore) { m.count += 15 }, "probably lost or repeated"},
		{"bank", nil, ""},
		{"bank", func(m *memoryStore) { m.balances[0], m.balances[1] = m.balances[0]+1, m.balances[1]-1 }, "probably lost or repeated"},
		{"queue", nil, ""},
	} {
		b, plan := outages(c.defect)
		run := trial{workload: c.workload, behavior: b, options: labs.Options{Plan: plan}}.run(t)
		if c.want == "" {
			expect(t, run, "W1", history.Pass, "")
		} else {
			expect(t, run, "W1", history.Undetermined, c.want)
		}
	}
}

func TestUnknownDequeuesExplainOnlyValuesOfTheirTurn(t *testing.T) {
	m, lost := newMemoryStore(), 0
	run := trial{workload: "queue", behavior: func(c testCall) any {
		switch {
		case c.function == "queue dequeue" && c.now > 2*time.Second && c.now < 2500*time.Millisecond:
			return exception
		case c.function == "queue enqueue" && c.now > 9*time.Second && lost < 2:
			lost++
			return nil
		}
		return m.apply(c.invocation)
	}}.run(t)
	expect(t, run, "W1", history.Undetermined, "for 2 of them no dequeue had an unknown outcome near their turn")
}

func TestNodeThatNeverServesAgainFails(t *testing.T) {
	eachWorkload(t, false, func(t *testing.T, name string) {
		for _, converges := range []bool{true, false} {
			b := correct()
			tr := trial{workload: name, config: Config{Converges: converges}, behavior: func(c testCall) any {
				if c.node == "n2" && c.now > failsAt {
					return readOnly
				}
				return b(c)
			}}
			if run := tr.run(t); converges {
				expect(t, run, "R1", history.Fail, "n2 served requests before the faults, but none")
			} else {
				expect(t, run, "R1", history.Pass, "")
			}
		}
	})
}

func TestTransactionsThatSeeNoWriteOfAnotherAreUntested(t *testing.T) {
	tr := trial{workload: "txn-rw-register", behavior: func(c testCall) any { return newMemoryStore().apply(c.invocation) }}
	tr.options.Consistency = "read-committed"
	expect(t, tr.run(t), "C1", history.Undetermined, "no reply shows the effect of another operation")
}
