// Package knobtest lets a design's tests restart simulated nodes with other knob values.
package knobtest

import (
	"maps"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// Varying returns s with nodes that pick, at each boot, their own random value of every knob that is not fixed.
func Varying(s nodes.System, seed uint64) nodes.System {
	create, random := s.New, rand.New(rand.NewPCG(seed, 0))
	s.New = func(bug string) nodes.Node {
		n := &node{inner: create(bug), values: map[string]int64{}}
		for _, k := range s.Knobs {
			if !k.Fixed {
				n.values[k.Name] = pick(random, k)
			}
		}
		return n
	}
	return s
}

// pick returns an end of a knob's range or, as often, a log-uniform value within it.
func pick(random *rand.Rand, k nodes.Knob) int64 {
	switch random.IntN(4) {
	case 0:
		return k.Min
	case 1:
		return k.Max
	}
	return k.Min + int64(math.Pow(float64(k.Max-k.Min+1), random.Float64())) - 1
}

// A node runs another node with its own knob values.
type node struct {
	inner  nodes.Node
	values map[string]int64
	env    *tunedEnv
}

// A simEnv is the simulator's Env, which stays the same during a boot.
type simEnv interface {
	nodes.Env
	Elapsed() time.Duration
}

type tunedEnv struct {
	simEnv
	topology nodes.Topology
}

func (e *tunedEnv) Topology() nodes.Topology { return e.topology }

func (n *node) Start(env nodes.Env) {
	n.env = &tunedEnv{env.(simEnv), env.Topology()}
	n.env.topology.Knobs = map[string]int64{}
	maps.Copy(n.env.topology.Knobs, env.Topology().Knobs)
	maps.Copy(n.env.topology.Knobs, n.values)
	n.inner.Start(n.env)
}

func (n *node) Receive(_ nodes.Env, m nodes.Message) { n.inner.Receive(n.env, m) }

func (n *node) Wake(_ nodes.Env, timer string) { n.inner.Wake(n.env, timer) }

func (n *node) Member(_ nodes.Env, id nodes.ID, state nodes.MemberState) {
	if w, ok := n.inner.(nodes.Watcher); ok {
		w.Member(n.env, id, state)
	}
}

// Restart restarts the nodes one by one, and then all at once. One node also loses its disk. The cluster runs for pause
// after each step, and for half as long while nodes are down.
func Restart(t *testing.T, c *sim.Cluster, ids []nodes.ID, wiped nodes.ID, pause time.Duration) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	restart := func(ids ...nodes.ID) {
		for _, id := range ids {
			must(c.Kill(t.Context(), id))
		}
		if len(ids) == 1 && ids[0] == wiped {
			must(c.Wipe(t.Context(), wiped))
		}
		must(c.Run(c.Now() + pause/2))
		for _, id := range ids {
			must(c.Boot(t.Context(), id))
		}
		must(c.Run(c.Now() + pause))
	}
	for _, id := range ids {
		restart(id)
	}
	restart(ids...)
}
