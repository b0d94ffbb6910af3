package compose

import (
	"testing"
	"time"
)

func TestSlowStartIsReportedWithoutFlooding(t *testing.T) {
	var slow slowStarts
	at := func(seconds int) time.Time { return time.Unix(int64(seconds), 0) }
	expect := func(began, now int, step string, want bool) {
		t.Helper()
		if got := slow.isDue(at(now), at(began), step); got != want {
			t.Errorf("%q at %d s is due: %t", step, now, got)
		}
	}
	expect(0, 4, "db", false)
	expect(0, 5, "db", true)
	expect(0, 34, "db", false)
	expect(0, 35, "db", true)
	expect(0, 36, "client", false)
	expect(0, 40, "client", true)
	slow.ended(40 * time.Second)
	expect(100, 150, "db", false)
	expect(100, 185, "db", true)
}
