package queue

import (
	"fmt"
	"testing"
	"time"

	"faultlab/nodes"
)

// slowDown delays each fsync in the given regions.
func (w *world) slowDown(regions string, delay time.Duration) {
	for _, region := range regions {
		for _, id := range w.top.In(string(region)) {
			_, err := w.c.Damage(w.t.Context(), id, nodes.Damage{Form: nodes.SlowFsync, Delay: delay})
			must(w.t, err)
		}
	}
}

// persist repeats a request in region B until it is done, for at most 3 minutes.
func (w *world) persist(request any) Done {
	w.t.Helper()
	for end := w.c.Now() + 3*time.Minute; ; w.run(200 * time.Millisecond) {
		reply := w.awaitFor("B", 30*time.Second, request)
		if done, is := reply.(Done); is {
			return done
		}
		if _, refused := reply.(Refused); refused || w.c.Now() > end {
			w.t.Fatalf("%T got %#v at %v", request, reply, w.c.Now())
		}
	}
}

func TestLostRegionIsReplacedOnSlowDisks(t *testing.T) {
	for _, fsync := range []time.Duration{700 * time.Millisecond, 2 * time.Second} {
		for _, slow := range []string{"B", "C", "BC"} {
			t.Run(fmt.Sprint(slow, " ", fsync), func(t *testing.T) {
				f := newFailover(t, 0)
				f.kill(f.top.In("A")...)
				f.slowDown(slow, fsync)
				f.persist(Promote{Home: "A", To: "B", Force: true})
				f.run(15 * time.Second)
				f.persist(RemoveRegion{"A"})
			})
		}
	}
}

func TestPlannedPromotionLosesNothingOnSlowDisks(t *testing.T) {
	for _, fsync := range []time.Duration{700 * time.Millisecond, 2 * time.Second} {
		for _, slow := range []string{"A", "B", "ABC"} {
			t.Run(fmt.Sprint(slow, " ", fsync), func(t *testing.T) {
				f := newFailover(t, 0)
				f.slowDown(slow, fsync)
				f.run(15 * time.Second)
				if f.persist(Promote{Home: "A", To: "B"}).Lossy {
					t.Error("the reply says that records may be left out")
				}
			})
		}
	}
}
