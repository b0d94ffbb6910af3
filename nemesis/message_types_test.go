package nemesis

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestInvalidMessageTypesAreRejected(t *testing.T) {
	g := nine()
	g.MessageTypes = []string{"relay.adopt", "vote"}
	const lost = "kind: loss, quality: {loss_per_mille: 1000}, "
	for fields, want := range map[string]string{
		lost + "types: [relay, vote, 5%/1]":                           "<nil>",
		lost + "types: []":                                            emptyTypes,
		lost + "types: null":                                          emptyTypes,
		lost + "types: [vote, ~]":                                     emptyTypes,
		lost + "types: [adopt]":                                       "the nearest are relay.adopt, vote",
		lost + "types: [0%/1]":                                        "nor a sample",
		lost + "types: [vote], form: requests":                        "clients",
		"kind: kill, types: [vote]":                                   "only loss and slow",
		"kind: slow, quality: {delay: 1s, hold: true}, types: [vote]": "may only have",
	} {
		s, err := ReadPlan(strings.NewReader("format: 1\nfaults: [{at: 1s, for: 1s, " + fields + "}]"))
		if err == nil {
			err = s.Linked(g).Validate(g, time.Minute)
		}
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %q", fields, err, want)
		}
	}
	for _, spec := range []string{"slow:types=vot", "loss:types=vote:hard=50"} {
		if _, _, err := g.Parse(spec); err == nil {
			t.Errorf("%s was accepted", spec)
		}
	}
}

func TestOptionTypesLosesAllByDefault(t *testing.T) {
	for spec, want := range map[string]int{"loss:types=a+b": 1000, "loss:per-mille=7:types=a+b": 7} {
		k, form, err := nine().Parse(spec)
		if err != nil {
			t.Fatal(err)
		}
		f := k.Draw(seed{}.stream(spec), nine(), form)
		if f.Form != formAll || f.Quality.LossPerMille != want || !slices.Equal(f.Types, []string{"a", "b"}) {
			t.Errorf("%s: %s", spec, f)
		}
		if why := f.Refused(struct{ Links }{}, nine()); why != noMessageTypes {
			t.Errorf("%s on a runtime without types: %q", spec, why)
		}
	}
}

func TestRowOfMessageTypesWritesValidPlans(t *testing.T) {
	for seed := range uint64(20) {
		g, over := nine(), time.Duration(2+seed)*time.Second
		g.Scale.Outage = time.Duration(seed%2) * time.Hour
		g.Operations = []Operation{
			{Kind: "ops", Name: "split", Aims: []Aim{{Group: "A"}}},
			{Kind: "ops", Name: "transfer", Aims: []Aim{{Group: "B", Nodes: g.Topology.IDs()[:1]}}},
		}
		s := scheduleOf("lost or late message types", seed, g, []string{"loss", "slow", "kill", "ops"}, over, newFake())
		other := slices.ContainsFunc(s, func(f Fault) bool { return len(f.Types) == 0 && !f.Is("ops:split") })
		if err := s.Validate(g, s.Phase(over)); err != nil || len(s) == 0 || other || s.Thinned() != (seed%2 == 1) {
			t.Errorf("seed %d: %v in %v", seed, err, s)
		}
	}
}
