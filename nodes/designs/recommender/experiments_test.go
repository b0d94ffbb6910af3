package recommender_test

import (
	"math/rand/v2"
	"testing"

	"gonum.org/v1/gonum/stat/distuv"

	r "faultlab/nodes/designs/recommender"
)

// side generates the statistics of a variant with the given number of users. Each user has a random number of exposures,
// and an individual click probability whose mean is rate.
func side(g *rand.Rand, users int, rate float64) (s r.Side) {
	comes, inclined := distuv.Poisson{Lambda: 4, Src: g}, distuv.Beta{Alpha: 8 * rate, Beta: 8 * (1 - rate), Src: g}
	for range users {
		exposures := 1 + int(comes.Rand())
		clicks := int(distuv.Binomial{N: float64(exposures), P: inclined.Rand(), Src: g}.Rand())
		s.Add(r.Of(exposures, clicks))
	}
	return s
}

var halves = []r.Variant{{Name: "a", Buckets: 250}, {Name: "b", Buckets: 250}}

func TestExperimentTiesEqualVariantsAndPicksBetterOne(t *testing.T) {
	if one := (distuv.ChiSquared{K: 1}).Survival(r.Sure); one < 0.00009 || one > 0.00011 {
		t.Errorf("false-positive rate of Sure: got 1 in %.0f, want 1 in 10000", 1/one)
	}
	g := rand.New(rand.NewPCG(1, 2))
	const pairs = 10000
	said := map[string]int{}
	for range pairs {
		said[r.Verdict(halves, []r.Side{side(g, 150, 0.3), side(g, 150, 0.3)})]++
	}
	if most := (distuv.Poisson{Lambda: 1}); said["draw"] < pairs-6 || most.Survival(6) > 0.001 {
		t.Errorf("verdicts for %d pairs of equal variants: got %v, want at most 6 other than draw", pairs, said)
	}
	clear(said)
	for range 1000 {
		said[r.Verdict(halves, []r.Side{side(g, 150, 0.3), side(g, 150, 0.6)})]++
	}
	if said["b"] < 1000 {
		t.Errorf("verdicts for 1000 pairs in which b has twice the click rate: got %v, want only b", said)
	}
}

func TestSampleRatioMismatchMakesExperimentUnsound(t *testing.T) {
	g := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		a, b int
		want string
	}{{150, 150, "draw"}, {170, 130, "draw"}, {190, 110, "unsound"}, {110, 190, "unsound"}, {0, 0, "draw"}, {20, 20, "draw"}} {
		if got := r.Verdict(halves, []r.Side{side(g, c.a, 0.3), side(g, c.b, 0.3)}); got != c.want {
			t.Errorf("verdict for %d and %d users: got %s, want %s", c.a, c.b, got, c.want)
		}
	}
}
