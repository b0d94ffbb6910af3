package turns

import (
	"regexp"
	"strings"
	"testing"
)

func TestEveryRowHasOneValidWordPerTurn(t *testing.T) {
	valid := regexp.MustCompile(`^((T|W?(A|A?C?S)|C)p?m? ){12}$`)
	for _, row := range Rows {
		if !valid.MatchString(row.Turns + " ") {
			t.Errorf("%s: invalid turns %q", row.Subject, row.Turns)
		}
	}
}

func TestMutationsReplaceOnlyTimedTurnsAndAtMostHalfOfThem(t *testing.T) {
	for _, row := range Rows {
		if row == ComposeSteps { // it has only one preset
			continue
		}
		timed, mutated := 0, 0
		for seed := uint64(1 << 40); seed < 1<<40+2*Period; seed++ {
			if row.Has(seed, 'T') {
				timed++
			}
			if !row.Mutates(seed) {
				continue
			}
			mutated++
			if !row.Has(seed, 'T') {
				t.Errorf("%s: a mutation replaces turn %d, %s", row.Subject, seed%Period, row.Turn(seed))
			}
		}
		if sweeps := strings.Contains(row.Turns, "W"); (mutated == 0) != sweeps || 2*mutated > timed {
			t.Errorf("%s: %d mutations in %d timed turns", row.Subject, mutated, timed)
		}
	}
}

func TestPlannerTakesItsCandidatesFromTimedTurns(t *testing.T) {
	for _, row := range Rows {
		for seed := uint64(1); seed < 2*Period && strings.ContainsRune(row.Turns, Planner); seed += row.TimedEvery {
			if !row.Has(seed, 'T') {
				t.Errorf("%s: seed %d has the turn %s", row.Subject, seed, row.Turn(seed))
			}
		}
	}
}

func TestDrillsOfADesignHaveConsecutiveNumbers(t *testing.T) {
	for _, row := range []Row{Design, PlainDesign} {
		var want uint64
		for seed := range uint64(3 * Period) {
			if row.Turn(seed) != "S" {
				continue
			}
			if got := row.Drill(seed); got != want {
				t.Errorf("%s: seed %d has drill %d, want %d", row.Subject, seed, got, want)
			}
			want++
		}
	}
}
