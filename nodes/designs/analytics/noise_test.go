package analytics

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
)

// The noise for the floor is clamped, so a cohort of 19 people is always refused, but a cohort of 20 is not. The
// probability of that difference is the δ that the lab's REFERENCE.md states.
func TestNoisyThresholdHasDocumentedDelta(t *testing.T) {
	delta := float64(tables[cheapest]()[floorMost-1]) / (1 << 64) / 2 // P(noise >= floorMost)
	if delta < 2.3e-6 || delta > 2.4e-6 || Budget/cheapest*delta > 2.4e-5 {
		t.Errorf("δ per answer is %g, want 2.3e-6 to 2.4e-6, and at most 2.4e-5 per budget", delta)
	}
}

func TestTablesAreDiscreteLaplace(t *testing.T) {
	for _, epsilon := range []int{1, 2, 4} {
		left := float64(epsilon) - forFloor
		for i, p := range tables[epsilon]() {
			want := 2 * math.Exp(-left*float64(i+1)) / (1 + math.Exp(-left))
			if got := float64(p) / (1 << 64); math.Abs(got-want) > 1e-15 {
				t.Errorf("ε %d: P(|noise| >= %d) is %g, want %g", epsilon, i+1, got, want)
			}
		}
	}
}

func TestNoiseHasDocumentedScale(t *testing.T) {
	for epsilon, want := range map[int]float64{1: 2.8, 2: 0.86, 4: 0.25} {
		squares, n := 0, 40_000
		for i := range n / Buckets {
			for _, x := range newSource("", []byte("secret"), fmt.Sprint(i)).counts(make([]int, Buckets), epsilon) {
				squares += x * x
			}
		}
		if got := math.Sqrt(float64(squares) / float64(n)); math.Abs(got-want) > 0.03*want+0.01 {
			t.Errorf("ε %d: the standard error is %.3f, want %.2f", epsilon, got, want)
		}
	}
}

func TestSameQueryGetsSameNoise(t *testing.T) {
	draw := func(secret, question string) string {
		return fmt.Sprint(newSource("", []byte(secret), question).counts(make([]int, 40), 1))
	}
	if first, again := draw("x", "c1:1"), draw("x", "c1:1"); first != again {
		t.Error("a repeated query got different noise, want the same noise")
	}
	if draw("x", "c1:1") == draw("x", "c1:2") || draw("x", "c1:1") == draw("y", "c1:1") {
		t.Error("a different query or secret got the same noise, want different noise")
	}
}

func TestNoisyThresholdIsRandomOnlyNearCutoff(t *testing.T) {
	refused := 0
	for i := range 20_000 {
		s := func() source { return newSource("", []byte("secret"), fmt.Sprint(i)) }
		if s().enough(19) || !s().enough(70) {
			t.Fatalf("query %d: got 19 people accepted or 70 refused, want 19 refused and 70 accepted", i)
		}
		if !s().enough(45) {
			refused++
		}
	}
	if refused < 5_000 || refused > 10_000 {
		t.Errorf("a cohort of 45 people was refused in %d of 20000 queries, want 5000 to 10000", refused)
	}
}

func TestCorrectionEstimatesCountsUnderLocalNoise(t *testing.T) {
	r, reported := rand.New(rand.NewPCG(1, 2)), make([]int, Buckets)
	for i := range 100_000 {
		reported[Draw(r, i%4)]++
	}
	for i, n := range Correct(reported) {
		want := 25_000
		if i > 3 {
			want = 0
		}
		if math.Abs(float64(n-want)) > 1500 {
			t.Errorf("bucket %d: got an estimate of %d people, want about %d", i, n, want)
		}
	}
}
