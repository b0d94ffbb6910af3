package sim_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func TestNodeMayCrashBetweenWriteAndSend(t *testing.T) {
	for _, tc := range []struct {
		at    nodes.Write
		nth   int
		power bool
		want  []string // one of these is found at the next boot
	}{
		{nodes.Appended, 1, false, []string{`"" 1 x <nil>`}},
		{nodes.Appended, 2, false, []string{`"" 1 x y <nil>`}},
		{nodes.Syncing, 1, false, []string{`"" 1 x y <nil>`}},
		{nodes.Syncing, 1, true, []string{`"" 1  <nil>`, `"" 1 x <nil>`, `"" 1 x y <nil>`}},
		{nodes.Synced, 1, false, []string{`"" 1 x y z <nil>`}},
		{nodes.Synced, 1, true, []string{`"" 1 x y <nil>`, `"" 1 x y z <nil>`}},
	} {
		name := fmt.Sprintf("%s %d, power %v", tc.at, tc.nth, tc.power)
		w := start(t, teller, nodes.Spec{Seed: 1})
		n := 0
		w.Watch(func(from, to nodes.ID, what any) {
			if what == tc.at && from == "a1" && to == "a1" {
				if n++; n == tc.nth && tc.power {
					w.must(w.PowerLoss(t.Context(), []nodes.ID{"a1"}))
				} else if n == tc.nth {
					w.must(w.Kill(t.Context(), "a1"))
				}
			}
		})
		w.tell(0, "x y ! >one z")
		w.run(5 * ms)
		if said := w.said(); said != "" {
			t.Errorf("%s: %s left it", name, said)
		}
		w.must(w.Boot(t.Context(), "a1"))
		w.run(6 * ms)
		_, found, _ := strings.Cut(w.said(), "finds ")
		if !slices.Contains(tc.want, found) {
			t.Errorf("%s: it finds %s, and not %s", name, found, tc.want)
		}
	}
}

// An asserter appends a record when it starts, and then panics.
type asserter struct{ nodes.Node }

func (asserter) Start(env nodes.Env) {
	env.Disk().Log("log").Append([]byte("x"))
	panic("the record is not on disk")
}

func TestAPanicAfterAFaultHasKilledTheNodeIsNotItsFailure(t *testing.T) {
	for _, kill := range []bool{true, false} {
		c, err := sim.Start(nodes.Spec{
			System:   nodes.System{New: func(string) nodes.Node { return asserter{} }},
			Topology: nodes.Topology{Members: []nodes.Member{{ID: "a1", Region: "A", Zone: "A1"}}},
		})
		if err != nil {
			t.Fatal(err)
		}
		c.Watch(func(nodes.ID, nodes.ID, any) {
			if kill {
				c.Kill(t.Context(), "a1")
			}
		})
		if err := c.Run(ms); (err == nil) != kill || kill && c.Now() != ms {
			t.Errorf("with kill %t, Run returned %v at %s", kill, err, c.Now())
		}
	}
}

func TestWatcherSeesMessageBeforeItIsSent(t *testing.T) {
	w := start(t, teller, nodes.Spec{Seed: 1})
	var told []string
	w.Watch(func(from, to nodes.ID, what any) {
		told = append(told, fmt.Sprintf("%s %s %v", from, to, what))
		if what == (Say{"one"}) {
			if _, err := w.Degrade(t.Context(), []nodes.Link{{From: "a1", To: "a2"}}, nodes.Quality{Cut: true}); err != nil {
				t.Error(err)
			}
		}
	})
	w.tell(0, "x ! >one")
	w.run(5 * ms)
	if said := w.said(); said != "" {
		t.Errorf("the message arrived: %s", said)
	}
	if want := []string{"clients a1 {x ! >one}", "a1 a1 append", "a1 a1 sync", "a1 a1 synced", "a1 a2 {one}"}; !slices.Equal(told, want) {
		t.Errorf("%q, not %q", told, want)
	}
	w.Watch(nil)
	w.tell(w.Now(), "y")
	w.run(10 * ms)
	if len(told) != 5 {
		t.Errorf("told of %q when nobody wanted to know", told[5:])
	}
}
