package grade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/guest"
	"faultlab/nodes/cluster/sim"
)

// programs holds solutions.wasm, with all workloads and their mistakes, raft.wasm and wrong.wasm.
var programs string

func TestMain(m *testing.M) {
	status := func() int {
		var err error
		if programs, err = os.MkdirTemp("", "grade-"); err != nil {
			fmt.Println(err)
			return 1
		}
		defer os.RemoveAll(programs)
		const node, module = "../maelstrom/start/go/node.go", "../maelstrom/start/go/go.mod"
		for name, parts := range map[string][]string{
			"solutions": {node, module, "../maelstrom/testdata/solutions"},
			"raft":      {module, "../maelstrom/testdata/raft"},
			"wrong":     {node, module, "testdata/wrong"},
		} {
			dir := filepath.Join(programs, name)
			for _, from := range parts {
				var err error
				if info, _ := os.Stat(from); info != nil && info.IsDir() {
					err = os.CopyFS(dir, os.DirFS(from))
				} else if err = os.MkdirAll(dir, 0o777); err == nil {
					var text []byte
					if text, err = os.ReadFile(from); err == nil {
						err = os.WriteFile(filepath.Join(dir, filepath.Base(from)), text, 0o666)
					}
				}
				if err != nil {
					fmt.Println(err)
					return 1
				}
			}
			cmd := exec.Command("go", "build", "-o", "../"+name+".wasm", ".")
			cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "GOWORK=off", "GOPROXY=off")
			if out, err := cmd.CombinedOutput(); err != nil {
				fmt.Printf("%v\n%s", err, out)
				return 1
			}
		}
		return m.Run()
	}()
	os.Exit(status)
}

// grader is one for a few short tasks of a lab: calm, and under these faults.
func grader(t *testing.T, name, nemesis, points string) *Grader {
	t.Helper()
	a, err := Parse("test.yaml", []byte(fmt.Sprintf(`format: 1
name: %s
lab: %[1]s
build: [{program: [node.wasm]}]
seeds: {public: [1], secret: 1}
nodes: 3
rate: 20
time: 8s
tasks:
  - {name: calm, nemesis: none, points: %s}
  - {name: faults, nemesis: "%s", points: %[2]s}
`, name, points, nemesis)))
	if err != nil {
		t.Fatal(err)
	}
	l := lab(t, name)
	if err := a.Fits(l); err != nil {
		t.Fatal(err)
	}
	return &Grader{
		Assignment: a, Lab: l, Student: "Ada", Key: []byte("not to be guessed"),
		Typed: func(o labs.Options, _ int) string {
			return fmt.Sprintf("--seed %d with %d faults", o.Seed, len(o.Plan))
		},
		Explain: func(_ *labs.Run, flags []string) (string, bool) { return fmt.Sprint("explain ", flags), false },
		Draw:    func(*labs.Run, string) string { return "<svg/>" },
	}
}

func program(command ...string) Program {
	command[0] = filepath.Join(programs, command[0]+".wasm")
	return Program{Command: command, On: "sim", Start: func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		steps, replies := Steps(o)
		return func(s nodes.Spec) (labs.Cluster, error) {
			return guest.StartWithin(s, guest.Allowance{Context: ctx, Steps: steps, Replies: replies})
		}
	}}
}

func graded(t *testing.T, g *Grader, p Program) *Grade {
	t.Helper()
	grade, err := g.Grade(context.Background(), p)
	if err != nil {
		t.Fatal(err)
	}
	return grade
}

