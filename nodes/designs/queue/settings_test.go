package queue

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/nodes/internal/knobtest"
)

// Each restart gets the lowest, the highest or a random value of every knob that is not fixed.
func TestAcknowledgedRecordsSurviveRestartsWithOtherKnobs(t *testing.T) {
	for seed := range uint64(2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random, knobs := rand.New(rand.NewPCG(seed, 1)), System().Knobs
			w := worldOf(t, System(), "", seed)
			const every, restarts = 3 * time.Second, 20
			for i := range restarts {
				ids := w.top.IDs()
				if turn := i % (len(ids) + 1); turn < len(ids) {
					ids = ids[turn : turn+1]
				}
				w.c.After(time.Duration(i+1)*every, func() { knobtest.Reboot(t, w.c, knobs, random, 0, ids...) })
			}
			w.storm(seed, (restarts+2)*every)
			if len(w.digests) < 100 {
				t.Errorf("replicas reported only %d checksums", len(w.digests))
			}
		})
	}
}

func TestSmallerWindowAppliesToAllProducers(t *testing.T) {
	m := groupOf()
	s := m.list[0]
	fill := func(s *shard, name string) {
		for i := range uint64(Window) {
			s.remember(name, run{2*i + 1, 1, successor(s.Shard, 1), i + 1, ""}, 0)
		}
	}
	fill(s, "archived")
	m.archiveIdle(s, false)
	fill(s, "active")
	smaller := m.settings
	smaller.DedupWindow = 8
	m.Do(silent{}, &smaller)
	parent := groupOf().list[0]
	fill(parent, "inherited")
	s.inherit(parent.producers.get("inherited"), 0)
	m.checkWindows(s)
	for _, name := range []string{"archived", "active", "inherited"} {
		old, _ := s.standing(name, 2*(Window-8)-1, 1)
		recent, _ := s.standing(name, 2*(Window-8)+1, 1)
		if old != forgotten || recent != taken {
			t.Errorf("%s: the last send before the window is %v, and the first in it is %v", name, old, recent)
		}
	}
}

func TestLongerExpiryExcusesOnlyProducersThatHadExpired(t *testing.T) {
	for _, expired := range []bool{true, false} {
		m := groupOf()
		longer := m.settings
		longer.ProducerExpiryMs *= 2
		m.Do(silent{}, &put{anonymous("cat", 1, "v")})
		if expired {
			m.Do(silent{}, &age{Ms: m.settings.ProducerExpiryMs + 1})
		} else {
			m.list[0].producers.remove("")
		}
		m.Do(silent{}, &longer)
		loaded := groupOf()
		loaded.Load(silent{}, m.Save(nil))
		func() {
			defer func() {
				if violation := recover(); (violation == nil) != expired {
					t.Errorf("expired: %v; the invariants report %v", expired, violation)
				}
			}()
			loaded.check()
		}()
	}
}

func TestIdleOriginAnswersAMirrorWithAShorterHold(t *testing.T) {
	w := worldOf(t, System(), "", 1)
	for _, id := range w.top.IDs() {
		hold := mirrorHold.Min
		if id[0] == 'a' {
			hold = mirrorHold.Max
		}
		must(t, w.c.Retune(id, map[string]int64{mirrorHold.Name: hold}))
		must(t, w.c.Kill(t.Context(), id))
		must(t, w.c.Boot(t.Context(), id))
	}
	w.run(3 * time.Second)
	w.run(5 * time.Second)
	if lag := expect[Records](w, "B", Read{Shard: First("A")[0], After: math.MaxUint64}).LagMs; lag > 1000 {
		t.Errorf("the mirror's lag is %d ms", lag)
	}
}

// The node that runs a promotion may have a longer timeout than the mirror's leader, and that leader may change.
func TestMirrorConfirmsNoRefusalWhileASurveyIsPending(t *testing.T) {
	_, mirror := originAndMirror()
	s := mirror.shards[First("A")[0]]
	mirror.At(1)
	mirror.Do(silent{}, &survey{Survey{Home: "A"}})
	s.remember("p", run{2, 1, s.Shard, 1, ""}, 0)
	if answer := (&leader{m: mirror}).confirm(confirmPassed{s.Shard, 0, "p", 1}); answer == (Done{}) {
		t.Error("the mirror confirms a number that the promotion may leave out")
	}
}
