package grade

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nemesis"
)

// A Search gives points to a submission in which the search of lab run finds no violation. All its guarantees share one
// price, because the guarantees that a bug violates vary from run to run. A violation in a task costs that price too.
type Search struct {
	Clean    `yaml:",inline"`
	Requires List      `yaml:"requires"` // guarantees that must hold in some run of a task
	Faults   List      `yaml:"faults"`   // as for --nemesis; a program gets those that its runtime supports
	Work     Work      `yaml:"work"`
	Variants []Variant `yaml:"variants"` // by default, one with the assignment's conditions
}

// Work is the budget of a search, for each kind of seed; see [labs.Run.Work].
type Work struct {
	Public time.Duration `yaml:"public"`
	Secret time.Duration `yaml:"secret"`
}

// A Variant is a part of a search that has its own cluster size, load or faults.
type Variant struct {
	Conditions `yaml:",inline"`
	Faults     List   `yaml:"faults"` // replaces those of the search
	Preset     string `yaml:"preset"` // as for --nemesis; default "all"
	Share      int    `yaml:"share"`  // of the work; default 1
}

// searchTask is the name under which a grade lists the points of a [Search].
const searchTask = "search"

// leastRuns is the fewest secret runs of a variant.
const leastRuns = 2

func (s *Search) fill(a *Assignment) (err error) {
	isPreset := func(fault string) bool { return slices.Contains(nemesis.Presets(), fault) }
	switch {
	case a.Clean != nil:
		return errors.New("it replaces clean; remove that field")
	case s.Points < 1 || len(s.Guarantees) == 0:
		return errors.New("give points and guarantees, such as {points: 40, guarantees: [B1, B2]}")
	case s.Work.Public <= 0 || s.Work.Secret < 0:
		return errors.New("work: give a budget for the public seeds, as in {public: 3s, secret: 10s}")
	case slices.ContainsFunc(a.Tasks, func(t Task) bool { return t.Name == searchTask }):
		return fmt.Errorf("its points are listed as %q; rename the task of that name", searchTask)
	}
	if len(s.Variants) == 0 {
		s.Variants = []Variant{{}}
	}
	for i := range s.Variants {
		v := &s.Variants[i]
		if len(v.Faults) == 0 {
			v.Faults = s.Faults
		}
		if len(v.Faults) == 0 || slices.ContainsFunc(v.Faults, isPreset) {
			return errors.New("faults: list the faults to tolerate, without a preset, such as [partition, kill]")
		}
		v.Preset = cmp.Or(v.Preset, "all")
		presets := []string{"all", "adversary", "noise", "conflicts", "outages", "sweep", "message-types"}
		if !slices.Contains(presets, v.Preset) {
			return fmt.Errorf("variant %d: preset: %s: use one of %s", i+1, v.Preset, strings.Join(presets, ", "))
		}
		v.Share = cmp.Or(v.Share, 1)
		if v.Share < 0 || v.Share > 100 {
			return fmt.Errorf("variant %d: share must be 1 to 100", i+1)
		}
		v.Conditions, err = v.Conditions.or(a.Conditions)
		if err != nil {
			return fmt.Errorf("variant %d: %w", i+1, err)
		}
	}
	return nil
}

// Tasks returns each variant as a task without points. Its public seed is the first of the variant's public set.
func (s *Search) Tasks() (all []Task) {
	if s == nil {
		return nil
	}
	for i, v := range s.Variants {
		all = append(all, Task{
			Name: searchTask, Nemesis: append(List{v.Preset}, v.Faults...), Conditions: v.Conditions,
			Requires: s.Requires, Credit: Pooled, Visibility: Visibilities[0], searches: true,
			Seeds: &Seeds{Public: []uint64{uint64(1 + 100*i)}, Secret: 1},
		})
	}
	return all
}

// budget returns the work of variant i for one kind of seed.
func (s *Search) budget(i int, secret bool) time.Duration {
	work, shares := s.Work.Public, 0
	if secret {
		work = s.Work.Secret
	}
	for _, v := range s.Variants {
		shares += v.Share
	}
	return work / time.Duration(shares) * time.Duration(s.Variants[i].Share)
}

// A searcher performs the search of one grade.
type searcher struct {
	*Grader
	program       Program
	all           *overall
	runs, served  int            // served counts the runs that served enough requests
	held, excused map[string]int // by guarantee: the runs in which it held, and those that lacked samples by chance
	doubted       error          // see Grader.doubt
	// gaps has, by guarantee, a run that did not judge it: the first for which chance is not the cause, if there is one.
	// Under "", it has the first run that served too few requests.
	gaps map[string]loss
}

// search runs and scores the search, after the tasks. It stops at the first violation.
func (g *Grader) search(ctx context.Context, p Program, r *Result, all *overall, fb *feedback) error {
	ctx, cancel := context.WithTimeout(ctx, g.Budget)
	defer cancel()
	s := &searcher{Grader: g, program: p, all: all, held: map[string]int{}, excused: map[string]int{}}
	s.gaps = map[string]loss{}
	unmet := all.unheld(g.Search.Requires)
	if len(unmet) == 0 {
		if err := s.runVariants(ctx); err != nil {
			return err
		}
		unmet = all.unheld(g.Search.Guarantees)
	}
	e := &r.Earned[0]
	e.Verdict = history.Undetermined
	unjudged, why := s.unjudged()
	var gap loss // shows why a search without a violation earns no points
	switch {
	case all.violations.lost:
		g.scoreViolation(r, all)
	case len(unmet) > 0:
		e.Why, e.Expected = g.requirementMissed(unmet), g.statements(&g.Search.Tasks()[0], unmet...)
		gap = s.gaps[unmet[0]]
	case 3*s.served < s.runs:
		e.Why = fmt.Sprintf("only %d of %s served %d%% of their requests; a third must",
			s.served, plural.Count(s.runs, "run"), servedLeastPooled)
		gap = s.gaps[""]
	case unjudged != "":
		e.Why, gap = why, s.gaps[unjudged]
	default:
		e.Verdict, e.Points = history.Pass, float64(e.Most)
		e.Why = "no violation in " + plural.Count(all.runs, "run")
	}
	if gap.run != nil {
		fb.explain(gap.task, r, []tally{{open: 1, first: gap.finding, seed: gap.seed, run: gap.run}})
	} else {
		fb.explain(all.task, r, []tally{all.violations})
	}
	return nil
}

