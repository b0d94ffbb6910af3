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
	public := func(s *Seeds) []uint64 {
		if len(s.Public) == 0 { // of a task and its fallback, only the other has public seeds
			return s.others(1)
		}
		return s.Public
	}
	others := func(s *Seeds) []uint64 { return s.others(max(s.Secret, minTrialSeeds)) }
	for _, t := range a.Tasks {
		if len(t.Seeds.Public)+len(t.forProcesses().Seeds.Public) > 0 {
			trial.Tasks = append(trial.Tasks, t.withSeeds(", public seeds", public))
		}
		trial.Tasks = append(trial.Tasks, t.withSeeds(", other seeds", others))
	}
	if a.Search != nil {
		trial.Search = new(*a.Search)
		trial.Search.Work = Work{Public: a.Search.Work.Public + a.Search.Work.Secret}
	}
	var added time.Duration
	for _, p := range []Program{{}, {Real: true}} {
		added = max(added, a.Budget/time.Duration(max(a.runs(p), 1))*time.Duration(trial.runs(p)-a.runs(p)))
	}
	trial.Budget += added
	for i := range trial.Tasks {
		trial.Tasks[i].Budget += added
	}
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

// runs returns the number of seeds that all tasks together have for a program.
func (a *Assignment) runs(p Program) (n int) {
	for i := range a.Tasks {
		seeds := a.Tasks[i].of(p).Seeds
		n += len(seeds.Public) + seeds.Secret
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
