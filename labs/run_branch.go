package labs

import (
	"math/rand/v2"
	"slices"
	"time"
)

// A Branch makes a run diverge at a given time. Until then the run is the same as without the Branch.
type Branch struct {
	At time.Duration // since the start of the cluster
	// Seed, if not 0, reseeds the random generators of the cluster, the clients and the workload when the run branches.
	// The fault schedule and the knobs (tunable parameters) do not change.
	Seed uint64
	// Omit lists faults, by index in the schedule, that must not start at or after the time of the branch. A fault that
	// has already started lasts as planned.
	Omit []int
}

// branch schedules the reseeding that Options.Branch specifies.
func (e *engine) branch() error {
	b := e.o.Branch
	if b == nil || b.Seed == 0 {
		return nil
	}
	cluster, ok := e.cluster.(reseeder)
	if !ok {
		return &Unsupported{"this runtime cannot reseed a run that is in progress"}
	}
	e.cluster.After(b.At-e.cluster.Now(), func() {
		cluster.Reseed(b.Seed)
		for concern, r := range e.generators {
			*r = *randomSource(b.Seed, concern) // in place, because the workload keeps the pointer
		}
	})
	return nil
}

// generator returns a new random generator for one part of the load. A Branch can reseed it.
func (e *engine) generator(concern string) *rand.Rand {
	if e.generators == nil {
		e.generators = map[string]*rand.PCG{}
	}
	e.generators[concern] = randomSource(e.o.Seed, concern)
	return rand.New(e.generators[concern])
}

// omits reports whether Options.Branch, [Helm.Freeze] or a StagedJob keeps a fault of the schedule from starting now.
func (e *engine) omits(place int) bool {
	if e.pauses != nil && e.pauses.frozen {
		return true
	}
	b := e.o.Branch
	return b != nil && e.cluster.Now() >= b.At && slices.Contains(b.Omit, place) || e.job.suppresses(place, e.cluster.Now())
}
