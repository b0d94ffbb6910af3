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
	for _, t := range a.Tasks {
		if len(t.Seeds.Public) > 0 {
			trial.Tasks = append(trial.Tasks, t.withSeeds(", public seeds", func(s *Seeds) []uint64 { return s.Public }))
		}
		others := func(s *Seeds) []uint64 { return s.others(max(s.Secret, minTrialSeeds)) }
		trial.Tasks = append(trial.Tasks, t.withSeeds(", other seeds", others))
	}
	trial.Budget += max(a.addedBudget(func(t *Task) *Task { return t }), a.addedBudget((*Task).forProcesses))
	return &trial
}

// withSeeds returns a copy of the task, with a suffix to its name, that has only the chosen seeds. They are public.
func (t Task) withSeeds(suffix string, choose func(*Seeds) []uint64) Task {
	t.Name += suffix
	t.Seeds = &Seeds{Public: choose(t.Seeds)}
	if t.Fallback != nil && t.Fallback.Seeds != nil {
		fallback := *t.Fallback
		fallback.Seeds = &Seeds{Public: choose(fallback.Seeds)}
		t.Fallback = &fallback
	}
	return t
}

// addedBudget returns the time for the runs that a trial adds to one variant of the tasks.
func (a *Assignment) addedBudget(variant func(*Task) *Task) time.Duration {
	runs, added := 0, 0
	for i := range a.Tasks {
		seeds := variant(&a.Tasks[i]).Seeds
		runs += len(seeds.Public) + seeds.Secret
		added += max(minTrialSeeds-seeds.Secret, 0)
	}
	return a.Budget / time.Duration(max(runs, 1)) * time.Duration(added)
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
