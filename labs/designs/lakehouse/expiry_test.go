package lakehouse

import (
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestOnlyAFaultThatDelaysTheFirstCommitDelaysTheTakeover(t *testing.T) {
	const s = time.Second
	for _, c := range []struct {
		name                string
		start, logged, want time.Duration
		to                  string
	}{
		{"the fault follows the election", 10 * s, 30 * s, 20 * s, "ka"},
		{"the leader commits during the fault", 10 * s, 12 * s, 12 * s, "ka"},
		{"the fault starts later", 12 * s, 30 * s, 10 * s, "ka"},
		{"the fault is outside the catalog", 10 * s, 30 * s, 10 * s, "ea"},
	} {
		w := history.Window{Start: c.start, End: 20 * s, Took: true, Hurts: []history.Link{{From: "kb", To: c.to}}}
		f := &facts{h: &history.History{Windows: []history.Window{w}}, log: []entry{{at: c.logged}}}
		if got := f.takeover(10 * s); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestAFaultExcusesALateExpiryOnlyUntilItEnds(t *testing.T) {
	const s = time.Second
	w := history.Window{Start: 30 * s, End: 45 * s, Took: true, Nodes: []string{"ka", "kb"}, FsyncDelay: 5 * s}
	f := &facts{h: &history.History{Windows: []history.Window{w}}}
	for to, want := range map[time.Duration]time.Duration{44 * s: 30 * s, 46 * s: 30 * s, 47 * s: 47 * s} {
		if got := f.counted(0, to); got != want {
			t.Errorf("of the first %s, %s count, want %s", to, got, want)
		}
	}
}

func TestAFaultDoesNotExcuseALateExpiryIfCommitsContinue(t *testing.T) {
	const s = time.Second
	w := history.Window{Start: 25 * s, End: 58 * s, Took: true, Nodes: []string{"kb"}, FsyncDelay: s / 4}
	f := &facts{h: &history.History{Windows: []history.Window{w}}, log: []entry{{at: 55 * s}, {at: 57 * s}}}
	if got := f.counted(0, 57*s); got != 54*s {
		t.Errorf("%s count, want 54s", got)
	}
}
