package grade

import (
	"slices"
	"time"
)

// minTrialSeeds is the minimum number of non-public seeds that [Assignment.Trial] gives each task.
const minTrialSeeds = 3

// Trial returns the assignment with which a teacher tests a solution. Each task runs once on its public seeds, and once
// on other seeds in place of the secret ones. The other seeds are fixed, so all seeds and failures are shown.
func (a *Assignment) Trial() *Assignment {
	trial := *a
	trial.Show.Public, trial.Tasks = ShowAll, nil
	trial.Seeds = Seeds{Public: slices.Concat(a.Seeds.Public, a.Seeds.others(a.Seeds.Secret))} // those of a hunt
	runs, added := 0, 0                                                                        // the budget grows with the added runs
	for _, t := range a.Tasks {
		runs += len(t.Seeds.Public) + t.Seeds.Secret
		added += max(minTrialSeeds-t.Seeds.Secret, 0)
		if t.Fallback != nil { // its own seeds may be secret
			fallback := *t.Fallback
			fallback.Seeds = nil
			t.Fallback = &fallback
		}
		public, other := t, t
		public.Name, public.Seeds = t.Name+", public seeds", &Seeds{Public: t.Seeds.Public}
		other.Name, other.Seeds = t.Name+", other seeds", &Seeds{Public: t.Seeds.others(max(t.Seeds.Secret, minTrialSeeds))}
		if len(t.Seeds.Public) > 0 {
			trial.Tasks = append(trial.Tasks, public)
		}
		trial.Tasks = append(trial.Tasks, other)
	}
	if runs > 0 {
		trial.Budget += a.Budget / time.Duration(runs) * time.Duration(added)
	}
	return &trial
}

// others returns n fixed seeds that are not public.
func (s Seeds) others(n int) (all []uint64) {
	for seed := uint64(1001); len(all) < n; seed++ {
		if !slices.Contains(s.Public, seed) {
			all = append(all, seed)
		}
	}
	return all
}
