package spacing

import "testing"

func TestChecksBecomeRarerAsStateGrows(t *testing.T) {
	for items, want := range map[int]int{0: 1024, small: 1024, small + 1: 256, large: 4, large + 1: 0} {
		checks := 0
		for occasion := range uint64(1024) {
			if Due(occasion, items) {
				checks++
			}
		}
		if checks != want {
			t.Errorf("%d items are checked at %d of 1,024 occasions, want %d", items, checks, want)
		}
	}
}
