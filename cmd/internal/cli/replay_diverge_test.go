package cli

import (
	"strings"
	"testing"

	"faultlab/nodes"
)

func TestLongLinesAreShortenedAroundTheirDifference(t *testing.T) {
	common := "12.345678 n1 | " + strings.Repeat("same ", 40)
	saved, replay := contrast(common+"term=4"+strings.Repeat(" rest", 40), common+"term=5", 60)
	for line, want := range map[string]string{saved: "term=4", replay: "term=5"} {
		if !strings.HasPrefix(line, "12.345678 n1") || !strings.Contains(line, want) || len(line) > 60 {
			t.Errorf("%q lacks its start or %q, or is too long", line, want)
		}
	}
	if saved, replay := contrast("a", "", 60); saved != "a" || !strings.Contains(replay, "ended") {
		t.Errorf("a missing line gives %q and %q", saved, replay)
	}
}

func TestDivergenceNamesCallAndOtherCPU(t *testing.T) {
	saved := nodes.Checkpoints{CPU: "old"}
	if d := diverged(saved, saved, changes{}); d.found() || len(d.causes) > 0 {
		t.Errorf("equal runs: %+v", d)
	}
	d := diverged(saved, nodes.Checkpoints{CPU: "new", DifferentCall: "read by thread 2"}, changes{})
	const want = "first call that differs: read by thread 2\n" +
		`likely cause: the saved run used the CPU "old", and the replay used "new"`
	if notes := strings.Join(d.notes(80), "\n"); !d.found() || !strings.HasSuffix(notes, want) {
		t.Error(notes)
	}
}
