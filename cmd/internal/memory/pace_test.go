package memory

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"
)

// goal returns the heap goal after a collection, in MiB.
func (p *pacer) goal(liveMiB int) int { return liveMiB * (100 + p.percent(uint64(liveMiB)<<20)) / 100 }

func TestHeapGoalRemembersEarlierRunsAndDecays(t *testing.T) {
	p := pacer{growth: Generous, ample: 4 * ampleGrowth}
	if old, young := p.goal(100), p.goal(20); old != 100+Generous || young > old || young < old*9/10 {
		t.Errorf("the heap may have %d MiB with 100 live, and then %d with 20", old, young)
	}
	for range 1000 {
		p.goal(20)
	}
	if got := p.goal(20); got != 20*(100+Generous)/100 {
		t.Errorf("long after, it may have %d MiB with 20 live", got)
	}
}

func TestHeapGoalOfLongRunTightensOnlyIfMemoryIsShortOrUnknown(t *testing.T) {
	for _, c := range []struct{ growth, budgetMiB, liveMiB, want int }{
		{Generous, 16000, 200, 500},
		{Generous, 16000, 800, 2000},
		{Generous, 16000, 2000, 4000},
		{Generous, 16000, 8000, 12000},
		{Generous, 2400, 800, 1200},
		{Generous, 0, 200, 360},
		{Generous, 0, 800, 1200},
		{Frugal, 16000, 800, 1600},
	} {
		p := pacer{growth: uint64(c.growth), ample: ampleGrowth, budget: uint64(c.budgetMiB) << 20}
		if got := p.goal(c.liveMiB); got != c.want {
			t.Errorf("%+v: the heap may have %d MiB", c, got)
		}
	}
}

func TestPaceLeavesTheUsersSettingsAlone(t *testing.T) {
	t.Setenv("GOGC", "123")
	t.Setenv("GOMEMLIMIT", "1TiB")
	defer debug.SetGCPercent(debug.SetGCPercent(123))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(1 << 40))
	_, stop := Pace(1, Generous)
	defer stop()
	runtime.GC()
	time.Sleep(100 * time.Millisecond)
	if percent, limit := debug.SetGCPercent(123), debug.SetMemoryLimit(-1); percent != 123 || limit != 1<<40 {
		t.Errorf("the collector is at %d %%, with a limit of %d bytes", percent, limit)
	}
}

var garbage []byte

func TestGarbageIsCollectedBetweenRunsOnOneCPU(t *testing.T) {
	t.Setenv("GOGC", "")
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(123))
	forced := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/cycles/forced:gc-cycles"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	before := forced()
	ended, stop := Pace(1, Generous)
	for limit := time.Now().Add(time.Minute); forced() == before && time.Now().Before(limit); time.Sleep(20 * time.Millisecond) {
		for range bytesOf("/gc/heap/goal") >> 20 { // a run that would not fit in what is left
			garbage = make([]byte, 1<<20)
		}
		ended()
	}
	stop()
	if percent := debug.SetGCPercent(123); forced() == before || percent != 123 {
		t.Errorf("%d collections between runs, and the collector is left at %d %%", forced()-before, percent)
	}
}
