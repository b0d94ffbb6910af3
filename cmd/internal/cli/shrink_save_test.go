package cli

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"testing"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

func TestSavingAShrunkRunKeepsItAsTheLastRun(t *testing.T) {
	t.Chdir(t.TempDir())
	l := register.Lab()
	keeps := l.Guarantees(nodes.Topology{})[0]
	keeps.Class = labs.ClassSafety // so that shrinking removes single requests
	l.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{keeps} }
	expect(t, l, lostAck+" --seed 2", Failed)
	expect(t, l, "shrink", Failed, "operations from")
	small := lastRun(t)
	before, _ := filepath.Glob("store/register/*")

	expect(t, l, "shrink --save a --budget 1s", Failed, "saved: a.yaml", "lab: measuring the hit rate", "!verdict:", "!shrunk in")
	expect(t, l, "shrink --save b --budget 1s --quiet", Failed, "fail", "!lab: measuring")
	var result struct{ Verdict string }
	out := expect(t, l, "shrink --save c --budget 0 --format json", Failed)
	if err := json.Unmarshal([]byte(out), &result); err != nil || result.Verdict != "fail" {
		t.Errorf("%v:\n%s", err, out)
	}
	if after, _ := filepath.Glob("store/register/*"); lastRun(t) != small || !slices.Equal(before, after) {
		t.Errorf("the last run is %s, want %s; the store has %v", lastRun(t), small, after)
	}
	expect(t, l, "replay", Failed, "lab explain", "!lab shrink")
	expect(t, l, "regress a.yaml", Failed)
}
