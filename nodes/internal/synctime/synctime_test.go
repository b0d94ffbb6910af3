package synctime

import (
	"testing"
	"time"
)

func TestMeterReportsTheRunningOrTheRecentFsync(t *testing.T) {
	const s = time.Second
	var m Meter
	expect := func(now time.Duration, running bool, want time.Duration) {
		t.Helper()
		if got := m.Recent(now, running); got != want {
			t.Errorf("at %s: got %s, want %s", now, got, want)
		}
	}
	expect(s, false, 0)
	m.Start(10 * s)
	expect(12*s, true, 2*s)
	m.End(15 * s)
	expect(15*s+memory, false, 5*s)
	expect(16*s+memory, false, 0)
	m.Start(15 * s)
	expect(16*s, true, 5*s)
	m.End(16 * s)
	expect(16*s, false, s)
}
