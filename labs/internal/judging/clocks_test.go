package judging

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestClockErrorCoversOnlyTheGivenPeriodAndNodes(t *testing.T) {
	const s = time.Second
	h := &history.History{Windows: []history.Window{
		{Kind: "clock", Took: true, Start: 10 * s, End: 20 * s, Nodes: []string{"a"}, ClockOffset: time.Hour},
		{Kind: "clock", Took: true, Start: 10 * s, End: 40 * s, Nodes: []string{"b"}, ClockDriftPPM: -100_000},
		{Kind: "clock", Took: true, Start: 50 * s, End: 60 * s, Nodes: []string{"a"}}, // saved without its strength
	}}
	for _, c := range []struct {
		from, to      time.Duration
		nodes         []string
		behind, ahead time.Duration
	}{
		{0, 9 * s, nil, 0, 0},
		{0, 20 * s, nil, s, time.Hour},
		{0, 45 * s, []string{"b"}, 3 * s, 0},
		{21 * s, 45 * s, []string{"a"}, 0, 0},
		{55 * s, 56 * s, nil, unknownClockError, unknownClockError},
	} {
		behind, ahead := ClockError(h, c.from, c.to, c.nodes...)
		if behind.Round(time.Millisecond) != c.behind || ahead != c.ahead {
			t.Errorf("%+v: got %s behind and %s ahead", c, behind, ahead)
		}
	}
}
