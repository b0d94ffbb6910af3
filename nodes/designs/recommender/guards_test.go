package recommender

import (
	"slices"
	"testing"

	"faultlab/nodes/replicated"
)

func TestInvalidRequestsAreRejected(t *testing.T) {
	seen := func(change func(*Seen)) Seen {
		b := Seen{User: "A/u1", Shown: Shown{Items: []int{0, 1, 2, 3, 9}, Model: popular}}
		change(&b)
		return b
	}
	two := func(name string, a, b Variant) Experiment { return Experiment{Name: name, Variants: []Variant{a, b}} }
	half := Variant{Name: "a", Buckets: 300}
	was := Running{Name: "was", Variants: []Variant{half, half}}
	for what, request := range map[string]any{
		"an item that there is not":            seen(func(b *Seen) { b.Items = []int{0, 1, 2, 3, Items} }),
		"a negative item":                      seen(func(b *Seen) { b.Items = []int{0, 1, 2, 3, -1} }),
		"an item twice":                        seen(func(b *Seen) { b.Items = []int{0, 1, 2, 3, 3} }),
		"too few items":                        seen(func(b *Seen) { b.Items = b.Items[:4] }),
		"a position that is yet to come":       seen(func(b *Seen) { b.AsOf = 1 }),
		"a negative position":                  seen(func(b *Seen) { b.AsOf = -1 }),
		"a negative table":                     seen(func(b *Seen) { b.Table = -1 }),
		"a model that is too short":            Offer{Model: make(Model, weights-1)},
		"a promotion of an unknown model":      Promote{Model: "1"},
		"an experiment without a name":         two("", half, half),
		"an experiment with one variant":       Experiment{Name: "x", Variants: []Variant{half}},
		"a first variant for nobody":           two("x", Variant{Name: "a"}, half),
		"a second variant for nobody":          two("x", half, Variant{Name: "b"}),
		"an experiment under a running name":   two("is", half, half),
		"an experiment under a former name":    two("was", half, half),
		"an experiment with an unknown model":  two("x", half, Variant{Name: "b", Model: "1", Buckets: 1}),
		"an experiment for which buckets lack": two("x", half, half),
	} {
		r := newRegistry("")
		r.Past = []Running{was}
		is := was
		is.Name = "is"
		r.Running = []Running{is}
		var s replicated.State = r
		if _, event := request.(Seen); event {
			s = &region{users: map[string]*profile{}}
		}
		if answer, refused := s.Do(nil, request).(replicated.Refused); !refused {
			t.Errorf("%s: got %v, want a refusal", what, answer)
		}
	}
}

// A user's features in serving equal those that training computes for the same log position, in whatever order the
// clicks arrive.
func TestOnlineAndOfflineFeaturesAreTheSame(t *testing.T) {
	s := &region{users: map[string]*profile{}}
	s.Do(nil, Seen{User: "A/u1", Shown: Shown{Items: []int{0, 1, 2, 3, 9}, Model: popular}})
	for i, at := range []int{50, 10, 90, 30, 30, 70, 20, 95, 60, 5, 80, 40, 85, 15} {
		s.Do(nil, Click{User: "A/u1", Item: []int{0, 1, 2, 3, 9}[i%5], Seen: 1, AtMs: at})
		now := Seen{User: "A/u1", Shown: Shown{AsOf: len(s.Entries)}}
		if on, off := s.online("A/u1"), s.offline(&now); !slices.Equal(on, off) || len(on) != min(i+1, Recent) {
			t.Errorf("after %d clicks: got online features %v and offline features %v, want the same recent clicks",
				i+1, on, off)
		}
	}
}
