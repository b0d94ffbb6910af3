package queue

import (
	"context"
	"testing"
	"time"
)

// consumeAll sends a record, and commits it for a consumer group, so that retention may drop it.
func (w *world) consumeAll(number uint64) SendOK {
	at := until[SendOK](w, "A", 10*time.Second, numbered(number))
	until[Committed](w, "A", 5*time.Second, Commit{Home: "A", Group: "g", Shard: at.Shard, Seq: at.Seq})
	return at
}

func TestRetentionResumesAfterAbandonedPromotion(t *testing.T) {
	w := newWorld(t, "", 1)
	heal := w.cut("B")
	w.run(3 * time.Second)
	w.ask("B", time.Second, PromoteNow{"A", "B"})
	w.run(10 * time.Second)
	must(t, heal(context.Background()))
	at := w.consumeAll(1)
	w.run(40 * time.Second)
	until[Gone](w, "A", time.Second, Read{Shard: at.Shard})
}

func TestDirectoryAcceptsEitherTakeoverOrRevocation(t *testing.T) {
	layout := groupOf().layout
	promotion := &takeover{Takeover: Takeover{Home: "A", Region: "B", Surveys: []uint64{5, 6, 7, 8}}}
	for i, s := range First("A") {
		promotion.Lineage = append(promotion.Lineage, Stretch{At: Location{s, i + 1}})
	}
	for i, c := range []struct {
		first, second command
		accepted      bool
	}{
		{&revoke{"A", 0, "B2", 6}, promotion, false},
		{&revoke{"A", 0, "B2", 5}, promotion, true},
		{promotion, &revoke{"A", 0, "B2", 6}, false},
	} {
		m := newMachine("", layout, layout.Group(Directory))
		c.first.apply(silent{}, m)
		reloadState(m)
		if got := decode(encode(c.second)).apply(silent{}, m); (got == Done{}) != c.accepted {
			t.Errorf("case %d: the second command got %#v", i, got)
		}
	}
}

func reloadState(m *machine) {
	saved := m.Save(nil)
	m.clear()
	m.Load(silent{}, saved)
}
