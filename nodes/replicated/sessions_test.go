package replicated_test

import (
	"testing"

	"faultlab/nodes/replicated"
)

func TestReusedNumberWithAnotherBodyIsRefused(t *testing.T) {
	saver := func(d *replicated.Design) {
		d.New = func(string, replicated.Group) replicated.State {
			return &plainLists{lists{Lists: map[string][]int64{}}}
		}
	}
	for _, change := range []func(*replicated.Design){nil, saver} {
		w := begin(t, system(change), "")
		id := replicated.Once{Session: "s", Number: 1}
		w.ask("a1", Add{id, "A/x", 1})
		for range 2 {
			w.wantRefused("a2", Add{id, "A/x", 2})
			if got := w.ask("a3", Add{id, "A/x", 1}); got != (Added{1}) {
				t.Errorf("a retry got %#v", got)
			}
			w.restartFromSnapshots("a1", "a2", "a3")
		}
	}
}
