package nemesis

import (
	"testing"
	"time"

	"faultlab/nodes"
)

func TestWindowStaysOpenUntilLongDelaysHavePassed(t *testing.T) {
	slow := func(q nodes.Quality, lasts time.Duration) Fault {
		return Fault{Kind: "slow", At: second, For: lasts, Links: []nodes.Link{{From: "a1", To: "b1"}}, Quality: &q}
	}
	for name, c := range map[string]struct {
		s    Schedule
		want time.Duration // from the heal of the first fault to the end of its window
	}{
		"a short delay": {Schedule{slow(nodes.Quality{Delay: second}, second)}, 0},
		"a long delay":  {Schedule{slow(nodes.Quality{Delay: 8 * second, Jitter: second}, second)}, 9 * second},
		"a heavy tail":  {Schedule{slow(nodes.Quality{Delay: second, Spread: nodes.Pareto}, second)}, 5 * second},
		"an overlap": {
			Schedule{slow(nodes.Quality{Delay: 8 * second}, second), slow(nodes.Quality{Delay: 2 * second}, 3*second)}, 10 * second,
		},
	} {
		f, windows := newFake(), map[int]Window{}
		Play(t.Context(), f.target(), c.s, 0, func(i int, w Window) { windows[i] = w })
		f.run(9 * second)
		if w := windows[0]; w.Healing != 2*second || w.End-w.Healing != c.want {
			t.Errorf("%s: healed at %s and ended at %s, want %s later", name, w.Healing, w.End, c.want)
		}
	}
}
