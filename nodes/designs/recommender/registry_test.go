package recommender

import (
	"math"
	"slices"
	"testing"

	"faultlab/nodes"
)

// quiet is an Env that discards events.
type quiet struct{ nodes.Env }

func (quiet) Emit(any) {}

// Two models are promoted alternately, and one is withdrawn. The other one becomes current, and promoting it again does
// not list it twice.
func TestRollbackLeavesRepromotedModelListedOnce(t *testing.T) {
	s := newRegistry("")
	one, two := begin(1), begin(2)
	s.Models[one.Hash()], s.Models[two.Hash()] = one, two
	for _, m := range []Model{one, two, one, two} {
		s.Do(quiet{}, Promote{Model: m.Hash()})
		s.Holds()
	}
	if got := s.Do(quiet{}, Rollback{}); got != (RolledBack{two.Hash()}) {
		t.Errorf("reply to Rollback: got %+v, want RolledBack with the second model", got)
	}
	s.Holds()
	s.Do(quiet{}, Promote{Model: one.Hash()})
	if want := []string{one.Hash()}; !slices.Equal(s.Line, want) {
		t.Errorf("rollback history: got %v, want %v", s.Line, want)
	}
}

func TestALateAssignmentDoesNotReplaceANewerJob(t *testing.T) {
	current := &training{Assign: Assign{Job: Job{Number: 3, Epoch: 2}}}
	s := &server{training: current}
	for _, late := range []Job{{Number: 2, Epoch: 5}, {Number: 3, Epoch: 1}, {Number: 3, Epoch: 2}} {
		if s.assign(quiet{}, Assign{Job: late}); s.training != current {
			t.Errorf("the late assignment of job %d in epoch %d replaced the current job, want it ignored",
				late.Number, late.Epoch)
		}
	}
}

func TestOverflowsInOldLogAreHarmless(t *testing.T) {
	s := newRegistry("")
	s.Do(quiet{}, Experiment{Name: "x", Variants: []Variant{{Buckets: math.MaxInt}, {Buckets: 1}}})
	s.Do(quiet{}, Experiment{Name: "y", Variants: []Variant{{Buckets: 1}, {Buckets: 1}}})
	s.Holds()
	m := slices.Repeat(Model{-math.MaxFloat64}, weights)
	if got := m.misses([]row{{[]int{1}, []int{2}, []int{0}, []bool{true}}}); got != 1 {
		t.Errorf("error of a model whose score overflows: got %v, want 1", got)
	}
}
