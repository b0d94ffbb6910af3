package situations

import (
	"slices"
	"testing"
	"time"
)

func rows() []Row { return []Row{{Timed, 1, 1}, {Simple, 3, 2}, {Simple, 3, 1}, {Long, 2, 1}} }

func TestSeedHasItsTurnInASetAtEqualCost(t *testing.T) {
	for _, first := range []uint64{1, 8, 1 << 60} {
		p := NewPicker(rows(), first)
		var order []int
		for seed := first; seed < first+40; seed++ {
			turn := p.Next()
			if own := NewPicker(rows(), seed).Next(); turn != own {
				t.Fatalf("seed %d has %v alone, and %v in a set from %d", seed, own, turn, first)
			}
			p.Start(turn.Row)
			p.Finish(turn.Row, time.Second)
			order = append(order, turn.Row)
		}
		if first == 1 && !slices.Equal(order[:6], []int{0, 1, 3, 2, 3, 1}) {
			t.Errorf("the first rows are %v", order[:6])
		}
	}
}

func TestRowsGetTheirSharesOfTheWork(t *testing.T) {
	p, costs := NewPicker(rows(), 1), []time.Duration{time.Second, time.Second, 3 * time.Second, 10 * time.Second}
	runs := make([]uint64, len(costs))
	for total := time.Duration(0); total < time.Hour; {
		turn := p.Next()
		runs[turn.Row]++
		if turn.Number != runs[turn.Row] {
			t.Fatalf("run %d of row %d has the number %d", runs[turn.Row], turn.Row, turn.Number)
		}
		p.Start(turn.Row)
		p.Finish(turn.Row, costs[turn.Row])
		total += costs[turn.Row]
	}
	for row, minutes := range []time.Duration{10, 20, 10, 20} {
		if work := time.Duration(runs[row]) * costs[row]; (work - minutes*time.Minute).Abs() > 10*time.Second {
			t.Errorf("row %d got %s, want %d minutes", row, work, minutes)
		}
	}
}
