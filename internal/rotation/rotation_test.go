package rotation

import (
	"strconv"
	"testing"
)

func TestConsecutiveRotationsRunEachCaseOnce(t *testing.T) {
	for period := 1; period <= Cycle; period++ {
		for index := range 3 * Cycle {
			runs := 0
			for number := 977; number < 977+period; number++ {
				t.Setenv(variable, strconv.Itoa(number))
				if Due(index, period) {
					runs++
				}
			}
			if runs != 1 {
				t.Errorf("case %d ran %d times in its period of %d rotations", index, runs, period)
			}
		}
	}
}

func TestConsecutiveRotationsGetDisjointSeeds(t *testing.T) {
	t.Setenv(seedsVariable, "")
	t.Setenv(variable, "41")
	first := FirstSeed(5)
	t.Setenv(variable, "42")
	if next := FirstSeed(5); next != first+5 {
		t.Errorf("5 seeds start at %d, and the next 5 at %d", first, next)
	}
	if size := Size(50, 5); size != 5 {
		t.Errorf("the size in a rotation is %d, want 5", size)
	}
}

func TestSeedsAndCasesAreChosenSeparately(t *testing.T) {
	t.Setenv(variable, "7")
	for seeds, want := range map[string]uint64{"": 36, "0": 1, "3": 16} {
		t.Setenv(seedsVariable, seeds)
		if first := FirstSeed(5); first != want {
			t.Errorf("%s=%s: the first seed is %d, want %d", seedsVariable, seeds, first, want)
		}
		if !Due(7, Cycle) || Due(0, Cycle) || Due(3, Cycle) {
			t.Errorf("%s=%s changes the cases", seedsVariable, seeds)
		}
	}
}

func TestFullSizeRunsEveryCaseWithFixedSeeds(t *testing.T) {
	t.Setenv(seedsVariable, "3")
	t.Setenv(variable, "")
	for index := range Cycle {
		if !Due(index, Cycle) {
			t.Errorf("case %d is not due", index)
		}
	}
	if first, size := FirstSeed(5), Size(50, 5); first != 1 || size != 50 {
		t.Errorf("got %d seeds from %d, want 50 from 1", size, first)
	}
}
