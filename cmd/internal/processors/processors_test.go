package processors

import (
	"runtime"
	"testing"
)

func TestABusyProcessKeepsAllProcessorsForAWhile(t *testing.T) {
	var g governor
	if all, changed := g.observe(busy - 1); all || changed {
		t.Error("a quiet process got all processors")
	}
	if all, changed := g.observe(busy); !all || !changed {
		t.Error("a busy process did not get all processors")
	}
	for i := 1; i <= linger; i++ {
		if all, changed := g.observe(0); all != (i < linger) || changed != (i == linger) {
			t.Errorf("after %d quiet intervals: all %t, changed %t", i, all, changed)
		}
	}
}

func TestConserveRestoresTheSettingAndRespectsTheEnvironment(t *testing.T) {
	if _, measured := cpuTime(); !measured {
		t.Skip("this system does not report CPU time")
	}
	t.Setenv("GOMAXPROCS", "")
	const usual = 3
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(usual))
	stop := Conserve()
	during := runtime.GOMAXPROCS(0)
	stop()
	if after := runtime.GOMAXPROCS(0); during != 1 || after != usual {
		t.Errorf("GOMAXPROCS was %d, then %d; want 1, then %d", during, after, usual)
	}
	t.Setenv("GOMAXPROCS", "4")
	defer Conserve()()
	if got := runtime.GOMAXPROCS(0); got != usual {
		t.Errorf("GOMAXPROCS changed to %d, although the environment sets it", got)
	}
}
