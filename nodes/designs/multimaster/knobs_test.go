package multimaster

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/nodes/internal/knobtest"
)

// Clients append while ranges move and split, and each restart of a node has other knobs. The world compares the
// checksums of all replicas, including those of replayed commands.
func TestRestartsWithOtherKnobsKeepEveryTransaction(t *testing.T) {
	for _, seed := range stormSeeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := worldOf(t, System(), "", seed)
			w.sums = map[string]uint64{}
			end, ids := w.c.Now()+50*time.Second, w.top.IDs()
			finish := w.startClients(rand.New(rand.NewPCG(seed, 7)), end, true)
			random := rand.New(rand.NewPCG(seed, 0))
			for round := range 2 {
				knobtest.Restart(t, w.c, System().Knobs, random, ids, ids[(int(seed)+4*round)%len(ids)])
			}
			w.run(end - w.c.Now())
			finish()
			if len(w.sums) == 0 || len(w.strays) > 0 {
				t.Errorf("%d checksums were compared, and the replicas %v diverged", len(w.sums), w.strays)
			}
		})
	}
}
