package labs

import (
	"slices"
	"testing"
	"time"
)

func TestImpactsAddUpInAnyOrder(t *testing.T) {
	kill := func(d time.Duration) Outage { return Outage{Fault: "kill of n1", Unavailable: d} }
	sums := []*ImpactSum{
		(&Impact{&Losses{Acknowledged: 100, Lost: 3}, []Outage{kill(time.Second), kill(4 * time.Second)}}).sum(1),
		(&Impact{&Losses{Acknowledged: 50}, []Outage{kill(4 * time.Second)}}).sum(2),
		(&Impact{&Losses{Acknowledged: 10, Undecided: true}, nil}).sum(3),
		(*Impact)(nil).sum(4),
	}
	want := []string{
		"lost writes: at least 3 of 160 acknowledged, in 1 run",
		"writes unavailable: mean 3.0 s over 3 faults, longest 4.0 s (kill of n1, seed 1)",
	}
	for range 2 {
		var total *ImpactSum
		for _, s := range sums {
			total = total.plus(s)
		}
		if got := total.Lines(); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		slices.Reverse(sums)
	}
}