// unjudged returns a guarantee that too few runs of the search have judged, or "". Without this rule, a program could
// hide its violations by withholding the replies that a checker needs.
func (s *searcher) unjudged() (id, why string) {
	for _, id := range s.Search.Guarantees {
		if least := max(1, (s.runs-s.excused[id]+2)/3); s.held[id] < least {
			return id, fmt.Sprintf("%s could be judged in only %d of %s, and needs %d",
				s.named("", id), s.held[id], plural.Count(s.runs, "run"), least)
		}
	}
	return "", ""
}

// runVariants runs the public sets, whose failures can be shown as they are, and then the secret ones.
func (s *searcher) runVariants(ctx context.Context) error {
	for kind := range 2 {
		for i, t := range s.Search.Tasks() {
			firsts := s.seeds(*t.Seeds, fmt.Sprint(searchTask, " ", i+1))
			if kind == len(firsts) || s.all.violations.lost {
				return nil
			}
			budget := s.Search.budget(i, firsts[kind].secret)
			if budget == 0 {
				continue
			}
			t.dropUnsupported(s.Lab, s.options(ctx, s.program, &t, 1))
			if err := s.runSet(ctx, &t, firsts[kind], budget); err != nil {
				return err
			}
		}
	}
	return nil
}

// dropUnsupported removes the faults of a variant that the runtime of o cannot inject, such as starve from Python. A
// runtime without call sites, such as WebAssembly, gets the preset "all" in place of the sweep.
func (t *Task) dropUnsupported(lab labs.Lab, o labs.Options) {
	unsupported := func(specs ...string) bool {
		o.Nemesis = specs
		_, _, err := labs.Plan(lab, o)
		return errors.As(err, new(*labs.Unsupported))
	}
	if t.Nemesis[0] == "sweep" && unsupported("sweep", "kill") {
		t.Nemesis = append(List{"all"}, t.Nemesis[1:]...)
	}
	faults := slices.DeleteFunc(slices.Clone(t.Nemesis[1:]), func(fault string) bool { return unsupported(fault) })
	if len(faults) > 0 { // otherwise Warnings reports why
		t.Nemesis = append(t.Nemesis[:1:1], faults...)
	}
}

// add records a run, and reports whether the search ends with it.
func (s *searcher) add(t *Task, of seed, run *labs.Run) (ends bool) {
	s.doubted = s.doubt(t, of, run)
	if s.doubted != nil {
		return true
	}
	s.runs++
	remember := func(key, id string) {
		if old, known := s.gaps[key]; !known || old.chance {
			s.gaps[key] = loss{task: t, finding: s.find(t, run, id), seed: of, run: run}
		}
	}
	if s.starved(t, run) == "" {
		s.served++
	} else {
		remember("", s.Search.Guarantees[0])
	}
	for _, id := range s.Search.Guarantees {
		f := s.findInRun(run, id)
		if f.verdict == history.Pass {
			s.held[id]++
			continue
		}
		if f.chance {
			s.excused[id]++
		}
		remember(id, id)
	}
	s.observe(s.all, t, of, run)
	return s.all.violations.lost
}

// runSet runs consecutive seeds as lab run --seeds does, until their work reaches the budget.
func (s *searcher) runSet(whole context.Context, t *Task, first seed, budget time.Duration) error {
	ctx, stop := context.WithCancel(whole)
	defer stop()
	o := s.options(ctx, s.program, t, first.number)
	o.Check = s.Search.Guarantees
	o.Set.FailFast = true // which also passes the runs to keep one at a time, in seed order
	var spent time.Duration
	dearest := budget
	if first.secret { // a wasteful program must not end its own search after one run
		dearest = budget/leastRuns + 1
	}
	before := s.runs
	keep := func(run *labs.Run) (string, error) {
		if ctx.Err() != nil {
			return "", nil
		}
		spent += min(run.Work(), dearest)
		if s.add(t, seed{run.Options.Seed, first.secret}, run) || spent >= budget {
			stop()
		}
		if n := s.runs - before; s.Tick != nil {
			s.Tick(t.Name, s.runs, before+max(n, int(budget*time.Duration(n)/spent)))
		}
		return "", nil
	}
	set, err := guarded(ctx, func() (*labs.Set, error) { return labs.DoSet(ctx, s.Lab, o, maxSeeds, keep, nil) })
	switch {
	case ctx.Err() != nil:
		return cmp.Or(whole.Err(), s.doubted)
	case err != nil:
		return cmp.Or(errors.Unwrap(err), err) // without the seed
	case len(set.Runs) < maxSeeds:
		return errors.New("a run failed without violating a guarantee of the search")
	}
	return nil
}
