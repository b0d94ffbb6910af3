package replicated_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A founded state begins with a list, which goes when 0 is put on it.
type founded struct{ lists }

func (f *founded) Do(env nodes.Env, request any) any {
	if a := request.(Add); a.Value == 0 {
		delete(f.Lists, a.List)
		return Added{}
	}
	return f.lists.Do(env, request)
}

func TestDeletionSurvivesRestart(t *testing.T) {
	w := begin(t, system(func(d *replicated.Design) {
		d.New = func(string, replicated.Group) replicated.State {
			return &founded{lists{Lists: map[string][]int64{"A/first": {1}}}}
		}
	}), "")
	if got := w.ask("a1", Show{List: "A/first"}).(Shown); !slices.Equal(got.Values, []int64{1}) {
		t.Fatal(got)
	}
	w.ask("a1", Add{List: "A/first"})
	w.restartFromSnapshots("a1", "a2", "a3")
	if got := w.ask("a1", Show{List: "A/first"}).(Shown); len(got.Values) > 0 {
		t.Errorf("a list that was deleted holds %v", got.Values)
	}
}

func (w *world) restartFromSnapshots(all ...nodes.ID) {
	for _, id := range all {
		w.ask(id, replicated.Snapshot{Group: "A"})
	}
	w.must(w.c.PowerLoss(w.t.Context(), all))
	for _, id := range all {
		w.must(w.c.Boot(w.t.Context(), id))
	}
	w.run(3 * time.Second)
}
