package gosim

import (
	"testing"
	"time"
)

func TestTheDatesOfTestsStayInTheirPeriod(t *testing.T) {
	for _, length := range []time.Duration{0, time.Second, 90 * time.Minute, 300 * 24 * time.Hour} {
		d, late := TestDates{DefaultDate(), length}, 0
		for seed := range uint64(400) {
			date := d.For(seed)
			if date.Before(d.First) || date.After(d.First.Add(length)) {
				t.Fatalf("in a period of %v, seed %d starts at %v", length, seed, date)
			}
			if date.Second() >= 58 {
				late++
			}
		}
		if length > 24*time.Hour && late < 80 {
			t.Errorf("%d of 400 seeds start at the end of a minute", late)
		}
	}
}
