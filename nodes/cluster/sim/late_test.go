package sim_test

import (
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func TestALateCopyArrivesSecondsAfterItsMessage(t *testing.T) {
	late := nodes.Quality{LatePerMille: 1000, LateWithin: 5 * time.Second}
	for _, c := range []struct {
		name   string
		then   func(w *world)
		copies int
	}{
		{"after the fault was healed", func(*world) {}, 20},
		{"after its receiver has restarted", func(w *world) {
			w.must(w.Kill(w.t.Context(), "a2"))
			w.must(w.Boot(w.t.Context(), "a2"))
		}, 20},
		{"but not over a cut link", func(w *world) { w.degrade(nodes.Quality{Cut: true}, link("a1", "a2")) }, 0},
		{"nor once copies were dropped", func(w *world) { w.DropLateCopies() }, 0},
	} {
		t.Run(c.name, func(t *testing.T) {
			w := start(t, echo, nodes.Spec{})
			heal := w.degrade(late, link("a1", "a2"), link(nodes.Clients, "a1"))
			for range 20 {
				w.call("c1", "a1", "tell a2")
			}
			w.run(time.Second)
			if n := strings.Count(w.said(), "a2 hears hello"); n != 20 {
				t.Errorf("%d messages arrived in the first second, want 20", n)
			}
			heal()
			c.then(w)
			w.run(5100 * time.Millisecond)
			said := w.said()
			if n := strings.Count(said, "a2 hears hello"); n != c.copies {
				t.Errorf("%d copies arrived, want %d", n, c.copies)
			}
			if strings.Contains(said, "a1 hears tell") {
				t.Error("a client's request was copied")
			}
		})
	}
}
