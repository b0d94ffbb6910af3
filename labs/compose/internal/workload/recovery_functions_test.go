package workload

import (
	"slices"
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
		{"lock", "extend", false, 5 * s, time.Hour, history.Fail},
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

func TestEachShardMustAcceptWritesAgain(t *testing.T) {
	for until, want := range map[time.Duration]history.Verdict{healed + 8*time.Second: history.Pass, time.Hour: history.Fail} {
		system := correct()
		expect(t, byDefault("lin-kv", func(c testCall) any {
			if c.writes && c.Key%2 == 0 && 5*time.Second < c.now && c.now < until {
				return connectionRefused
			}
			return system(c)
		}).run(t), "R1", want, "")
	}
}

func TestTransactionsOnSeveralKeysMustRecover(t *testing.T) {
	system := correct()
	expect(t, byDefault("txn-list-append", func(c testCall) any {
		appends := slices.DeleteFunc(slices.Clone(c.Steps), func(step [3]any) bool { return step[0] == "r" })
		if len(appends) > 1 && c.now > 5*time.Second {
			return connectionRefused
		}
		return system(c)
	}).run(t), "R1", history.Fail, "several keys")
}
