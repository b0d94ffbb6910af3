package course_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"faultlab/internal/rotation"
	"faultlab/labs"
	"faultlab/labs/designs/queue"
	"faultlab/labs/grade"
	"faultlab/labs/maelstrom"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/sim"
)

// thorough grades with all public seeds, and with secret ones, which takes minutes. make test-slow sets it.
var thorough = os.Getenv("LAB_SLOW") != ""

func testKey() []byte { return []byte("test key " + os.Getenv("LAB_KEY")) }

// assignment is one of the course with its lab. What students would be shown is left out, and in short tests all seeds but one.
func assignment(t *testing.T, name string) *grade.Grader {
	t.Helper()
	g := wholeAssignment(t, name)
	if !thorough {
		g.Seeds.Public = g.Seeds.Public[:1]
	}
	return g
}

// wholeAssignment is like [assignment], but keeps all public seeds.
func wholeAssignment(t *testing.T, name string) *grade.Grader {
	t.Helper()
	dir := t.TempDir()
	for path, text := range courseFiles() {
		if file, ours := strings.CutPrefix(path, "go/"+name+"/"); ours {
			if err := os.WriteFile(filepath.Join(dir, file), text, 0o666); err != nil {
				t.Fatal(err)
			}
		}
	}
	a, err := grade.Read(filepath.Join(dir, "assignment.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	a.Show = grade.Show{Public: grade.ShowPoints, Secret: grade.ShowPoints}
	for _, l := range append(maelstrom.Labs(), queue.Lab()) {
		if l.Name == a.Lab {
			if err := a.Fits(l); err != nil {
				t.Fatal(err)
			}
			return &grade.Grader{Assignment: a, Lab: l}
		}
	}
	t.Fatalf("there is no lab %s", a.Lab)
	return nil
}

// everythingDir is the folder of [everything], or "" if no test has needed that program.
var everythingDir string

// everything is one program that is each starter and each solution, and can be told to make mistakes: it is compiled once,
// and takes the name of a starter or solution and that of a mistake.
var everything = sync.OnceValues(func() (string, error) {
	dir, err := os.MkdirTemp("", "course-")
	if err != nil {
		return "", err
	}
	everythingDir = dir
	files := below("solutions/1-echo")
	delete(files, "main.go")
	mains := ""
	for i, name := range assignments[:7] {
		for _, folder := range []string{"go/", "solutions/"} {
			text := below(folder + name)["main.go"]
			for _, c := range changes[name] {
				switch {
				case folder == "go/":
				case strings.Count(text, c.from) == 1:
					text = strings.Replace(text, c.from, c.to, 1)
				case strings.Count(files["node.go"], c.from) == 1:
					files["node.go"] = strings.Replace(files["node.go"], c.from, c.to, 1)
				default:
					return "", fmt.Errorf("%s: %q does not stand there once", name, c.from)
				}
			}
			own := fmt.Sprintf("main%s%d", strings.Trim(folder, "/"), i+1)
			files[own+".go"] = strings.Replace(text, "func main()", "func "+own+"()", 1)
			mains += fmt.Sprintf("\t%q: %s,\n", folder+name, own)
		}
	}
	files["wrong.go"] = wrongGo + "\nvar mains = map[string]func(){\n" + mains + "}\n"
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			return "", err
		}
	}
	program := filepath.Join(dir, "node.bin")
	return program, gosim.Build(context.Background(), gosim.BuildOptions{Dir: dir, Args: []string{"-o", program, "."}})
})

func TestMain(m *testing.M) {
	status := m.Run()
	os.RemoveAll(everythingDir)
	os.Exit(status)
}

// below are the files of the course in a folder.
func below(folder string) map[string]string {
	files := map[string]string{}
	for path, text := range courseFiles() {
		if name, ours := strings.CutPrefix(path, folder+"/"); ours {
			files[name] = string(text)
		}
	}
	return files
}

// earned is what a starter or solution earns, with a mistake if one is named.
func earned(t *testing.T, g *grade.Grader, words ...string) *grade.Grade {
	t.Helper()
	needSimulator(t)
	program, err := everything()
	if err != nil {
		t.Fatal(err)
	}
	got, err := g.Grade(t.Context(), builtProgram(append([]string{program}, words...)...))
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// A starter is a program that runs, and is worth nothing yet.
func TestStartersEarnNoPoints(t *testing.T) {
	for _, name := range assignments[:7] {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := assignment(t, name)
			g.Tasks = g.Tasks[:1]
			got := earned(t, g, "go/"+name)
			if got.Points != 0 || strings.Contains(got.Tasks[0].Earned[0].Why, "violated") {
				t.Errorf("%v points: %+v", got.Points, got.Tasks[0].Earned)
			}
		})
	}
}

