package labs

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

func TestBlockedOperationIsNeitherEffectiveNorMissed(t *testing.T) {
	split := history.Window{Kind: "ops", Form: "split", Start: 2, End: 3}
	later := history.Window{Kind: "ops", Form: "split", Start: 6, End: 7}
	loss := func(hit bool) history.Window {
		return history.Window{Kind: "loss", Types: []string{"vote"}, Start: 1, End: 5, Took: hit}
	}
	for name, c := range map[string]struct {
		windows []history.Window
		missed  bool
	}{
		"blocked":                {[]history.Window{loss(true), split}, false},
		"no message was lost":    {[]history.Window{loss(false), split}, true},
		"refused after the heal": {[]history.Window{loss(true), split, later}, true},
	} {
		run := &Run{Schedule: nemesis.Schedule{{Kind: "ops", Form: "split"}}, History: &history.History{Windows: c.windows}}
		if took, counted := run.faultEffects()["ops:split"]; took || counted != c.missed {
			t.Errorf("%s: effective: %t, counted: %t", name, took, counted)
		}
	}
}

func TestOnlyTheSamplesOfAPresetMayHitNothing(t *testing.T) {
	s := nemesis.Schedule{{Kind: "loss", Types: []string{"25%/7"}}}
	windows := []history.Window{{Kind: "loss", Types: s[0].Types}}
	for specs, required := range map[string]bool{
		"all,loss": false, "message-types": false, "message-types,loss,slow": false,
		"loss:types=25%/7": true, "message-types,loss:types=25%/7": true, planned: true,
	} {
		o := Options{Nemesis: strings.Split(specs, ",")}
		if why := ineffectiveFaults(o.withoutSamples(s), windows, specs == planned, false); len(why) > 0 != required {
			t.Errorf("%s: the objections are %q", specs, why)
		}
	}
}
