package workload

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestQueueMayRepeatAValueButMustRemoveIt(t *testing.T) {
	for deliveries, want := range map[int]history.Verdict{3: history.Pass, 1 << 30: history.Fail} {
		system, counts := correct(), map[any]int{}
		run := byDefault("queue", func(c testCall) any {
			reply := system(c)
			if value, delivered := reply.(int64); delivered && c.now > 10*time.Second {
				counts[value]++
				if counts[value] < deliveries {
					c.function, c.Value = "queue enqueue", value
					system(c)
				}
			}
			return reply
		}).run(t)
		expect(t, run, "C1", want, "")
	}
}
