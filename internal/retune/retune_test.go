package retune

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

func knobs() []nodes.Knob {
	return []nodes.Knob{
		nodes.DurationKnob("timeout", time.Second, time.Millisecond, time.Minute, ""),
		nodes.IntKnob("window", 10, 1, 100, ""),
		nodes.IntKnob("period", 5, 5, 5, ""),
		{Name: "layout", Max: 1, Fixed: true},
	}
}

func TestWeakestKeepsTheWeakerEndOfEachKnob(t *testing.T) {
	rules := Rules{Highest: []string{"timeout", "layout"}}.With(Rules{Lowest: []string{"window"}})
	start := nodes.Topology{Knobs: map[string]int64{"window": 20}}
	for _, c := range []struct{ changed, want map[string]int64 }{
		{map[string]int64{"timeout": 2e9, "window": 15}, map[string]int64{"timeout": 2e9, "window": 15}},
		{map[string]int64{"timeout": 5e8, "window": 30}, map[string]int64{"window": 20}},
		{map[string]int64{"layout": 1, "period": 4}, map[string]int64{"window": 20}},
	} {
		if got := rules.Weakest(start, knobs(), c.changed).Knobs; !maps.Equal(got, c.want) {
			t.Errorf("after %v, the weakest values are %v, want %v", c.changed, got, c.want)
		}
	}
}

func TestParseRefusesInvalidWords(t *testing.T) {
	for words, want := range map[string]string{
		"timeout=2s window=3": "<nil>",
		"Timeout=2s":          "<nil>",
		"layout=1":            "use one of timeout, window",
		"window=0":            "from 1 to 100",
		"window":              "from 1 to 100",
		"window=1 window=2":   "twice",
	} {
		if _, err := Parse(knobs()[:2], strings.Fields(words)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", words, err, want)
		}
	}
}

func TestPickStaysInRange(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	for _, k := range knobs() {
		for range 1000 {
			if v := Pick(r, k); v < k.Min || v > k.Max {
				t.Fatalf("%s: %s is out of range", k.Name, k.Format(v))
			}
		}
	}
}
