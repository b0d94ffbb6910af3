package queue

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A retunedNode gets its own knob values at each boot.
type retunedNode struct {
	*replicated.Node
	pick  func(nodes.ID) map[string]int64
	knobs map[string]int64
}

type retunedEnv struct {
	nodes.Env
	knobs map[string]int64
}

func (e retunedEnv) Topology() nodes.Topology {
	t := e.Env.Topology()
	t.Knobs = e.knobs
	return t
}

func (n *retunedNode) Start(env nodes.Env) {
	n.knobs = n.pick(env.ID())
	n.Node.Start(retunedEnv{env, n.knobs})
}

func (n *retunedNode) Receive(env nodes.Env, m nodes.Message) {
	n.Node.Receive(retunedEnv{env, n.knobs}, m)
}

func (n *retunedNode) Wake(env nodes.Env, timer string) { n.Node.Wake(retunedEnv{env, n.knobs}, timer) }

func (n *retunedNode) Member(env nodes.Env, id nodes.ID, state nodes.MemberState) {
	n.Node.Member(retunedEnv{env, n.knobs}, id, state)
}

func retunedWorld(t *testing.T, seed uint64, pick func(nodes.ID) map[string]int64) *world {
	s := System()
	create := s.New
	s.New = func(bug string) nodes.Node { return &retunedNode{Node: create(bug).(*replicated.Node), pick: pick} }
	return worldOf(t, s, "", seed)
}

// Each boot gets the lowest, the highest or a random value of every knob that is not fixed.
func TestAcknowledgedRecordsSurviveRestartsWithOtherKnobs(t *testing.T) {
	for seed := range uint64(2) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random, knobs := rand.New(rand.NewPCG(seed, 1)), System().Knobs
			w := retunedWorld(t, seed, func(nodes.ID) map[string]int64 {
				values := map[string]int64{}
				for _, k := range knobs {
					if !k.Fixed {
						values[k.Name] = []int64{k.Min, k.Max, k.Min + random.Int64N(k.Max-k.Min+1)}[random.IntN(3)]
					}
				}
				return values
			})
			const every, restarts = 3 * time.Second, 20
			for i := range restarts {
				ids := w.top.IDs()
				if turn := i % (len(ids) + 1); turn < len(ids) {
					ids = ids[turn : turn+1]
				}
				w.c.After(time.Duration(i+1)*every, func() {
					for _, id := range ids {
						must(t, w.c.Kill(t.Context(), id))
						must(t, w.c.Boot(t.Context(), id))
					}
				})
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
	m.archiveIdle(s)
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
	w := retunedWorld(t, 1, func(id nodes.ID) map[string]int64 {
		if id[0] == 'a' {
			return map[string]int64{mirrorHold.Name: mirrorHold.Max}
		}
		return map[string]int64{mirrorHold.Name: mirrorHold.Min}
	})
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
