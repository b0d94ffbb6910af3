package judging

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

func TestEveryKindOfFaultHasAClass(t *testing.T) {
	kinds := append(slices.Clip(nemesis.Kinds), nemesis.Kind{Name: nemesis.Manual}, nemesis.Kind{Name: "wrong-hint"})
	for _, k := range kinds {
		if classes[k.Name] == 0 {
			t.Errorf("%s has no class", k.Name)
		}
	}
	if len(classes) != len(kinds) {
		t.Errorf("%d kinds have a class, but there are %d", len(classes), len(kinds))
	}
	if !Harmful.Has("a-user's-own") || Harmful.Has("clock") || !Harmful.Has("wipe") {
		t.Error("an unknown kind and wipe must be harmful, and clock must not")
	}
}

func TestFaultFreeTimeStartsAfterTheGracePeriod(t *testing.T) {
	const s = time.Second
	free := FaultFree{Of: Harmful | Administers, Grace: 3 * s, Rejoin: 10 * s}
	for _, c := range []struct {
		name     string
		window   history.Window
		stalls   []history.Stall
		from, to time.Duration
		want     bool
	}{
		{"before the fault", history.Window{Kind: "kill", Took: true}, nil, 0, 9 * s, true},
		{"into the fault", history.Window{Kind: "kill", Took: true}, nil, 0, 10 * s, false},
		{"in the grace period", history.Window{Kind: "kill", Took: true}, nil, 22 * s, 30 * s, false},
		{"after the grace period", history.Window{Kind: "kill", Took: true}, nil, 24 * s, 30 * s, true},
		{"while a wiped node rejoins", history.Window{Kind: "wipe", Took: true}, nil, 24 * s, 30 * s, false},
		{"another class", history.Window{Kind: "clock", Took: true}, nil, 11 * s, 12 * s, true},
		{"a fault without effect", history.Window{Kind: "kill"}, nil, 11 * s, 12 * s, true},
		{"an admin request that timed out", history.Window{Kind: "ops"}, nil, 11 * s, 12 * s, false},
		{"after a stall", history.Window{Kind: "kill"}, []history.Stall{{Start: s, End: 2 * s}}, 4 * s, 5 * s, false},
	} {
		c.window.Start, c.window.End = 10*s, 20*s
		h := &history.History{Windows: []history.Window{c.window}, Stalls: c.stalls}
		if got := free.Between(h, c.from, c.to); got != c.want {
			t.Errorf("%s: got %v", c.name, got)
		}
	}
}

func TestALongerElectionTimeoutStretchesBoundsAndAShorterOneDoesNot(t *testing.T) {
	for timeout, want := range map[time.Duration]time.Duration{300 * time.Millisecond: 3 * time.Second, time.Second: 6 * time.Second} {
		if got := Failover(nodes.Topology{Knobs: map[string]int64{replicated.ElectionTimeout.Name: int64(timeout)}}); got != want {
			t.Errorf("with an election timeout of %v, a failover may take %v, not %v", timeout, got, want)
		}
	}
}

func TestNumbersReadAsEnglish(t *testing.T) {
	for _, c := range [][2]string{
		{Limit(1500 * time.Millisecond), "1.5 s"}, {Limit(4500 * time.Microsecond), "4.5 ms"}, {Percent(999), "99.9%"},
		{List([]string{"a"}), "a"}, {List([]string{"a", "b"}), "a and b"}, {List([]string{"a", "b", "c", "d", "e"}), "a, b, c and 2 more"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %q, want %q", c[0], c[1])
		}
	}
}

func TestStallIsNoLossOfData(t *testing.T) {
	h := &history.History{Stalls: []history.Stall{{End: time.Second}}}
	if !(FaultFree{Of: LosesData}).Between(h, 0, time.Second) {
		t.Error("a stall counts as a loss of data")
	}
}
