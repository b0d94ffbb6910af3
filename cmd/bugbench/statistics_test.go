package main

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

// The exact Poisson intervals are 0 to 3.689 for no event, 0.2422 to 7.225 for 2, and 4.795 to 18.39 for 10.
func TestTimePerHitHasTheExactInterval(t *testing.T) {
	for hits, want := range map[int]string{0: "over 27", 2: "50 (14–413)", 10: "10 (5.4–21)"} {
		if got := (result{Hits: hits, CPU: 100}).perHit(); got != want {
			t.Errorf("%d hits in 100 s: %q, want %q", hits, got, want)
		}
	}
}

func withHits(cpu float64, hits ...int) *report {
	rep := &report{}
	for i, n := range hits {
		rep.Results = append(rep.Results, result{Name: fmt.Sprint(i), Hits: n, CPU: cpu})
	}
	return rep
}

func TestEasyBugCountsNoMoreThanARareOne(t *testing.T) {
	c := compare(withHits(20, 100, 3, 0), withHits(20, 300, 1, 0, 5))
	if math.Abs(c.ratio-1) > 1e-9 || c.bugs != 3 || c.foundAfter != 2 {
		t.Errorf("%+v, want the ratio 1 from 2 of 3 common bugs", c)
	}
	if c := compare(withHits(20, 1), withHits(20, 0)); c.ratio != 0 {
		t.Errorf("%+v, want no ratio without a hit", c)
	}
}

func TestRatioIsUnbiasedAndItsIntervalCovers(t *testing.T) {
	const trials, ratio = 1000, 0.5
	random := rand.New(rand.NewPCG(1, 2))
	search := func(budget, factor float64) *report {
		hits := make([]int, 35)
		for i := range hits {
			perHit := factor * math.Pow(1.2, float64(i)) // from 1 to 500 s
			for at := random.ExpFloat64(); at*perHit < budget; at += random.ExpFloat64() {
				hits[i]++
			}
		}
		return withHits(budget, hits...)
	}
	for _, budget := range []float64{20, 60} {
		covered, logSum := 0, 0.0
		for range trials {
			c := compare(search(20, 1), search(budget, ratio))
			logSum += math.Log(c.ratio)
			if c.low <= ratio && ratio <= c.high {
				covered++
			}
		}
		if mean := math.Exp(logSum / trials); math.Abs(mean-ratio) > 0.03 || covered < 930 || covered > 975 {
			t.Errorf("budget %g: the mean ratio is %.3f, and %d of %d intervals cover %g", budget, mean, covered, trials, ratio)
		}
	}
}
