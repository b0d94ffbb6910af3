package cmd

import "testing"

func TestAYoungRunHasTheMemoryOfEarlierOnesButNotForEver(t *testing.T) {
	var most peak
	goal := func(liveMiB int) int { return liveMiB * (100 + most.percent(uint64(liveMiB)<<20)) / 100 }
	if old, young := goal(100), goal(20); old != 100+headroom || young > old || young < old*9/10 {
		t.Errorf("the heap may have %d MiB with 100 live, and then %d with 20", old, young)
	}
	for range 1000 {
		goal(20)
	}
	if got := goal(20); got != 20*(100+headroom)/100 {
		t.Errorf("long after, it may have %d MiB with 20 live", got)
	}
}