// told is all that a student reads of a grade.
func told(t *testing.T, g *Grade) string {
	t.Helper()
	text, err := json.MarshalIndent(g, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestSolutionsEarnFullPointsAndMutantsEarnExpectedPoints(t *testing.T) {
	for _, tc := range []struct {
		lab, nemesis, points, program string
		want                          float64
	}{
		{"broadcast", "partition:halves", "{B1: 1, B2: 2}", "solutions broadcast", 6},
		{"broadcast", "partition:halves", "{B1: 1, B2: 2}", "solutions broadcast tells-once", 4},
		{"broadcast", "partition:halves", "{B1: 1, B2: 2}", "solutions broadcast keeps-twice", 4},
		{"lin-kv", "power-loss:all", "{L1: 5, R1: 1}", "raft", 12},
		{"lin-kv", "power-loss:all", "{L1: 5, R1: 1}", "solutions lin-kv reads-its-cache", 2},
		{"unique-ids", "kill", "{U1: 1}", "solutions unique-ids", 2},
		{"unique-ids", "kill", "{U1: 1}", "solutions unique-ids forgets-starts", 1},
		{"kafka", "power-loss:all", "{K1: 1}", "solutions kafka", 2},
		{"kafka", "power-loss:all", "{K1: 1}", "solutions kafka logs-of-its-own", 0},
		{"broadcast", "partition:halves", "{B1: 1, B2: 2, M1: 3}", "wrong refuses", 0},
		{"broadcast", "partition:halves", "{B1: 1, B2: 2}", "wrong refuses writes", 0},
		{"broadcast", "partition:halves", "{B1: 1, B2: 2, M1: 3}", "wrong answers anything", 0},
		{"broadcast", "partition:halves", "{B1: 1, B2: 2, M1: 3}", "wrong swells", 0},
		{"broadcast", "partition:halves", "{B1: 1, B2: 2, M1: 3}", "wrong sleeps", 0},
	} {
		t.Run(tc.program, func(t *testing.T) {
			words := strings.SplitN(tc.program, " ", 2)
			if words[0] == "solutions" {
				words = strings.Fields(tc.program)
			}
			g := graded(t, grader(t, tc.lab, tc.nemesis, tc.points), program(words...))
			if g.Points != tc.want {
				t.Errorf("it got %v points and not %v:\n%s", g.Points, tc.want, told(t, g))
			}
			for _, task := range g.Tasks {
				for _, e := range task.Earned {
					if e.Why == "" || !task.Done {
						t.Errorf("%s: %s: %v points without a reason", task.Name, e.ID, e.Points)
					}
				}
			}
		})
	}
}

// A stoppedCluster is one whose first node has reached a limit of the runtime.
type stoppedCluster struct{ *guest.Cluster }

func (c stoppedCluster) Run(until time.Duration) error {
	return errors.Join(c.Cluster.Run(until), &nodes.Broken{Node: "n1", What: "spinning", RuntimeLimit: true})
}

func TestTheProgramDecidesWhetherAStoppedNodeIsToBlame(t *testing.T) {
	g := grader(t, "broadcast", "none", "{B1: 1}")
	g.Tasks = g.Tasks[:1]
	g.Tasks[0].Seeds = &Seeds{Secret: 1}
	wasm := program("solutions", "broadcast").Command
	stopped := func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(s nodes.Spec) (labs.Cluster, error) {
			s.Program = wasm
			c, err := guest.Start(s)
			return stoppedCluster{c}, err
		}
	}
	for _, file := range []string{"main.py", wasm[0]} {
		text := told(t, graded(t, g, Program{Command: []string{file}, On: "sim", Start: stopped}))
		if strings.Contains(text, "the simulator stopped a node") != (file == "main.py") {
			t.Errorf("%s: %s", file, text)
		}
	}
}

// What is slow, or never ends, is bounded by its steps: it gets the same on every machine.
func TestGradesDoNotDependOnTheMachine(t *testing.T) {
	g := grader(t, "broadcast", "partition:halves", "{B1: 1, B2: 2}")
	g.Tasks = g.Tasks[1:]
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	for command, times := range map[string]int{"solutions broadcast tells-once": 10, "wrong burns": 2} {
		var first string
		for i := range times {
			runtime.GOMAXPROCS(1 + i%2)
			text := told(t, graded(t, g, program(strings.Fields(command)...)))
			if first == "" {
				first = text
			}
			if text != first {
				t.Errorf("%s: a grade differs from the first:\n%s\n%s", command, first, text)
			}
		}
		if command == "wrong burns" && !strings.Contains(first, "computed") {
			t.Errorf("nothing is said of its steps:\n%s", first)
		}
	}
}

func TestSecretSeedsStaySecret(t *testing.T) {
	g := grader(t, "broadcast", "partition:halves", "{B1: 1, B2: 2}")
	g.Assignment.Seeds.Public = nil // so that what breaks breaks in secret
	g.Tasks = g.Tasks[1:]
	grade := graded(t, g, program("solutions", "broadcast", "tells-once"))
	text := told(t, grade)
	e := grade.Tasks[0].Earned[1]
	const why = "violated in a run with a secret seed: a write that was acknowledged or read is missing"
	if e.Why != why || e.Example == nil || !strings.Contains(e.Example.Plan, "kind: partition") || e.Example.Picture == "" {
		t.Errorf("there is no example:\n%s", text)
	}
	if _, run, _ := strings.Cut(e.Repeat, " && "); !strings.HasPrefix(run, "--seed ") || strings.HasSuffix(run, " 0 faults") || len(run) > 30 {
		t.Errorf("it is repeated by %q", e.Repeat)
	}
	for _, s := range g.seeds(g.Assignment.Seeds, "faults") {
		if strings.Contains(text, fmt.Sprint(s.number)) {
			t.Errorf("the seed %d is told:\n%s", s.number, text)
		}
	}
	key := []byte("not to be guessed")
	of := secret(key, "Ada  Müller", "a", "t", 1)
	if of != secret(key, "ada mu\u0308ller", "a", "t", 1) {
		t.Error("one student has two seeds, by how the name was saved")
	}
	for _, other := range []uint64{secret(key, "Ada Muller", "a", "t", 1), secret(key, "Ada Müller", "at", "", 1), secret(key, "Ada Müller", "a", "t", 2), secret([]byte("not to be guesseD"), "Ada Müller", "a", "t", 1)} {
		if of == other {
			t.Error("two seeds are the same")
		}
	}
}

func TestAnInterruptOrAnExpiredBudgetGivesNoGrade(t *testing.T) {
	for _, after := range []string{"calm", searchTask} {
		g, err := searchGrader(t)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		g.Scored = func(r Result) error {
			if r.Name == after {
				cancel()
			}
			return nil
		}
		if got, err := g.Grade(ctx, program("solutions", "unique-ids")); got != nil || !errors.Is(err, context.Canceled) {
			t.Errorf("an interrupt after %s gives %+v, %v", after, got, err)
		}
	}
	g := grader(t, "echo", "kill", "{E1: 1}")
	g.Tasks[1].Budget = time.Nanosecond
	if got, err := g.Grade(t.Context(), program("solutions", "echo")); got != nil || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the budget of a task gives %+v, %v", got, err)
	}
}

