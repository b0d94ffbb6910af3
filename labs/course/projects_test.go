package course_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/course"
	"faultlab/labs/designs"
	"faultlab/labs/grade"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/guest"
	"faultlab/nodes/cluster/process"
)

// A projectStage is a stage in a course that was written to disk.
type projectStage struct {
	root, design, name string
}

func (s projectStage) number() string { return s.name[:1] }

func (s projectStage) folder(language string) string {
	return filepath.Join(s.root, language, s.design, s.name)
}

func (s projectStage) solution(language string) string {
	return filepath.Join(s.root, "solutions", s.design, language, s.name)
}

func (s projectStage) wrongSolutions() []string {
	dirs, _ := filepath.Glob(filepath.Join(s.root, "solutions", s.design, "wrong", s.number()+"-*"))
	return dirs
}

// projectStages writes a course and returns the stages of its projects.
func projectStages(t *testing.T, consensus string) []projectStage {
	t.Helper()
	root := filepath.Join(t.TempDir(), "course")
	if err := (course.Options{Consensus: consensus}).New(root); err != nil {
		t.Fatal(err)
	}
	return stagesIn(root)
}

func stagesIn(root string) []projectStage {
	found, _ := filepath.Glob(filepath.Join(root, "go", "*", "*", "assignment.yaml"))
	var all []projectStage
	for _, file := range found {
		dir := filepath.Dir(file)
		all = append(all, projectStage{root, filepath.Base(filepath.Dir(dir)), filepath.Base(dir)})
	}
	return all
}

// grader returns the grader of a stage. Its feedback names the seed of a failure.
func (s projectStage) grader(t *testing.T, language string) *grade.Grader {
	t.Helper()
	a, err := grade.Read(filepath.Join(s.folder(language), "assignment.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	design, err := labs.Find(append(designs.Labs(), designs.Projects()...), a.Lab, nil)
	if err != nil {
		t.Fatal(err)
	}
	n, _ := strconv.Atoi(s.number())
	lab, err := design.Stage(n)
	if err == nil {
		err = a.Fits(lab)
	}
	if err != nil {
		t.Fatal(err)
	}
	return &grade.Grader{
		Assignment: a, Lab: lab, Key: testKey(),
		Typed: func(o labs.Options, _ int) string { return fmt.Sprint("seed ", o.Seed) },
		Draw:  func(*labs.Run, string) string { return "" },
	}
}

// withMoreSeeds adds LAB_SEEDS public seeds to each task, and as many seconds of work to the search.
func withMoreSeeds(g *grade.Grader) *grade.Grader {
	n, _ := strconv.Atoi(os.Getenv("LAB_SEEDS"))
	if g.Search != nil {
		g.Search.Work.Public += time.Duration(n) * time.Second
	}
	var more []uint64
	for i := range uint64(n) {
		more = append(more, 1000+i)
	}
	g.Seeds.Public = slices.Concat(g.Seeds.Public, more)
	for _, task := range g.Tasks {
		if task.Seeds != nil && task.Seeds != &g.Seeds {
			task.Seeds.Public = slices.Concat(task.Seeds.Public, more)
		}
	}
	return g
}

func needSimulator(t *testing.T) {
	t.Helper()
	if err := gosim.Available(); err != nil {
		t.Skip("the Go program was NOT simulated: ", err)
	}
}

// goProgram builds a folder as lab build does.
func goProgram(t *testing.T, dir string, flags ...string) grade.Program {
	t.Helper()
	needSimulator(t)
	program := filepath.Join(t.TempDir(), "node.bin")
	args := slices.Concat(flags, []string{"-o", program, "."})
	if err := gosim.Build(t.Context(), gosim.BuildOptions{Dir: dir, Args: args}); err != nil {
		t.Fatal(err)
	}
	return builtProgram(program)
}

// goProgram builds a folder as the stage's assignment does.
func (s projectStage) goProgram(t *testing.T, dir string) grade.Program {
	t.Helper()
	if race := s.grader(t, "go").Build[0].Race; race != "" {
		return goProgram(t, dir, "-race="+race)
	}
	return goProgram(t, dir)
}

// builtProgram runs the output of lab build, with arguments.
func builtProgram(command ...string) grade.Program {
	start := func(s nodes.Spec) (labs.Cluster, error) { return gosim.StartNodes(s) }
	return grade.Program{
		Command: command, On: "sim",
		Start: func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) { return start },
	}
}

// wasmProgram compiles a folder to WebAssembly, as the released courses do.
func wasmProgram(t *testing.T, dir string) grade.Program {
	t.Helper()
	wasm := filepath.Join(t.TempDir(), "node.wasm")
	build := exec.Command("go", "build", "-o", wasm, ".")
	build.Dir, build.Env = dir, append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return grade.Program{Command: []string{wasm}, On: "sim", Start: func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		steps, replies := grade.Steps(o)
		return func(s nodes.Spec) (labs.Cluster, error) {
			return guest.StartWithin(s, guest.Allowance{Context: ctx, Steps: steps, Replies: replies})
		}
	}}
}

