package nemesis

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestLateDuplicatesArePickedOnlyByName(t *testing.T) {
	for spec, late := range map[string]bool{"duplicate": false, "duplicate:late": true, "duplicate:within=2s": true} {
		k, form, err := Parse(spec)
		if err != nil {
			t.Fatal(err)
		}
		for seed := range uint64(50) {
			f := k.Draw(rand.New(rand.NewPCG(seed, 0)), nine(), form)
			if f.Is("duplicate:late") != late || (f.Quality.LatePerMille > 0) != late {
				t.Fatalf("%s gave %v", spec, f)
			}
		}
	}
}

func TestLateDuplicatesTakeAShareAndADeadline(t *testing.T) {
	k, form, _ := Parse("duplicate:late:per-mille=7:within=3s")
	q := k.Draw(rand.New(rand.NewPCG(1, 0)), nine(), form).Quality
	if q.LatePerMille != 7 || q.LateWithin != 3*time.Second || q.DuplicatePerMille != 0 {
		t.Errorf("quality %+v", q)
	}
	for _, spec := range []string{"duplicate:late:within=10ms", "duplicate:all:within=3s"} {
		if _, _, err := Parse(spec); err == nil {
			t.Errorf("%s was accepted", spec)
		}
	}
}

func TestTheEndOfTheScheduleDiscardsLateCopies(t *testing.T) {
	c := newFake()
	p := Play(t.Context(), c.target(), nil, 0, func(int, Window) {})
	if err := p.HealAll(t.Context()); err != nil || !c.droppedLate {
		t.Errorf("error %v, copies dropped %t", err, c.droppedLate)
	}
}
