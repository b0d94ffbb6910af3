package course_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/binomial"
	"faultlab/internal/conviction"
	"faultlab/internal/pool"
	"faultlab/internal/rotation"
	"faultlab/labs/course"
	"faultlab/labs/grade"
)

// This file tests that the grade of a wrong solution does not depend on the key. It stores how often a run of each task
// costs the solution points, and computes from those rates the share of keys under which no run does.

var measureDeductions = flag.Int("measure-deductions", 0, "run each wrong solution until it has up to this many hits")

const (
	storedRates = "testdata/rates.txt"
	missLimit   = 0.01 // the share of keys under which a wrong solution may keep its points

	streak        = 10 // the hits without a miss that show a mistake to be plain; see wrongSolution.plain
	maxRunsPerHit = 12

	measuringStream = -1 // no rotation has these seeds

	pythonWork = 2.1 // the work of a run of a Python reference, divided by that of the Go reference
)

// A sample counts the runs of a task that cost a solution points.
type sample struct {
	hits, runs int
	work       time.Duration // of all runs; only for a variant of the search
}

func (s sample) plus(other sample) sample {
	return sample{s.hits + other.hits, s.runs + other.runs, s.work + other.work}
}

// rate returns the hit rate, as if the next run missed. A sample without a miss thus proves no certainty.
func (s sample) rate() float64 { return float64(s.hits) / float64(s.runs+1) }

func (s sample) String() string {
	text := fmt.Sprintf("%d of %d", s.hits, s.runs)
	if s.work > 0 {
		text += " in " + s.work.Round(time.Second/10).String()
	}
	return text
}

// rates holds the samples of one wrong solution by task. The sample publicGrade is one grade without a key.
type rates map[string]sample

const publicGrade = "public grade"

func (r rates) String() string {
	var all []string
	for _, task := range slices.Sorted(maps.Keys(r)) {
		all = append(all, fmt.Sprintf("%s: %s", task, r[task]))
	}
	return strings.Join(all, "; ")
}

func parseRates(line string) (rates, error) {
	r := rates{}
	for entry := range strings.SplitSeq(line, "; ") {
		if entry == "" {
			continue
		}
		var s sample
		task, text, _ := strings.Cut(entry, ": ")
		text, work, searched := strings.Cut(text, " in ")
		_, err := fmt.Sscanf(text, "%d of %d", &s.hits, &s.runs)
		if err == nil && searched {
			s.work, err = time.ParseDuration(work)
		}
		if err != nil {
			return nil, fmt.Errorf("%q: %w", entry, err)
		}
		r[task] = s
	}
	return r, nil
}

// A wrongSolution is a shipped wrong solution, with its stored rates.
type wrongSolution struct {
	name, dir string
	stage     projectStage
	grader    *grade.Grader
	rates     rates
	python    bool // grader has the assignment for Python, whose runs need more work than those of rates
}

// forEachWrongSolution runs a subtest for each shipped wrong solution.
func forEachWrongSolution(t *testing.T, test func(t *testing.T, w wrongSolution, turn int)) {
	stored, err := conviction.Read(storedRates)
	if err != nil {
		t.Fatal(err)
	}
	turns := 0
	for _, s := range projectStages(t, course.ConsensusLibrary) {
		for _, dir := range s.wrongSolutions() {
			w := wrongSolution{name: path.Join(s.design, filepath.Base(dir)), dir: dir, stage: s}
			turns++
			turn := turns
			t.Run(w.name, func(t *testing.T) {
				w.grader = s.grader(t, "go")
				w.grader.Show = grade.Show{Public: grade.ShowPoints, Secret: grade.ShowPoints} // examples are slow
				var err error
				w.rates, err = parseRates(stored[w.name])
				if err != nil {
					t.Fatalf("read %s: %v", storedRates, err)
				}
				test(t, w, turn)
			})
		}
	}
}

// variantWork returns the budget of variant i of a search.
func variantWork(s *grade.Search, i int) grade.Work {
	shares := 0
	for _, v := range s.Variants {
		shares += v.Share
	}
	part := func(d time.Duration) time.Duration {
		return d * time.Duration(s.Variants[i].Share) / time.Duration(shares)
	}
	return grade.Work{Public: part(s.Work.Public), Secret: part(s.Work.Secret)}
}

// draws returns the number of runs that a grade has of task i of [tasksOf]. If the public seeds miss the solution, they
// miss it under every key, and so do not count. Otherwise they count like secret ones, because the same mistake in a
// student's code gets other runs from them.
func (w wrongSolution) draws(i int, task grade.Task) float64 {
	public, secret := float64(len(task.Seeds.Public)), float64(task.Seeds.Secret)
	if variant := i - len(w.grader.Tasks); variant >= 0 {
		budget, perRun := variantWork(w.grader.Search, variant), 2*time.Second // a typical run, until one is measured
		if s := w.rates[task.Name]; s.runs > 0 {
			perRun = s.work / time.Duration(s.runs)
		}
		if w.python {
			perRun = time.Duration(pythonWork * float64(perRun))
		}
		public, secret = max(1, float64(budget.Public)/float64(perRun)), max(2, float64(budget.Secret)/float64(perRun))
	}
	return secret + float64(w.rates[publicGrade].hits)*public
}

