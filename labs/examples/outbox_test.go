//go:build linux && (amd64 || arm64)

package examples_test

import (
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
	"faultlab/labs"
)

// The ids of the outbox example's invariants.
const (
	noneLost         = "I-z6rz6v"
	noneChargedTwice = "I-dtgf43"
	allSettled       = "E-7g223m"
)

// outboxTurns has one turn for each bug, and a last one for containers.
const outboxTurns = 9

func newOutbox(t *testing.T) *project {
	t.Helper()
	skipIfBrief(t)
	needDocker(t)
	t.Parallel()
	p := newSimulated(t, "outbox")
	p.buildImage("outbox", "-c", "lab image --package postgresql --tag faultlab/outbox-packages")
	p.env = []string{"POSTGRES_IMAGE=faultlab/outbox-packages"}
	return p
}

func TestComposeOutboxBugsFailOnlyUnderFaults(t *testing.T) {
	for turn, bug := range []struct{ name, violates string }{
		{"dual-write", allSettled},
		{"unchecked-commit", noneLost},
		{"async-commit", noneLost},
		{"no-drain", "G1"},
		{"delete-before-charge", allSettled},
		{"key-per-attempt", noneChargedTwice},
		{"5xx-as-declined", allSettled},
		{"no-timeout", allSettled},
	} {
		t.Run(bug.name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, outboxTurns)
			p := newOutbox(t)
			set := "--set=bug=" + bug.name
			p.lab(passed, simulatedRun("--nemesis none --time 5s "+set)...)
			p.failedRun("outbox/"+bug.name, bug.violates, []string{set}, func() labs.Set {
				return p.set(withSeeds(50, "--on=sim", "--fail-fast", set), failed)
			})
		})
	}
}

func TestComposeOutboxPassesWithoutABug(t *testing.T) {
	p := newOutbox(t)
	seeds := rotation.Size(24, 2)
	passes := func(first uint64) bool {
		set := p.set(withSeedsFrom(first, seeds, "--on=sim"), passed, unknown)
		if set.Doubted > 0 {
			t.Fatal(set.Reason)
		}
		return set.Verdict == history.Pass && set.Sum.Impact.Faults >= seeds
	}
	if !slices.ContainsFunc(freshSeeds(seeds), passes) {
		t.Error("no set of seeds passed under faults")
	}
}

func TestComposeOutboxOnContainersNeedsSynchronousCommits(t *testing.T) {
	rotation.SkipUnlessDue(t, outboxTurns-1, outboxTurns)
	p := newOutbox(t)
	args := []string{"--nemesis", "power-loss:db:for=1s", "--time", "20s", "--rate", "50"}
	p.lab(passed, append([]string{"run", "compose.yaml"}, args...)...)
	set := p.set(append(withSeeds(conviction.Attempts(), args...), "--set=bug=async-commit", "--fail-fast"), failed)
	if violations(set, noneLost) == 0 {
		t.Errorf("no order was lost: %+v", set.Guarantees)
	}
}
