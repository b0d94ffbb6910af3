// Package rotation chooses the seeds and the cases of the long test suites.
//
// .ci/long sets LAB_ROTATION to a number. A suite then runs few seeds and a part of its cases, and the number chooses
// the cases. Any [Cycle] consecutive numbers run every case. LAB_ROTATION_SEEDS chooses the seeds, and is by default the
// same number. Without LAB_ROTATION, a suite has its full size and fixed seeds.
package rotation

import (
	"fmt"
	"os"
	"strconv"
	"testing"
)

const (
	variable      = "LAB_ROTATION"
	seedsVariable = "LAB_ROTATION_SEEDS"
)

// Cycle is the longest period of a case.
const Cycle = 10

// Number returns the number of the rotation, or false if the suites have their full size.
func Number() (int, bool) { return numberIn(variable) }

// Seeds returns the number that chooses the seeds. The number 0 chooses the fixed seeds of the full size.
func Seeds() int {
	number, rotating := Number()
	if seeds, set := numberIn(seedsVariable); set && rotating {
		return seeds
	}
	return number
}

// numberIn returns the value of an environment variable, or false if the variable is empty.
func numberIn(name string) (int, bool) {
	text := os.Getenv(name)
	if text == "" {
		return 0, false
	}
	number, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		panic(fmt.Sprintf("%s=%q is not a number from 0 to 2147483647", name, text))
	}
	return int(number), true
}

// Full reports whether the suites have their full size.
func Full() bool {
	_, rotating := Number()
	return !rotating
}

// Size returns short in a rotation, and otherwise full.
func Size[T any](full, short T) T {
	if Full() {
		return full
	}
	return short
}

// FirstSeed returns the first of count consecutive seeds. Each value of [Seeds] gives other seeds. At the full size,
// the first seed is 1.
func FirstSeed(count int) uint64 { return 1 + uint64(Seeds())*uint64(count) }

// Due reports whether the case with the given index runs. Each case is due once in period consecutive rotations, and
// always at the full size.
func Due(index, period int) bool {
	if period < 1 || period > Cycle {
		panic(fmt.Sprintf("rotation: the period %d is not from 1 to %d", period, Cycle))
	}
	number, rotating := Number()
	return !rotating || index%period == number%period
}

// SkipUnlessDue skips a test whose case is not [Due].
func SkipUnlessDue(t testing.TB, index, period int) {
	t.Helper()
	if !Due(index, period) {
		t.Skipf("not in this rotation; %s=%d runs it", variable, index%period)
	}
}