// plain reports whether the public seeds cost the solution points, and so did each fresh run of some task.
func (w wrongSolution) plain() bool {
	always := func(s sample) bool { return s.hits == s.runs && s.hits >= streak }
	return w.rates[publicGrade].hits > 0 && slices.ContainsFunc(slices.Collect(maps.Values(w.rates)), always)
}

// miss returns the probability that no run of a grade costs points, if each hit rate is the measured one times scale.
func (w wrongSolution) miss(scale float64) float64 {
	if w.plain() {
		return 0
	}
	miss := 1.0
	for i, task := range tasksOf(w.grader) {
		miss *= math.Pow(1-scale*w.rates[task.Name].rate(), w.draws(i, task))
	}
	return miss
}

// mainTask returns the index of the task in which a grade expects the most hits.
func (w wrongSolution) mainTask() int {
	return best(tasksOf(w.grader), func(i int, task grade.Task) float64 {
		s := w.rates[task.Name]
		return binomial.Lower(s.hits, s.runs) * w.draws(i, task)
	})
}

// best returns the index of the first task with the highest score.
func best(tasks []grade.Task, score func(int, grade.Task) float64) int {
	scores := make([]float64, len(tasks))
	for i, task := range tasks {
		scores[i] = score(i, task)
	}
	return slices.Index(scores, slices.Max(scores))
}

// try runs task i of [tasksOf] with fresh seeds: an ordinary task once, and a variant as long as a grade does. The
// stream and the number of earlier runs choose the seeds.
func (w wrongSolution) try(t *testing.T, p grade.Program, i, stream, earlier int) sample {
	t.Helper()
	task := tasksOf(w.grader)[i]
	name := crc32.ChecksumIEEE([]byte(w.name + task.Name))
	seed := 1 + rand.New(rand.NewPCG(uint64(stream), uint64(name)<<32|uint64(earlier))).Uint64N(1e9)
	if variant := i - len(w.grader.Tasks); variant >= 0 {
		return w.trySet(t, p, variant, fmt.Append(nil, "key ", seed))
	}
	misses := expectationOf(t, w.dir).misses
	earned, _ := taskRun{task.Name, seed}.score(t, w.grader, p, atStake(w.grader, task))
	for _, e := range earned {
		// F1 and F2 count useful work, and cannot be violated.
		lacking := (e.ID == "F1" || e.ID == "F2") && e.Verdict != history.Pass
		if e.Verdict == history.Fail || lacking && slices.Contains(misses, e.ID) && slices.Contains(scored(task), e.ID) {
			return sample{hits: 1, runs: 1}
		}
	}
	return sample{runs: 1}
}

// trySet runs the secret set of one variant of the search.
func (w wrongSolution) trySet(t *testing.T, p grade.Program, variant int, key []byte) (s sample) {
	t.Helper()
	// The grader reports how many runs fit into the budget. With a huge budget, that figure gives the work so far.
	const huge = 100 * time.Hour
	g, a, search := *w.grader, *w.grader.Assignment, *w.grader.Search
	search.Variants, search.Work, search.Requires = search.Variants[variant:variant+1], grade.Work{Secret: huge}, nil
	a.Tasks, a.Search, a.Budget = nil, &search, time.Hour
	g.Assignment, g.Key = &a, key
	ctx, stop := context.WithCancel(pool.WithJobs(t.Context(), 1))
	defer stop()
	g.Tick = func(_ string, runs, fitting int) {
		// An interrupted grade has no result, so it ends only after a further run has shown that the last one passed.
		if s.work >= variantWork(w.grader.Search, variant).Secret {
			stop()
			return
		}
		s.runs, s.work = runs, huge*time.Duration(runs)/time.Duration(fitting)
	}
	switch got, err := g.Grade(ctx, p); {
	case errors.Is(err, context.Canceled):
	case err != nil:
		t.Fatal(err)
	case got.Tasks[0].Earned[0].Verdict == history.Fail:
		s.hits = 1
	}
	return s
}

// tryPublic grades the solution without a key.
func (w wrongSolution) tryPublic(t *testing.T, p grade.Program) sample {
	t.Helper()
	g := *w.grader
	g.Key = nil
	if points, _ := losses(t, &g, p); points < 100 {
		return sample{hits: 1, runs: 1}
	}
	return sample{runs: 1}
}

