package report

import (
	"math"
	"time"
)

// A logScale maps durations logarithmically to the chart's y coordinates, in tenths of a drawing unit. The longest
// duration is at the top.
type logScale struct {
	low, span float64 // in decades
	height    int
}

func newLogScale(from int, high time.Duration, height int) logScale {
	low := math.Log10(float64(powerOf(from)))
	return logScale{low, math.Log10(float64(high)) - low, height}
}

// y returns the coordinate of d. The scale has a small margin at both ends.
func (s logScale) y(d time.Duration) int {
	const room = 60
	if d <= 0 {
		return s.height
	}
	at := (math.Log10(float64(d)) - s.low) / s.span
	return min(s.height-room-int(at*float64(s.height-2*room)), s.height)
}

// decade returns the base-10 logarithm of d in nanoseconds, rounded down: 6 for 3 ms.
func decade(d time.Duration) int {
	n := 0
	for ; d >= 10; d /= 10 {
		n++
	}
	return n
}

func powerOf(decade int) time.Duration {
	d := time.Duration(1)
	for range decade {
		d *= 10
	}
	return d
}

func decadeName(d int) string {
	switch {
	case d >= 9:
		return Number(int(powerOf(d)/time.Second)) + " s"
	case d >= 6:
		return Number(int(powerOf(d)/time.Millisecond)) + " ms"
	case d >= 3:
		return Number(int(powerOf(d)/time.Microsecond)) + " µs"
	}
	return Number(int(powerOf(d))) + " ns"
}