func TestSolutionsEarnFullPointsAndMutantsLosePoints(t *testing.T) {
	turns := 0
	run := func(name string, f func(t *testing.T)) {
		turns++
		t.Run(name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turns, rotation.Cycle)
			t.Parallel()
			f(t)
		})
	}
	for _, name := range assignments[:7] {
		run(name+"/solution", func(t *testing.T) {
			g := assignment(t, name)
			if thorough {
				g.Key = testKey()
			}
			if got := earned(t, g, "solutions/"+name); got.Points != 100 {
				t.Errorf("the solution earns %v of 100 points: %+v", got.Points, got.Tasks)
			}
		})
		if len(mistakes[name]) < 5 {
			t.Errorf("%s has %d wrong programs, want at least five", name, len(mistakes[name]))
		}
		for _, m := range mistakes[name] {
			run(name+"/"+m.name, func(t *testing.T) {
				g := wholeAssignment(t, name)
				got := earned(t, g, "solutions/"+name, m.name)
				if got.Points > m.points || thorough { // the secret search is long if it finds no violation
					g.Key = testKey()
					got = earned(t, g, "solutions/"+name, m.name)
				}
				if got.Points != m.points {
					t.Errorf("it earns %v points, want %v: %+v", got.Points, m.points, got.Tasks)
				}
				t.Logf("the search, with secret seeds %t: %s", g.Key != nil, got.Tasks[len(got.Tasks)-1].Earned[0].Why)
			})
		}
	}
}

func TestTheReplicatedStoreDeductsPointsForMistakesOfRaft(t *testing.T) {
	if !thorough {
		t.Skip("make test-slow runs this test")
	}
	source, err := os.ReadFile("../maelstrom/testdata/raft/raft.go")
	if err != nil {
		t.Fatal(err)
	}
	text, dir := string(source), t.TempDir()
	for _, c := range raftChanges {
		if strings.Count(text, c.from) != 1 {
			t.Fatalf("%q does not occur once in raft.go", c.from)
		}
		text = strings.Replace(text, c.from, c.to, 1)
	}
	for name, text := range map[string]string{"main.go": text, "go.mod": below("go/1-echo")["go.mod"]} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	program := goProgram(t, dir).Command[0]
	for turn, name := range append([]string{"none"}, raftMistakes...) {
		t.Run(name, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, rotation.Cycle)
			g := wholeAssignment(t, "7-replicated-store")
			g.Key = testKey()
			points, lost := losses(t, g, builtProgram(program, name))
			if (points == correct) != (name == "none") {
				t.Errorf("it earns %v points", points)
			}
			t.Log(points, lost)
		})
	}
}

func TestHuntPlansEarnPointsForCaughtBugs(t *testing.T) {
	solution := below("solutions/8-hunt")["plan.yaml"]
	without := func(kind string) string {
		lines := slices.DeleteFunc(strings.Split(solution, "\n"), func(l string) bool { return strings.Contains(l, "{kind: "+kind+",") })
		return strings.Join(lines, "\n")
	}
	one := "  - {kind: kill, form: one, at: 2s, for: 2s, nodes: [a1]}\n"
	for turn, c := range []struct {
		title, plan string
		most        float64 // points; a plan that lacks no bug must earn them all
		lacks       string  // a bug that is not caught; only this is tried in short tests
	}{
		{"the solution", solution, 100, ""},
		{"the starter", below("go/8-hunt")["plan.yaml"], 0, "ack-before-sync"},
		{"no fault", "format: 1\nfaults: []\n", 0, "mirror-uncommitted"},
		{"more faults than may be", "format: 1\nfaults:\n" + strings.Repeat(one, 5), 0, "ack-before-sync"},
		{"nobody loses power", without("power-loss"), 80, "ack-before-sync"},
		{"nothing comes twice", without("duplicate"), 75, "mirror-skips"},
	} {
		t.Run(c.title, func(t *testing.T) {
			rotation.SkipUnlessDue(t, turn, rotation.Cycle)
			t.Parallel()
			plan, err := nemesis.ReadPlan(strings.NewReader(c.plan))
			if err != nil {
				t.Fatal(err)
			}
			g := wholeAssignment(t, "8-hunt")
			if c.lacks != "" && !thorough {
				g.Hunt.Bugs = slices.DeleteFunc(g.Hunt.Bugs, func(b grade.Point) bool { return b.Name != c.lacks })
				c.most = 0
			}
			got, err := g.Catch(context.Background(), grade.Program{On: "sim", Start: func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
				return func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
			}}, plan, nil)
			if err != nil || got.Points > c.most || c.lacks == "" && got.Points < c.most {
				t.Fatalf("%v points, with a bound of %v: %v %+v", got.Points, c.most, err, got)
			}
			for _, bug := range got.Tasks[0].Earned {
				if bug.ID == c.lacks && bug.Points > 0 {
					t.Errorf("%s earns %v points without the fault that exposes it", bug.ID, bug.Points)
				}
			}
		})
	}
}