func pythonProgram(t *testing.T, dir string) grade.Program {
	t.Helper()
	python, err := exec.LookPath("python3")
	if err != nil {
		t.Skip("the Python solution was NOT tried: ", err)
	}
	start := func(s nodes.Spec) (labs.Cluster, error) { return process.Start(s) }
	return grade.Program{
		Command: []string{python, "-B", filepath.Join(dir, "main.py")}, On: "process", Real: true,
		Start: func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) { return start },
	}
}

func simulatedPython(t *testing.T, dir string) grade.Program {
	t.Helper()
	command := []string{"python3", filepath.Join(dir, "main.py")}
	program, err := gosim.FromHost(command, gosim.HostOptions{})
	if err := cmp.Or(err, gosim.OrdinaryAvailable()); err != nil {
		t.Skip("the Python solution was NOT simulated: ", err)
	}
	start := func(s nodes.Spec) (labs.Cluster, error) { return program.StartNodes(s) }
	return grade.Program{
		Command: command, On: "sim",
		Start: func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) { return start },
	}
}

// losses grades a program. It returns the points, and the reason for each "TASK: GUARANTEE" that earned less than all.
func losses(t *testing.T, g *grade.Grader, p grade.Program) (float64, map[string]string) {
	t.Helper()
	got, err := g.Grade(t.Context(), p)
	if err != nil {
		t.Fatal(err)
	}
	lost := map[string]string{}
	for _, task := range got.Tasks {
		for _, e := range task.Earned {
			if e.Points < float64(e.Most) {
				lost[task.Name+": "+e.ID] = strings.TrimSpace(fmt.Sprintf("%s %s (%s)", task.Note, e.Why, e.Repeat))
			}
		}
	}
	return got.Points, lost
}

func wantFullPoints(t *testing.T, g *grade.Grader, p grade.Program) {
	t.Helper()
	points, lost := losses(t, withMoreSeeds(g), p)
	if points != 100 {
		t.Errorf("the solution earns %v of 100 points", points)
	}
	for _, name := range slices.Sorted(maps.Keys(lost)) {
		t.Errorf("%s: %s", name, lost[name])
	}
}

// An expectation is the grade that the README of a wrong solution announces.
type expectation struct {
	least, most float64  // points
	misses      []string // guarantees, of which it misses at least one
}

