// Package knobtest lets a design's tests restart simulated nodes with other knob values.
package knobtest

import (
	"errors"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/internal/retune"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// Reboot restarts nodes after down, each with its own random value of every knob that is not fixed. That includes the knobs
// that a lab's faults cannot change, because its checks have bounds on both sides of them.
func Reboot(t *testing.T, c *sim.Cluster, knobs []nodes.Knob, random *rand.Rand, down time.Duration, ids ...nodes.ID) {
	t.Helper()
	for _, id := range ids {
		values := map[string]int64{}
		for _, k := range knobs {
			if !k.Fixed {
				values[k.Name] = retune.Pick(random, k)
			}
		}
		must(t, errors.Join(c.Kill(t.Context(), id), c.Retune(id, values)))
		c.After(down, func() { must(t, c.Boot(t.Context(), id)) })
	}
}

// Restart reboots the nodes one by one, and then all at once. One node also loses its disk. The cluster runs for pause
// after each step, and for half as long while nodes are down.
func Restart(t *testing.T, c *sim.Cluster, knobs []nodes.Knob, random *rand.Rand, ids []nodes.ID, wiped nodes.ID) {
	t.Helper()
	restart := func(ids ...nodes.ID) {
		Reboot(t, c, knobs, random, pause/2, ids...)
		must(t, c.Run(c.Now()+pause*3/2))
	}
	for _, id := range ids {
		if id == wiped {
			must(t, c.Wipe(t.Context(), id))
		}
		restart(id)
	}
	restart(ids...)
}

const pause = 1500 * time.Millisecond

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
