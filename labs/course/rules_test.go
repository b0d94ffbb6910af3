package course_test

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
	"faultlab/labs/course"
	"faultlab/labs/grade"
)

// This file tests that each rule which a handout marks as checked costs points. The programs for the page
// _files/projects/queue/1-durable/README.md are in testdata/rules/projects/queue/1-durable.yaml, and those for
// _files/guide.md in testdata/rules/guide.yaml.

// A rulePage holds the rules of one page, and the programs that test their checks.
type rulePage struct {
	Rules   map[string]variant // by rule: a solution that violates it
	Correct map[string]variant // correct solutions of another design than the reference

	name       string              // such as projects/queue/1-durable
	guarantees map[string][]string // by rule
}

// A variant describes a program by its differences from a reference solution.
type variant struct {
	About     string
	Of        string // the assignment or stage, such as 5-log or queue/1-durable; by default, that of the page
	Consensus string // as for lab course new
	Wrong     string // a wrong solution that the course or mistakes_test.go already has, in place of Edits
	// From occurs exactly once in File. Without From, To is the whole file.
	Edits []struct{ File, From, To string }
}

var ruleMark = regexp.MustCompile(`{{rule "([a-z0-9-]+)"((?: "\w+")+)}}`)

// rulePages returns the pages of the course that have rules.
func rulePages(t *testing.T) (all []rulePage) {
	t.Helper()
	err := fs.WalkDir(os.DirFS("_files"), ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".md" {
			return err
		}
		text, err := os.ReadFile(filepath.Join("_files", name))
		if err != nil {
			return err
		}
		p := rulePage{name: strings.TrimSuffix(strings.TrimSuffix(name, "/README.md"), ".md")}
		p.guarantees = map[string][]string{}
		marks := ruleMark.FindAllStringSubmatch(string(text), -1)
		if len(marks) != bytes.Count(text, []byte("{{rule")) {
			t.Errorf("%s has a malformed rule", name)
		}
		for _, m := range marks {
			if p.guarantees[m[1]] != nil {
				t.Errorf("%s has two rules named %s", name, m[1])
			}
			p.guarantees[m[1]] = strings.Fields(strings.ReplaceAll(m[2], `"`, ""))
		}
		programs, err := os.ReadFile(filepath.Join("testdata/rules", p.name+".yaml"))
		if errors.Is(err, fs.ErrNotExist) && len(marks) == 0 {
			return nil
		}
		decoder := yaml.NewDecoder(bytes.NewReader(programs))
		decoder.KnownFields(true)
		if err := cmp.Or(err, decoder.Decode(&p)); err != nil {
			t.Errorf("the programs for the rules of %s: %v", name, err)
		}
		all = append(all, p)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// courses holds a course on disk for each way to supply consensus.
type courses map[string]string

func writeCourses(t *testing.T) courses {
	t.Helper()
	all := courses{}
	for _, mode := range consensusModes {
		all[mode] = projectStages(t, mode)[0].root
	}
	return all
}

// A subject is a variant, together with the assignment that grades it.
type subject struct {
	variant
	stage projectStage // a short assignment has no design
}

func (c courses) subject(p rulePage, v variant) subject {
	_, of, _ := strings.Cut(p.name, "/")
	design, name := path.Split(cmp.Or(v.Of, of))
	return subject{v, projectStage{c[cmp.Or(v.Consensus, course.ConsensusLibrary)], strings.TrimSuffix(design, "/"), name}}
}

func (s subject) grader(t *testing.T) *grade.Grader {
	t.Helper()
	if s.stage.design != "" {
		return s.stage.grader(t, "go")
	}
	g := wholeAssignment(t, s.stage.name)
	g.Key = testKey()
	return g
}

// write writes the program's source files to a new folder.
func (s subject) write(t *testing.T) (dir string) {
	t.Helper()
	from := s.stage.solution("go")
	switch {
	case s.stage.design == "":
		from = filepath.Join(s.stage.root, "solutions", s.stage.name)
		if s.Wrong != "" && !slices.ContainsFunc(mistakes[s.stage.name], func(m mistake) bool { return m.name == s.Wrong }) {
			t.Fatalf("%s has no mistake %s", s.stage.name, s.Wrong)
		}
	case s.Wrong != "":
		from = filepath.Join(s.stage.root, "solutions", s.stage.design, "wrong", s.stage.number()+"-"+s.Wrong)
	}
	if (s.Wrong == "") == (len(s.Edits) == 0) {
		t.Fatal("give either edits or wrong")
	}
	dir = t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	for _, e := range s.Edits {
		file, edited := filepath.Join(dir, e.File), e.To
		if e.From != "" {
			text, _ := os.ReadFile(file)
			if n := strings.Count(string(text), e.From); n != 1 {
				t.Fatalf("%q occurs %d times in %s, want once", e.From, n, e.File)
			}
			edited = strings.Replace(string(text), e.From, e.To, 1)
		}
		if err := os.WriteFile(file, []byte(edited), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func (s subject) program(t *testing.T) grade.Program {
	t.Helper()
	switch {
	case s.stage.design != "":
		return s.stage.goProgram(t, s.write(t))
	case s.Wrong == "":
		return goProgram(t, s.write(t))
	}
	needSimulator(t)
	program, err := everything()
	if err != nil {
		t.Fatal(err)
	}
	return builtProgram(program, "solutions/"+s.stage.name, s.Wrong)
}

func TestEachCheckedRuleHasASolutionThatViolatesIt(t *testing.T) {
	all := writeCourses(t)
	for _, p := range rulePages(t) {
		marked, violated := slices.Sorted(maps.Keys(p.guarantees)), slices.Sorted(maps.Keys(p.Rules))
		if !slices.Equal(marked, violated) {
			t.Errorf("%s marks the rules %v, and its wrong solutions are for %v", p.name, marked, violated)
		}
		for name, v := range p.Rules {
			t.Run(path.Join(p.name, name), func(t *testing.T) {
				s := all.subject(p, v)
				s.write(t)
				g := s.grader(t)
				var graded []string
				for _, task := range g.Tasks {
					graded = append(graded, scored(task)...)
				}
				graded = append(graded, searched(g)...)
				for _, id := range p.guarantees[name] {
					if !slices.Contains(graded, id) {
						t.Errorf("the rule names %s, for which %s gives no points", id, g.Name)
					}
				}
			})
		}
	}
}

// searched returns the guarantees whose violation in any run costs points.
func searched(g *grade.Grader) []string {
	switch {
	case g.Search != nil:
		return g.Search.Guarantees
	case g.Clean != nil:
		return g.Clean.Guarantees
	}
	return nil
}

// partsOf divides an assignment into smaller ones that have the same runs, and that count only the guarantees ids. A
// violation in a part costs points in the whole. The tasks that give points for one of the guarantees come first.
func partsOf(g *grade.Grader, ids []string) []*grade.Assignment {
	unlisted := func(id string) bool { return !slices.Contains(ids, id) }
	anywhere := slices.DeleteFunc(slices.Clone(searched(g)), unlisted)
	var likely, others []*grade.Assignment
	for _, task := range g.Tasks {
		own := slices.DeleteFunc(scored(task), unlisted)
		task.Points, task.Needs, task.Requires, task.Budget = nil, "", nil, time.Hour
		for _, id := range slices.Concat(own, anywhere) {
			task.Points = append(task.Points, grade.Point{Name: id, Most: 1})
		}
		part := *g.Assignment
		part.Tasks, part.Search, part.Clean = []grade.Task{task}, nil, nil
		if len(own) > 0 {
			likely = append(likely, &part)
		} else if len(anywhere) > 0 {
			others = append(others, &part)
		}
	}
	if g.Search != nil && len(anywhere) > 0 {
		part, search := *g.Assignment, *g.Search
		search.Guarantees, search.Requires = anywhere, nil
		part.Tasks, part.Search, part.Budget = nil, &search, time.Hour
		others = append(others, &part)
	}
	return append(likely, others...)
}

// wantDeduction checks that a program loses points for violating one of the guarantees, and not for a crash. F1 and F2
// count useful work and cannot be violated, so their points are lost by not holding.
func wantDeduction(t *testing.T, g *grade.Grader, p grade.Program, ids []string) {
	t.Helper()
	scoredOnce := errors.New("the search for examples is not needed")
	for _, part := range partsOf(g, ids) {
		var result grade.Result
		part.Show = grade.Show{Public: grade.ShowExample, Secret: grade.ShowExample} // the reason then tells a crash apart
		single := *g
		single.Assignment = part
		single.Scored = func(r grade.Result) error {
			result = r
			if slices.ContainsFunc(r.Earned, func(e grade.Earned) bool { return e.Verdict != history.Pass }) {
				return scoredOnce
			}
			return nil // a share is tested at the end
		}
		if got, err := single.Grade(t.Context(), p); err == nil {
			result = got.Tasks[0]
		} else if !errors.Is(err, scoredOnce) {
			t.Fatal(err)
		}
		for _, e := range result.Earned {
			if strings.Contains(e.Why, "a node crashed") {
				t.Fatalf("%s: %s", result.Name, e.Why)
			}
			if e.Verdict == history.Fail || (e.ID == "F1" || e.ID == "F2") && e.Verdict != history.Pass {
				t.Logf("%s: %s: %s", result.Name, e.ID, e.Why)
				return
			}
		}
	}
	t.Errorf("the solution loses no points for violating %s", strings.Join(ids, " or "))
}

// LAB_KEY selects other secret seeds.
func TestProjectsDeductPointsForEachCheckedRule(t *testing.T) {
	forEachVariant(t, func(p rulePage) map[string]variant { return p.Rules }, func(t *testing.T, s subject, ids []string) {
		wantDeduction(t, s.grader(t), s.program(t), ids)
	})
}

func TestProjectsGiveFullPointsToOtherCorrectDesigns(t *testing.T) {
	forEachVariant(t, func(p rulePage) map[string]variant { return p.Correct }, func(t *testing.T, s subject, _ []string) {
		wantFullPoints(t, s.grader(t), s.program(t))
	})
}

// forEachVariant runs a subtest for each chosen variant of each page. It passes the guarantees of the variant's rule.
func forEachVariant(t *testing.T, choose func(rulePage) map[string]variant, test func(*testing.T, subject, []string)) {
	if os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test")
	}
	all, turns := writeCourses(t), 0
	for _, p := range rulePages(t) {
		for _, name := range slices.Sorted(maps.Keys(choose(p))) {
			turns++
			t.Run(path.Join(p.name, name), func(t *testing.T) {
				rotation.SkipUnlessDue(t, turns, rotation.Cycle)
				t.Parallel()
				test(t, all.subject(p, choose(p)[name]), p.guarantees[name])
			})
		}
	}
}
