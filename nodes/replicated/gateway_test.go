package replicated_test

import (
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

func TestGatewayStopsCallingDeadLeaderAfterFailover(t *testing.T) {
	w := beginOn(t, system(nil), "", 4) // a4 is no member
	w.ask("a4", Show{List: "A/x"})
	w.must(w.c.Kill(t.Context(), "a1"))
	served, back := 0, 0
	w.c.Watch(func(_, to nodes.ID, what any) {
		if _, asks := what.(replicated.Relay); asks && to == "a1" && served > 0 {
			back++
		}
	})
	for range 200 {
		w.c.Call(client, "a4", Show{List: "A/x"}, time.Second, func(reply any, _ bool) {
			if _, shown := reply.(Shown); shown {
				served++
			}
		})
		w.run(20 * time.Millisecond)
	}
	if served < 100 || back > 0 {
		t.Errorf("%d were served, and the dead leader was asked %d times after the first of them", served, back)
	}
}
