package controlplane

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// The daily load rises and falls between 40 and 120, with noise. Given two days of readings, the forecast must be close
// to the peak of the next 4 s.
func TestForecastFollowsTimeOfDay(t *testing.T) {
	rand := rand.New(rand.NewPCG(1, 1))
	var load, clean []int
	for i := range 5 * day {
		at := i % day
		clean = append(clean, 40+160*min(at, day-at)/day)
		load = append(load, clean[i]+rand.IntN(21)-10)
	}
	off, blind, n := 0, 0, 0
	for i := 2 * day; i < 4*day; i++ {
		known := load[i-2*day : i]
		highest := slices.Max(clean[i : i+ahead])
		off += 100 * max(highest-foresee(known), foresee(known)-highest) / highest
		// With only one day of readings, foresee returns the mean of the latest ones.
		blind += 100 * max(highest-foresee(known[day:]), foresee(known[day:])-highest) / highest
		n++
	}
	t.Logf("the forecast is off by %d %%, and the last readings by %d %%", off/n, blind/n)
	if off/n > 12 || off >= blind {
		t.Errorf("forecast error: got %d%%, want at most 12%% and less than the %d%% of the latest readings", off/n, blind/n)
	}
}

func TestAutoscalerKeepsSpareReplica(t *testing.T) {
	for load, want := range map[int]int{0: 2, 40: 2, 48: 2, 49: 3, 96: 3, 97: 4, 500: 4} {
		if got := Live.Replicas([]int{load, load, load, load}, 2, 4); got != want {
			t.Errorf("replicas for a load of %d: got %d, want %d", load, got, want)
		}
	}
}

// Wear is detected seconds before the machine dies, and bursts of errors are not mistaken for wear.
func TestWearIsDistinguishedFromErrorBursts(t *testing.T) {
	rand := rand.New(rand.NewPCG(2, 2))
	risk := func(w *wear, reports int) (first int) {
		var errors []int
		for i := range reports {
			errors = append(errors, w.made(rand.IntN))
			if w.worn > 0 {
				w.worn++
			}
			if fitted.Risk(errors) >= risky && first == 0 {
				first = i + 1
			}
		}
		return first
	}
	for range 200 {
		if at := risk(&wear{worn: 1}, wearsFor); at == 0 || at > wearsFor/2+1 {
			t.Errorf("wear was detected at report %d (0 means never), want it in the first half of %d reports", at, wearsFor)
		}
	}
	if at := risk(&wear{}, 20_000); at > 0 {
		t.Errorf("a healthy machine was predicted to fail after %d reports, want no prediction", at)
	}
}

func TestRiskWeightsAdaptWithinBounds(t *testing.T) {
	errors := []int{7, 8, 7, 8}
	before := fitted.Risk(errors)
	w := fitted
	for range 100 {
		w = w.Learned(errors, true)
	}
	if after := w.Risk(errors); after <= before {
		t.Errorf("the risk went from %d to %d after 100 deaths with these errors, want an increase", before, after)
	}
	for i := range w {
		if off := max(w[i]-fitted[i], fitted[i]-w[i]); 5*off > max(fitted[i], -fitted[i]) {
			t.Errorf("weight %d went from %d to %d, want a change of at most 20%%", i, fitted[i], w[i])
		}
	}
}

func TestThreeConsecutiveOutliersAreAnAnomaly(t *testing.T) {
	n := norm{}
	for i := range 50 {
		if n.see(1000 + i%7*10) {
			t.Fatal("see reported an anomaly for normal samples")
		}
	}
	for i := range anomalous {
		if got := n.see(9000); got != (i == anomalous-1) {
			t.Errorf("see of outlier %d: got %v, want true only for the last outlier", i+1, got)
		}
	}
}
