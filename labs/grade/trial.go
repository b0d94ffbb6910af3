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
			trial.Tasks = append(trial.Tasks, t.withSeeds(", public seeds", t.Seeds.Public))
		}
		trial.Tasks = append(trial.Tasks, t.withSeeds(", other seeds", t.Seeds.others(max(t.Seeds.Secret, minTrialSeeds))))
	}
	if a.Search != nil {
		trial.Search = new(*a.Search)
		trial.Search.Work = Work{Public: a.Search.Work.Public + a.Search.Work.Secret}
	}
	added := a.Budget / time.Duration(max(a.runs(), 1)) * time.Duration(trial.runs()-a.runs())
	trial.Budget += added
	for i := range trial.Tasks {
		trial.Tasks[i].Budget += added
	}
	return &trial
}

// withSeeds returns a copy of the task, with a suffix to its name, that has only these seeds. They are public.
func (t Task) withSeeds(suffix string, seeds []uint64) Task {
	t.Name += suffix
	t.Seeds = &Seeds{Public: seeds}
	return t
}

// runs returns the number of seeds that all tasks together have.
func (a *Assignment) runs() (n int) {
	for _, t := range a.Tasks {
		n += len(t.Seeds.Public) + t.Seeds.Secret
	}
	return n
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
