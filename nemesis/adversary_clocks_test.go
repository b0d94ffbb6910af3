package nemesis

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestClocksLeapBesideRoundsOnlyIfTheScaleAndTheSpecsAllowIt(t *testing.T) {
	const over, runs = 10 * time.Second, 100
	for _, c := range []struct {
		scale Scale
		clock string
		leaps bool
	}{
		{Scale{Offset: time.Hour}, "clock", true},
		{Scale{}, "clock", false},
		{Scale{Outage: time.Minute, Offset: time.Hour}, "clock", false},
		{Scale{Offset: time.Hour}, "clock:offset=1s", false},
		{Scale{Offset: time.Hour}, "slow", false},
	} {
		g := nine()
		g.Scale = c.scale
		ahead, back := 0, 0
		for seed := range uint64(runs) {
			s, _ := Adversary(rand.New(rand.NewPCG(seed, 0)), g, []string{"partition", "kill", c.clock}, over, newFake())
			if err := s.Validate(g, over); err != nil {
				t.Fatalf("%+v, seed %d: %v", c, seed, err)
			}
			for i, f := range s {
				overlaps := func(other Fault) bool { return other.At < f.end() }
				switch {
				case f.Offset.Abs() > time.Hour:
					t.Errorf("%+v, seed %d: %s exceeds the scale", c, seed, f)
				case f.Offset >= leastLeap && slices.ContainsFunc(s[i+1:], overlaps):
					t.Errorf("%+v, seed %d: another fault overlaps %s", c, seed, f)
				case f.Offset >= leastLeap:
					ahead++
				case f.Offset <= -leastLeap && f.Every > 0 && f.end() == over:
					back++
				}
			}
		}
		if c.leaps && min(ahead, back) < runs/5 || !c.leaps && ahead+back > 0 {
			t.Errorf("%+v: clocks leap ahead in %d runs, and back in %d", c, ahead, back)
		}
	}
}