// measured reports whether the rates need no more runs: the solution is within the limit with 95% confidence, or the
// samples have the given number of hits, or far too few.
func (w wrongSolution) measured(hits int) bool {
	var hitting sample
	runs := 0
	for _, task := range tasksOf(w.grader) {
		s := w.rates[task.Name]
		runs += s.runs
		if s.hits > 0 {
			hitting = hitting.plus(s)
		}
	}
	confident := hitting.hits > 0 && w.miss(binomial.Lower(hitting.hits, hitting.runs)/hitting.rate()) <= missLimit
	return confident || hitting.hits >= hits && runs >= 2*hits || runs >= hits*maxRunsPerHit
}

// measure adds runs to the stored rates. It starts with the task of the stored conviction, and stays with a task that
// has always hit. Otherwise it picks the task whose next run reduces the variance of the result most.
func (w wrongSolution) measure(t *testing.T, hits int) {
	if w.measured(hits) {
		return
	}
	convicting, err := conviction.Read(convictions)
	if err != nil {
		t.Fatal(err)
	}
	p, tasks := w.stage.goProgram(t, w.dir), tasksOf(w.grader)
	if w.rates[publicGrade].runs == 0 {
		w.rates[publicGrade] = w.tryPublic(t, p)
	}
	for !w.measured(hits) {
		i := best(tasks, func(i int, task grade.Task) float64 {
			s, draws := w.rates[task.Name], w.draws(i, task)
			promising := s.hits > 0 || strings.Contains(convicting[w.name], `"`+task.Name+`"`)
			if promising && s.hits == s.runs && s.hits < streak {
				return math.Inf(1)
			}
			// A task without secret seeds is measured too, because it could get some.
			return max(draws, 2) * math.Sqrt((float64(s.hits)+0.2)/float64(s.runs+1)) / float64(s.runs+1)
		})
		s := w.rates[tasks[i].Name]
		w.rates[tasks[i].Name] = s.plus(w.try(t, p, i, measuringStream, s.runs))
	}
	if err := conviction.Store(storedRates, w.name, w.rates.String()); err != nil {
		t.Fatal(err)
	}
}

// A wrong solution above the limit needs more secret seeds. The assignments for Python cannot afford those, so the
// teacher's guide has a row with the rate.
func TestWrongSolutionsLosePointsUnder99Of100Keys(t *testing.T) {
	guide := string(courseFiles()["README.md"])
	forEachWrongSolution(t, func(t *testing.T, w wrongSolution, _ int) {
		if len(w.rates) == 0 {
			t.Fatalf("%s has no rates for it; see docs/develop/long-suites.md", storedRates)
		}
		if miss := w.miss(1); miss > missLimit {
			task := tasksOf(w.grader)[w.mainTask()].Name
			t.Errorf("it keeps its points under %.1f%% of keys; add %d secret runs of %q",
				100*miss, binomial.Runs(w.rates[task].rate(), missLimit/miss), task)
		}
		w.grader, w.python = w.stage.grader(t, "python"), true
		miss, name := w.miss(1), "| `"+w.name+"` |"
		switch row := fmt.Sprintf("%s %.0f |", name, math.Floor(100*(1-miss))); {
		case miss <= missLimit && strings.Contains(guide, name):
			t.Errorf("the teacher's guide lists it, although in Python it keeps its points under only %.2f%% of keys", 100*miss)
		case miss > missLimit && !strings.Contains(guide, row):
			t.Errorf("the teacher's guide lacks its rate in Python: %s", row)
		}
	})
}

// Each rotation tests a tenth of the stored rates on fresh seeds.
func TestProjectsKeepTheirHitRates(t *testing.T) {
	if os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test")
	}
	forEachWrongSolution(t, func(t *testing.T, w wrongSolution, turn int) {
		rotation.SkipUnlessDue(t, turn, rotation.Cycle)
		t.Parallel()
		if *measureDeductions > 0 {
			w.measure(t, *measureDeductions)
			return
		}
		p, i := w.stage.goProgram(t, w.dir), w.mainTask()
		task := tasksOf(w.grader)[i].Name
		stored := w.rates[task]
		var fresh sample
		for fell, decided := false, stored.hits == 0; !decided; {
			fresh = fresh.plus(w.try(t, p, i, rotation.Seeds(), fresh.runs))
			lower := binomial.Lower(stored.hits, stored.runs)
			fell, decided = binomial.Halved(lower, min(4*stored.hits, 50), fresh.hits, fresh.runs)
			if fell {
				t.Errorf("the hit rate of %q fell from %s to %s", task, stored, fresh)
			}
		}
		// Only now does the rate of the shipped program depend on its public seeds.
		secretOnly := w
		secretOnly.rates = maps.Clone(w.rates)
		delete(secretOnly.rates, publicGrade)
		if w.rates[publicGrade].hits > 0 && secretOnly.miss(1) > missLimit && w.tryPublic(t, p).hits == 0 {
			t.Error("the public seeds no longer cost it points; measure it again")
		}
	})
}
