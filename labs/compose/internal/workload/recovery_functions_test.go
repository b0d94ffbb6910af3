package workload

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestEachFunctionMustRecover(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		workload, function string
		reply              any
		from, to           time.Duration
		want               history.Verdict
	}{
		{"lin-kv", "cas", connectionRefused, 5 * s, healed + 5*s, history.Pass},
		{"lin-kv", "cas", connectionRefused, 5 * s, time.Hour, history.Fail},
		{"lin-kv", "cas", connectionRefused, 0, time.Hour, history.Undetermined},
		{"lock", "use", false, 5 * s, time.Hour, history.Fail},
		{"ttl", "alive", false, 5 * s, time.Hour, history.Fail},
	} {
		system := correct()
		run := byDefault(c.workload, func(call testCall) any {
			if call.function == c.workload+" "+c.function && c.from <= call.now && call.now < c.to {
				return c.reply
			}
			return system(call)
		}).run(t)
		text := "call of " + c.function
		if c.want == history.Pass {
			text = ""
		}
		expect(t, run, "R1", c.want, text)
	}
}
