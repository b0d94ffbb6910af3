package workload

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestReleaseMustFreeTheLock(t *testing.T) {
	for until, want := range map[time.Duration]history.Verdict{healed + 5*time.Second: history.Pass, time.Hour: history.Fail} {
		system := correct()
		run := byDefault("lock", func(c testCall) any {
			if c.function == "lock release" && 5*time.Second < c.now && c.now < until {
				return nil
			}
			return system(c)
		}).run(t)
		expect(t, run, "R1", want, "")
	}
}
