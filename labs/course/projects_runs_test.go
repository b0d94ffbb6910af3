package course_test

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/conviction"
	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/course"
	"faultlab/labs/grade"
)

// This file tests the programs of the projects with single runs. A rotation does that in place of most whole grades.

// convictions holds one run for each wrong program. Unlike _files, its folder is no part of lab or of a course.
const convictions = "testdata/convictions.txt"

// singleRunPeriod is the number of rotations in which each program gets its single runs once.
const singleRunPeriod = 5

// A taskRun is one run of a task of an assignment.
type taskRun struct {
	task string
	seed uint64
}

func (r taskRun) String() string { return fmt.Sprintf("seed %d of %q", r.seed, r.task) }

// tasksOf returns the tasks of an assignment, and an ordinary task for each variant of its search.
func tasksOf(g *grade.Grader) []grade.Task {
	all := slices.Clone(g.Tasks)
	for i, v := range g.Search.Tasks() {
		all = append(all, grade.Task{
			Name: fmt.Sprint("variant ", i+1), Nemesis: v.Nemesis, Conditions: v.Conditions, Credit: v.Credit,
			Seeds: &grade.Seeds{Secret: 5 * g.Search.Variants[i].Share},
		})
	}
	return all
}

func (r taskRun) taskOf(g *grade.Grader) grade.Task {
	all := tasksOf(g)
	return all[slices.IndexFunc(all, func(task grade.Task) bool { return task.Name == r.task })]
}

// score grades a program by this run alone, with a point for each of the guarantees, and without prerequisites. The
// result crashed is true if a crash, which fails every guarantee, is the only reason for a failure.
func (r taskRun) score(t *testing.T, g *grade.Grader, p grade.Program, ids []string) (_ []grade.Earned, crashed bool) {
	t.Helper()
	task := r.taskOf(g)
	task.Seeds = &grade.Seeds{Public: []uint64{r.seed}}
	task.Budget = time.Hour // a busy machine must not change the result
	task.Points, task.Needs, task.Requires = nil, "", nil
	for _, id := range ids {
		task.Points = append(task.Points, grade.Point{Name: id, Most: 1})
	}
	a, single := *g.Assignment, *g
	a.Tasks, a.Search = []grade.Task{task}, nil
	single.Assignment = &a
	single.Draw = func(run *labs.Run, _ string) string {
		crashed = !slices.ContainsFunc(run.Judged, func(j labs.Judged) bool { return j.Failed() && slices.Contains(ids, j.ID) })
		return ""
	}
	got, err := single.Grade(t.Context(), p)
	if err != nil {
		t.Fatalf("%v: %v", r, err)
	}
	return got.Tasks[0].Earned, crashed
}

// scored returns the guarantees for which a task gives points.
func scored(task grade.Task) (ids []string) {
	for _, p := range task.Points {
		ids = append(ids, p.Name)
	}
	return ids
}

// atStake returns the guarantees that count in a run of the task.
func atStake(g *grade.Grader, task grade.Task) []string {
	ids := slices.Concat(scored(task), g.Search.Guarantees, task.Requires)
	if task.Needs != "" {
		ids = append(ids, task.Needs)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// wantNoViolation runs a reference solution twice. It must earn the points of the first task with a public seed, and
// violate nothing in one other task with a fresh seed. The rotation and the offset choose that task. By chance, a run
// with a fresh seed may judge no guarantee.
func wantNoViolation(t *testing.T, g *grade.Grader, p grade.Program, offset int) {
	t.Helper()
	first, others := g.Tasks[0], tasksOf(g)[1:]
	public := taskRun{first.Name, first.Seeds.Public[0]}
	earned, _ := public.score(t, g, p, scored(first))
	for _, e := range earned {
		if e.Verdict != history.Pass {
			t.Errorf("%v: %s: %s", public, e.ID, e.Why)
		}
	}
	number, _ := rotation.Number()
	task := others[(number/rotation.Cycle+offset)%len(others)]
	fresh := taskRun{task.Name, rotation.FirstSeed(1)}
	earned, _ = fresh.score(t, g, p, atStake(g, task))
	for _, e := range earned {
		if e.Verdict == history.Fail {
			t.Errorf("%v: %s: %s", fresh, e.ID, e.Why)
		}
	}
}

// runsThatMayShow returns the runs in which a program could lose points for one of the guarantees. Each task has more
// than in a grade, since the seeds differ from the secret ones. The tasks take turns, and those that give points
// for one of the guarantees come first.
func runsThatMayShow(g *grade.Grader, ids []string) []taskRun {
	listed := func(id string) bool { return slices.Contains(ids, id) }
	var likely, others []taskRun
	for _, task := range tasksOf(g) {
		for seed := range 2 * (len(task.Seeds.Public) + task.Seeds.Secret) {
			run := taskRun{task.Name, uint64(seed + 1)}
			if slices.ContainsFunc(scored(task), listed) {
				likely = append(likely, run)
			} else if slices.ContainsFunc(atStake(g, task), listed) {
				others = append(others, run)
			}
		}
	}
	all := append(likely, others...)
	slices.SortStableFunc(all, func(a, b taskRun) int { return int(a.seed) - int(b.seed) })
	return all
}

// wantConviction checks that a wrong solution misses, in one run, a guarantee that its README names and that counts
// in the run's task. One violation costs points. A lack of F1 or F2 does so only if most runs have it, which only the
// whole grades of [TestProjects] check.
func wantConviction(t *testing.T, s projectStage, dir string) {
	t.Helper()
	g, p, ids := s.grader(t, "go"), s.goProgram(t, dir), expectationOf(t, dir).misses
	convicts := func(r taskRun) bool {
		earned, crashed := r.score(t, g, p, ids)
		return !crashed && slices.ContainsFunc(earned, func(e grade.Earned) bool {
			if !slices.Contains(atStake(g, r.taskOf(g)), e.ID) {
				return false
			}
			// F1 and F2 count useful work, and cannot be violated. The control shows that the faults allow the work.
			if (e.ID == "F1" || e.ID == "F2") && e.Verdict != history.Pass {
				control, _ := r.score(t, g, s.goProgram(t, s.solution("go")), []string{e.ID})
				return control[0].Verdict == history.Pass
			}
			return e.Verdict == history.Fail
		})
	}
	runs := runsThatMayShow(g, ids)
	repeat := func(stored string) bool {
		i := slices.IndexFunc(runs, func(r taskRun) bool { return r.String() == stored })
		return i >= 0 && convicts(runs[i])
	}
	search := func() (string, bool) {
		i := slices.IndexFunc(runs, convicts)
		if i < 0 {
			return "", false
		}
		return runs[i].String(), true
	}
	if !conviction.Find(t, convictions, path.Join(s.design, filepath.Base(dir)), repeat, search) {
		t.Errorf("it misses none of %v in %d runs", ids, len(runs))
	}
}

func TestProjectsConvictEachWrongSolutionInOneRun(t *testing.T) {
	if os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test")
	}
	turns := 0
	for _, s := range projectStages(t, course.ConsensusLibrary) {
		for _, dir := range s.wrongSolutions() {
			turns++
			t.Run(path.Join(s.design, filepath.Base(dir)), func(t *testing.T) {
				rotation.SkipUnlessDue(t, turns, singleRunPeriod)
				t.Parallel()
				wantConviction(t, s, dir)
			})
		}
	}
}
