package edge

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
	p "faultlab/nodes/designs/edge"
)

func sealedAt(at time.Duration, epoch uint64) history.Event {
	return history.Event{At: at, Event: p.Moving{Object: "t1/o1", Epoch: epoch}}
}

func movedAt(at time.Duration, region string, epoch uint64) history.Event {
	return history.Event{At: at, Event: p.Moved{Object: "t1/o1", Place: p.Place{Region: region, Epoch: epoch}}}
}

func TestOverlappingMovesKeepTheirStartTimes(t *testing.T) {
	for name, c := range map[string]struct {
		ends []history.Event
		want []move
	}{
		"both recorded": {
			[]history.Event{movedAt(21, "C", 1), movedAt(22, "B", 2)},
			[]move{{"t1/o1", "C", 10, 21}, {"t1/o1", "B", 20, 22}},
		},
		"only the second recorded": {[]history.Event{movedAt(22, "B", 2)}, []move{{"t1/o1", "B", 10, 22}}},
		"only the first recorded": {
			[]history.Event{movedAt(21, "C", 1)},
			[]move{{"t1/o1", "C", 10, 21}, {"t1/o1", "", 20, 30}},
		},
	} {
		h := &history.History{Events: append([]history.Event{sealedAt(10, 0), sealedAt(20, 1)}, c.ends...), End: 30}
		if got := factsOf(nodes.Topology{}, h).moves; !slices.Equal(got, c.want) {
			t.Errorf("%s: got the moves %v, want %v", name, got, c.want)
		}
	}
}
