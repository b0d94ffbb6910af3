package labs_test

import (
	"strings"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// Manual faults form an ordinary schedule: replaying it as a plan gives the same bytes.
func TestRaceInteractiveRunIsRepeatedByItsPlan(t *testing.T) {
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab()} {
		var refused []string
		orders := map[time.Duration]func(h *labs.Helm) error{
			1 * time.Second: func(h *labs.Helm) error {
				return h.Strike(nemesis.Fault{Kind: "kill", Form: "one", Nodes: []nodes.ID{"a1"}})
			},
			1500 * time.Millisecond: func(h *labs.Helm) error {
				f, err := h.Draw("slow:region:delay=150ms")
				if err != nil {
					return err
				}
				f.For = 700 * time.Millisecond
				return h.Strike(f)
			},
			2 * time.Second: func(h *labs.Helm) error {
				return h.Strike(nemesis.Fault{Kind: "partition", Form: "link", Links: []nodes.Link{{From: "a2", To: "b1"}}})
			},
			2100 * time.Millisecond: func(h *labs.Helm) error {
				return h.Strike(nemesis.Fault{Kind: "kill", Form: "one", Nodes: []nodes.ID{"nobody"}})
			},
			3 * time.Second: func(h *labs.Helm) error { return h.Heal(0) },
			4 * time.Second: func(h *labs.Helm) error {
				return h.Strike(nemesis.Fault{Kind: "pause", Form: "one", Nodes: []nodes.ID{"b2"}})
			},
			6 * time.Second: (*labs.Helm).End,
		}
		o := labs.Options{Seed: 3, Time: time.Minute, Calm: 3 * time.Second, Start: simulated}
		o.Hooks.Steer = func(h *labs.Helm) {
			if do := orders[h.Now()]; do != nil {
				if err := do(h); err != nil {
					refused = append(refused, err.Error())
				}
			}
		}
		byHand, err := labs.Do(t.Context(), lab, o)
		if err != nil {
			t.Fatal(err)
		}
		if len(refused) != 1 || !strings.Contains(refused[0], `no node or role "nobody"`) {
			t.Errorf("%s: refused were %q", lab.Name, refused)
		}
		if got := byHand.Options.Time; got != 6*time.Second {
			t.Errorf("%s: the phase with faults lasted %s", lab.Name, got)
		}
		var lasted []time.Duration
		for i, f := range byHand.Schedule {
			lasted = append(lasted, f.For)
			if !byHand.History.Windows[i].Took {
				t.Errorf("%s: %s had no effect: %s", lab.Name, f, byHand.History.Windows[i].Why)
			}
		}
		if want := []time.Duration{2 * time.Second, 700 * time.Millisecond, 4 * time.Second, 2 * time.Second}; len(lasted) != 4 || [4]time.Duration(lasted) != [4]time.Duration(want) {
			t.Errorf("%s: faults lasted %v", lab.Name, lasted)
		}
		again, err := labs.Do(t.Context(), lab, labs.Options{Seed: 3, Time: 6 * time.Second, Calm: 3 * time.Second, Start: simulated, Plan: byHand.Schedule})
		if err != nil {
			t.Fatal(err)
		}
		want, got := repeated(t, lab, byHand), repeated(t, lab, again)
		for name := range want {
			if want[name] != got[name] {
				t.Errorf("%s: %s is not what it was (%d bytes, and %d)", lab.Name, name, len(want[name]), len(got[name]))
			}
		}
	}
}

func TestRaceInteractiveRunSlowsClientsAsHistoryGrows(t *testing.T) {
	const rate = 10_000
	o := labs.Options{Seed: 1, Time: 24 * time.Hour, Calm: time.Second, Rate: rate, Clients: 500, Real: true, Start: simulated}
	var counts []int // of operations, once per second after the first 100,000
	o.Hooks.Steer = func(h *labs.Helm) {
		if n := len(h.History().Ops); n > 100_000 && h.Now()%time.Second == 0 {
			if counts = append(counts, n); len(counts) == 3 {
				h.End()
			}
		}
	}
	lab := register.Lab()
	lab.Guarantees, lab.Internal.Demanded = nil, nil
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	thinned, recovery := counts[2]-counts[1], len(run.History.Ops)-counts[2]
	if thinned > rate*6/10 || recovery < thinned*13/10 {
		t.Errorf("%d operations per second with a long history, and %d in the second of recovery", thinned, recovery)
	}
}
