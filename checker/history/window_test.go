package history_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestEffectEndCountsAnFsyncDelayOnce(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		w    history.Window
		want time.Duration
	}{
		"no delay":                  {history.Window{Healing: 9 * s, End: 10 * s}, 10 * s},
		"a delay after the end":     {history.Window{End: 10 * s, FsyncDelay: s}, 11 * s},
		"a delay that End includes": {history.Window{Healing: 10 * s, End: 40 * s, FsyncDelay: 30 * s}, 40 * s},
		"a slow heal":               {history.Window{Healing: 9 * s, End: 10 * s, FsyncDelay: 2 * s}, 12 * s},
		"a late undo":               {history.Window{End: 10 * s, Undone: 15 * s}, 15 * s},
	} {
		if got := c.w.EffectEnd(); got != c.want {
			t.Errorf("%s: the effect ends at %s, want %s", name, got, c.want)
		}
	}
}

func TestAFaultIsSteadyUnlessItWasSwitchedOff(t *testing.T) {
	for _, c := range []struct {
		form   string
		every  time.Duration
		steady bool
	}{
		{"region", 0, true},
		{"region", 2 * time.Second, true},
		{"region", time.Second, false},
		{history.Flapping, 0, false}, // earlier releases did not record the period
	} {
		w := history.Window{Kind: "partition", Form: c.form, Start: time.Second, End: 2 * time.Second, Every: c.every}
		if w.Steady() != c.steady {
			t.Errorf("%s every %s: steady is %t", c.form, c.every, w.Steady())
		}
	}
}