func TestAHuntCountsTheBugsThatAPlanCatches(t *testing.T) {
	a, err := Parse("hunt.yaml", []byte(`format: 1
name: hunt
lab: multi-master
seeds: {public: [1], secret: 1}
hunt: {bugs: {read-local-no-quorum: 3, reformat-rejoins-as-voter: 2}, longest: 1, time: 8s}
`))
	if err != nil {
		t.Fatal(err)
	}
	g := &Grader{Assignment: a, Lab: lab(t, a.Lab), Key: []byte("not to be guessed")}
	p := Program{On: "sim", Start: func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
	}}
	plan, err := nemesis.ReadPlan(strings.NewReader("format: 1\nfaults: [{kind: pause, at: 1s, for: 500ms, nodes: [c1]}]\n"))
	if err != nil {
		t.Fatal(err)
	}
	for _, tc := range []struct {
		plan nemesis.Schedule
		want float64
		note string
	}{
		{plan, 3, ""},
		{append(plan, plan...), 0, "the plan has 2 faults, but the limit is 1"},
		{nemesis.Schedule{{Kind: "partition", For: time.Second, Nodes: []nodes.ID{"x9"}}}, 0, `the plan cannot be run: fault 1, 0s partition x9 for 1s: there is no node or role "x9"`},
		{nemesis.Schedule{{Kind: "upgrade", Form: "rolling", For: time.Second, Bin: "/bin/sh"}}, 0, "the plan names a program"},
		{nemesis.Schedule{{Kind: "kill", Form: "all", For: time.Second, Anytime: true}}, 0, "the plan uses anytime"},
		{nemesis.Schedule{{Kind: "manual", Form: "request", Request: `{"type":"txn"}`}}, 0, "a request in JSON"},
	} {
		grade, err := g.Catch(context.Background(), p, tc.plan, nil)
		if err != nil {
			t.Fatal(err)
		}
		if grade.Points != tc.want || !strings.Contains(grade.Note, tc.note) || !grade.Tasks[0].Done {
			t.Errorf("it got %v points and not %v (%s):\n%s", grade.Points, tc.want, tc.note, told(t, grade))
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	g.Tick = func(bug string, _, _ int) {
		if bug == "read-local-no-quorum" {
			cancel()
		}
	}
	if grade, err := g.Catch(ctx, p, plan, nil); grade != nil || !errors.Is(err, context.Canceled) {
		t.Errorf("an interrupt gives %+v, %v", grade, err)
	}
}

// Points follow from what each run said of a promise, and the reason tells a student no more than the assignment allows.
func TestScoreDerivesPointsAndReasonFromVerdicts(t *testing.T) {
	pass, fail, unclear, luck := finding{verdict: history.Pass}, finding{verdict: history.Fail, why: "it lost 7"}, finding{verdict: history.Undetermined, why: "it answered nothing"}, finding{verdict: history.Undetermined, why: "no fault struck", chance: true}
	for _, tc := range []struct {
		credit, show string
		runs         []finding // the third and fourth have secret seeds
		want         float64
		why          string
	}{
		{AllSeeds, ShowAll, []finding{pass, pass, pass, pass}, 10, "held in all 4 runs"},
		{AllSeeds, ShowAll, []finding{pass, luck, pass, pass}, 10, "held in 3 of 4 runs, and could not be judged in the rest"},
		{AllSeeds, ShowAll, []finding{pass, luck, luck, pass}, 0, "could not be judged in 2 of 4 runs"},
		{AllSeeds, ShowAll, []finding{pass, fail}, 0, "violated with seed 2"},
		{AllSeeds, ShowPoints, []finding{pass, fail}, 0, "violated in a run"},
		{AllSeeds, ShowAll, []finding{pass, pass, fail}, 0, "violated in a run with a secret seed"},
		{AllSeeds, ShowAll, []finding{pass, unclear}, 0, "could not be judged with seed 2"},
		{EachSeed, ShowAll, []finding{pass, pass, fail, pass}, 7.5, "held in 3 of 4 runs; violated in a run with a secret seed"},
		{EachSeed, ShowAll, []finding{pass, luck, fail, pass}, 6.67, "held in 2 of 3 runs; violated in a run with a secret seed"},
		{EachSeed, ShowAll, []finding{pass, pass, pass, pass}, 10, "held in all 4 runs"},
	} {
		g := &Grader{Assignment: &Assignment{Show: Show{tc.show, ShowExample}}}
		var of tally
		for i, f := range tc.runs {
			of.add(f, seed{uint64(i + 1), i > 1}, nil)
		}
		e := Earned{Most: 10}
		g.score(&Task{Credit: tc.credit}, &e, &of, 4)
		if e.Points != tc.want || e.Why != tc.why || (e.Verdict == history.Pass) != (e.Points == 10) {
			t.Errorf("%s of %v: %v points, %s, %q\nwant %v, %q", tc.credit, tc.runs, e.Points, e.Verdict, e.Why, tc.want, tc.why)
		}
	}
}

// A promise that needs another one counts only where that one held too, and the reason is the other's.
func TestGuaranteeFailsIfItsPrerequisiteIsViolated(t *testing.T) {
	run := &labs.Run{
		History: &history.History{Ops: []history.Op{{Outcome: history.OK}}},
		Judged: []labs.Judged{
			{ID: "L1", Result: history.Refuted(nil, "a read was stale")},
			{ID: "D1", Result: history.Passed("all were served")},
		},
	}
	g := &Grader{Assignment: &Assignment{}}
	if f := g.find(&Task{}, run, "D1"); f.verdict != history.Pass {
		t.Errorf("by itself it is %v", f)
	}
	f := g.find(&Task{Needs: "L1"}, run, "D1")
	if f.verdict != history.Fail || f.id != "L1" || !strings.Contains(f.why, "L1 was violated, and D1 earns no points without it: a read was stale") {
		t.Errorf("where it needs L1 it is %v", f)
	}
}

func TestMissingBuildToolIsAGraderError(t *testing.T) {
	b := Build{Run: Command{"go", "version"}, Tools: List{"no-such-compiler"}}
	if _, why, err := b.Make(t.Context(), t.TempDir(), nil, nil); err == nil || why != "" {
		t.Errorf("got %q, %v", why, err)
	}
}

func TestBuildMustNotReplaceItsFolder(t *testing.T) {
	root, other := t.TempDir(), t.TempDir()
	if err := os.WriteFile(filepath.Join(other, "node.bin"), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	replace := func(context.Context, string, []string, []string) (string, error) {
		if err := os.Remove(root); err != nil {
			return "", err
		}
		return "", os.Symlink(other, root)
	}
	b := Build{Run: Command{"go"}, Program: Command{"node.bin"}, Time: time.Minute}
	if command, why, err := b.Make(t.Context(), root, nil, replace); command != nil || why == "" || err != nil {
		t.Errorf("got %q, %q, %v", command, why, err)
	}
}