func expectationOf(t *testing.T, dir string) expectation {
	t.Helper()
	readme, err := os.ReadFile(filepath.Join(dir, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	match := regexp.MustCompile(`earn (\d+) to (\d+) points, and miss (.*)\.`).FindStringSubmatch(string(readme))
	least, _ := strconv.ParseFloat(match[1], 64)
	most, _ := strconv.ParseFloat(match[2], 64)
	return expectation{least, most, strings.Split(match[3], " or ")}
}

// wantExpectedLosses checks that a wrong solution earns and misses what its README says.
func wantExpectedLosses(t *testing.T, s projectStage, dir string) {
	t.Helper()
	g := s.grader(t, "go")
	want := expectationOf(t, dir)
	g.Show = grade.Show{Public: grade.ShowPoints, Secret: grade.ShowPoints} // an example would take most of the time
	p := s.goProgram(t, dir)
	points, lost := losses(t, g, p)
	t.Logf("%v points; it loses %q; search: %.80s", points, slices.Sorted(maps.Keys(lost)), lost["search: clean"])
	violated := func() string { return strings.Fields(lost["search: clean"] + " -")[0] } // the reason starts with it
	missed := []string{violated()}
	// A required guarantee may have no points of its own.
	required := regexp.MustCompile(`the task requires (.+), which held in no run`)
	for name, reason := range lost {
		missed = append(missed, name[strings.LastIndex(name, " ")+1:])
		if m := required.FindStringSubmatch(reason); m != nil {
			for guarantee := range strings.SplitSeq(m[1], " and ") {
				missed = append(missed, strings.Fields(guarantee)[0])
			}
		}
	}
	listed := func(id string) bool { return slices.Contains(want.misses, id) }
	if points < 100 && !slices.ContainsFunc(missed, listed) { // the search names only its first violation
		g.Search.Guarantees = slices.DeleteFunc(g.Search.Guarantees, func(id string) bool { return !listed(id) })
		_, lost = losses(t, g, p)
		missed = append(missed, violated())
	}
	if points < want.least || points > want.most || !slices.ContainsFunc(missed, listed) {
		t.Errorf("it earns %v points and misses %v, want %+v", points, missed, want)
	}
}

// TestProjects grades the starters, reference solutions and wrong solutions of all projects. It takes about an hour.
// LAB_KEY selects other secret seeds. A rotation grades a tenth of the programs, and tests more solutions with single runs.
func TestProjects(t *testing.T) {
	if os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test")
	}
	// Programs of one kind get consecutive turns, so that each rotation grades about as many of each kind.
	turns := 0
	run := func(s projectStage, kind string, f func(t *testing.T, turn int)) {
		turn := turns
		turns++
		t.Run(path.Join(s.design, s.number(), kind), func(t *testing.T) {
			t.Parallel()
			f(t, turn)
		})
	}
	solution := func(s projectStage, kind, language string, program func(*testing.T, string) grade.Program) {
		run(s, kind, func(t *testing.T, turn int) {
			rotation.SkipUnlessDue(t, turn, singleRunPeriod)
			g, p := s.grader(t, language), program(t, s.solution(language))
			if rotation.Due(turn, rotation.Cycle) {
				wantFullPoints(t, g, p)
			} else {
				wantNoViolation(t, g, p, turn)
			}
		})
	}
	stages := projectStages(t, course.ConsensusLibrary)
	withPython := slices.DeleteFunc(slices.Clone(stages), func(s projectStage) bool {
		_, err := os.Stat(s.solution("python"))
		return err != nil
	})
	for _, s := range withPython {
		solution(s, "python", "python", simulatedPython)
	}
	for _, s := range stages {
		solution(s, "solution", "go", s.goProgram)
	}
	for _, s := range projectStages(t, course.ConsensusService) {
		if s.grader(t, "go").Lab.System.Services["consensus"] != nil {
			solution(s, "service", "go", s.goProgram)
		}
	}
	for _, s := range stages {
		for _, dir := range s.wrongSolutions() {
			run(s, "wrong/"+filepath.Base(dir)[2:], func(t *testing.T, turn int) {
				rotation.SkipUnlessDue(t, turn, rotation.Cycle)
				wantExpectedLosses(t, s, dir)
			})
		}
	}
	for _, s := range stages {
		run(s, "starter", func(t *testing.T, turn int) {
			rotation.SkipUnlessDue(t, turn, rotation.Cycle)
			g := s.grader(t, "go")
			g.Show.Public, g.Key = grade.ShowPoints, nil
			if points, _ := losses(t, g, goProgram(t, s.folder("go"))); points != 0 {
				t.Errorf("the starter earns %v points", points)
			}
		})
	}
}

func TestProjectsOfTheReleasedCourseKeepTheirPoints(t *testing.T) {
	const released = "../../../shared/released"
	if _, err := os.Stat(released); err != nil || os.Getenv("LAB_PROJECTS") == "" {
		t.Skip("make test-projects runs this test, if ../shared is beside the repository")
	}
	turns := 0
	for _, course := range []struct {
		commit, archive string
		stages          int
		wasm            bool
	}{
		{"147c99d2", "projects.tar.gz", 15, true},
		{"ff7e1c87", "projects.tar.xz", 4, true},
		{"3eb5619b", "projects.tar.xz", 9, false},
		{"34870a8f", "projects.tar.xz", 5, false},
		{"67d66eb8", "projects.tar.xz", 10, false},
		{"ef4720aa", "projects.tar.xz", 5, false},
	} {
		dir, archive := t.TempDir(), filepath.Join(released, course.commit, course.archive)
		if out, err := exec.Command("tar", "-xf", archive, "-C", dir).CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		stages := stagesIn(filepath.Join(dir, "course"))
		if len(stages) != course.stages {
			t.Fatalf("%s has %d stages, want %d", archive, len(stages), course.stages)
		}
		for _, s := range stages {
			turns++
			t.Run(path.Join(course.commit, s.design, s.number()), func(t *testing.T) {
				rotation.SkipUnlessDue(t, turns, rotation.Cycle)
				build := s.goProgram
				if course.wasm {
					build = wasmProgram
				}
				wantFullPoints(t, s.grader(t, "go"), build(t, s.solution("go")))
			})
		}
	}
}
