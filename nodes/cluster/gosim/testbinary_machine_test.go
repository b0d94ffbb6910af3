package gosim

import (
	"testing"
	"time"
)

func TestTheDatesOfTestsStayInTheirPeriod(t *testing.T) {
	for _, length := range []time.Duration{0, time.Second, 90 * time.Minute, 365 * 24 * time.Hour} {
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

func TestTheDatesOfTestsCoverEachMonth(t *testing.T) {
	dates, seeds := (&TestPackage{Dir: t.TempDir()}).ChooseDates(), map[time.Month]int{}
	for seed := range uint64(1200) {
		seeds[dates.For(seed).Month()]++
	}
	for month := time.January; month <= time.December; month++ {
		if seeds[month] < 60 {
			t.Errorf("%d of 1200 seeds start in %v", seeds[month], month)
		}
	}
}
