package labstest

import (
	"slices"
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func TestRotationNoticesThatAHitRateFell(t *testing.T) {
	var seeds []uint64
	hidden := recordingTrial(t, "", &seeds)
	x, bug := hidden, hidden.Lab.System.Bugs[0]
	x.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		seeds = append(seeds, spec.Seed)
		return sim.Start(spec)
	}
	t.Setenv("LAB_ROTATION_SEEDS", "")
	t.Setenv("LAB_ROTATION", "10")
	if err := hidden.checkRate(t, bug, 0); err != nil {
		t.Errorf("without a file: %v", err)
	}
	x.measureRate(t, bug, 10)
	if err := x.checkRate(t, bug, 0); err != nil {
		t.Errorf("an unchanged lab: %v", err)
	}
	t.Setenv("LAB_ROTATION", "20")
	if err := hidden.checkRate(t, bug, 0); err == nil || !strings.Contains(err.Error(), "fell from 10 of") {
		t.Errorf("a bug that only one seed shows: %v", err)
	}
	if err := hidden.checkRate(t, bug, 1); err != nil {
		t.Errorf("a bug that is not due: %v", err)
	}
	x.measureRate(t, bug, 10) // it has enough hits, so no seed runs again
	slices.Sort(seeds)
	if len(slices.Compact(seeds)) != len(seeds) {
		t.Error("a seed was used twice")
	}
}
