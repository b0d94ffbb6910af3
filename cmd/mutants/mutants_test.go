package main

import (
	"bytes"
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/cmd/internal/mutation"
	"faultlab/cmd/mutants/mutant"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

var tiny = subject{"tiny", []string{"cmd/mutants/testdata/tiny"}}

func tinyMeasure(t *testing.T, out *bytes.Buffer) measure {
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	return measure{
		root: root, program: "./cmd/mutants/testdata/tiny/run", scratch: t.TempDir(), marks: "cmd/mutants/testdata/harmless.txt",
		number: 100, processors: 2, progress: func(string) {}, out: out, list: true,
		trial: mutant.Trial{Seed: 2, Seeds: 2, Limits: mutant.Limits{Still: 100 * time.Millisecond, Run: time.Second, Memory: 1 << 30}},
	}
}

// Every mistake there is in a package of two functions, and what becomes of it.
func TestMutantsOfATinyPackage(t *testing.T) {
	source := filepath.Join("testdata", "tiny", "tiny.go")
	before, err := os.ReadFile(source)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	m := tinyMeasure(t, &out)
	scores, err := m.run(t.Context(), []subject{tiny})
	if err != nil {
		t.Fatal(err)
	}
	want, err := os.ReadFile(filepath.Join("testdata", "tiny.txt"))
	if err != nil || out.String() != string(want) {
		t.Errorf("%v; it said\n%s", err, out.String())
	}
	if len(scores) != 1 || scores[0].drawn == 0 {
		t.Errorf("scores are %+v", scores)
	}
	var again bytes.Buffer
	alone := tinyMeasure(t, &again)
	alone.processors = 1
	if _, err := alone.run(t.Context(), []subject{tiny}); err != nil || again.String() != out.String() {
		t.Errorf("%v; on one processor it said\n%s", err, again.String())
	}
	if after, err := os.ReadFile(source); err != nil || !bytes.Equal(after, before) {
		t.Errorf("the source changed: %v", err)
	}

	program := filepath.Join(m.scratch, "mutants.exe")
	endless := m.trial
	endless.Lab, endless.Seeds, endless.Limits = "tiny", 1e9, mutant.Limits{Still: time.Hour, Run: time.Hour, Memory: 1 << 40}
	t.Run("an interrupt ends a trial", func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		if _, err := try(ctx, program, 1, endless); err != context.DeadlineExceeded {
			t.Errorf("the error is %v", err)
		}
	})
	t.Run("a trial does not outlive who started it", func(t *testing.T) {
		argument, err := json.Marshal(endless)
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), program, trialWord, string(argument)) // its standard input has ended
		if err := cmd.Run(); cmd.ProcessState.ExitCode() != 1 {
			t.Errorf("the error is %v", err)
		}
	})
}

func TestHarmlessMarkRequiresReason(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"a.go f: x -> y\n\tIt is never read.\n", ""},
		{"\ufeffa.go:3 f: x  -> y  # unknown verdicts: R1\r\n\r\n    It is never read.\r\n", ""},
		{"a.go f: x -> y\n", "marks:1: this entry has no reason; say why the mutant is harmless on the next line, indented"},
		{"# marks\n\tIt is never read.\n", "marks:2: this indented reason does not follow a mutant"},
		{"a.go f: x -> y\n\tOne.\na.go:7 f: x -> y\n\tTwo.\n", "marks:3: this entry duplicates the one at marks:1"},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "marks"), []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		marks, err := readMarks(dir, "marks")
		switch {
		case c.want != "":
			if err == nil || err.Error() != c.want {
				t.Errorf("%q: the error is %v", c.text, err)
			}
		case err != nil || len(marks) != 1 || marks[0].place != "a.go f: x -> y" || marks[0].reason != "It is never read.":
			t.Errorf("%q: %v, %v", c.text, marks, err)
		}
	}
}

func TestLocationPrefixMatchesWholeLineNumbers(t *testing.T) {
	for start, want := range map[string]bool{"": true, "a.go": true, "a.go:1": false, "a.go:12": true, "a.go:12 f": true, "b.go": false} {
		if begins("a.go:12 f: x -> y", start) != want {
			t.Errorf("%q: not %t", start, want)
		}
	}
}

// A trial of a real lab says the same twice, and finds a node that breaks.
func TestTrialIsDeterministicAndDetectsBrokenNode(t *testing.T) {
	lab := register.Lab()
	run := func() (all []mutant.Result) {
		err := do([]labs.Lab{lab}, mutant.Trial{Lab: lab.Name, Seed: 1, Seeds: 2, Time: 5 * time.Second, Nemesis: []string{"kill"}}, func(r mutant.Result) {
			all = append(all, r)
		})
		if err != nil {
			t.Fatal(err)
		}
		slices.SortFunc(all, func(a, b mutant.Result) int { return int(a.Seed) - int(b.Seed) })
		return all
	}
	once, again := run(), run()
	if len(once) != 2 || once[0].Caught() || once[0].History == "" || once[0].History == once[1].History || !reflect.DeepEqual(once, again) {
		t.Errorf("%+v, then %+v", once, again)
	}
	correct := lab.System.New
	lab.System.New = func(string) nodes.Node { return &breaks{Node: correct("")} }
	if broken := run(); !broken[0].Node || !strings.Contains(broken[0].Reason, "three are enough") {
		t.Errorf("with a node that breaks: %+v", broken)
	}
}

func TestPanicLocationIsExtractedFromStack(t *testing.T) {
	stack := "goroutine 1 [running]:\nruntime/debug.Stack()\n\truntime/debug/stack.go:26 +0x5e\nfaultlab/labs.Recover(0x1)\n\tfaultlab/labs/set.go:301 +0x3f\n" +
		"panic({0x1, 0x2})\n\truntime/panic.go:783 +0x132\nfaultlab/labs/designs/queue.facts(...)\n\tfaultlab/labs/designs/queue/facts.go:12 +0x1\n"
	if got := where([]byte(stack)); got != "labs/designs/queue/facts.go:12" {
		t.Errorf("it is %s", got)
	}
}

// breaks is a node that panics at the third message.
type breaks struct {
	nodes.Node
	n int
}

func (b *breaks) Receive(env nodes.Env, m nodes.Message) {
	if b.n++; b.n == 3 {
		panic("three are enough")
	}
	b.Node.Receive(env, m)
}

func TestDesignsMarksOnSharedCodeApplyOnlyToThatDesign(t *testing.T) {
	dir := t.TempDir()
	for name, place := range map[string]string{"queue.txt": "x", "cdn.txt": "x", "raftlog.txt": "y"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(sharedFolder+"/a.go f: "+place+" -> z\n\tIt is never read.\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	marks, err := readMarks(dir, "*.txt")
	if err != nil {
		t.Fatal(err)
	}
	x, y := marks[:2], marks[2:]
	queue, edge := subject{folders: []string{"nodes/designs/queue", sharedFolder}}, subject{folders: []string{"nodes/designs/edge", sharedFolder}}
	if m := applicableMark(x, queue); m == nil || m.at != "queue.txt:1" || applicableMark(x, edge) != nil || applicableMark(y, edge) == nil {
		t.Errorf("for the queue x has %v; for the edge x has %v, and y %v", m, applicableMark(x, edge), applicableMark(y, edge))
	}
}

func TestEveryHarmlessMarkMatchesMutant(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	marks, err := readMarks(root, "cmd/mutants/harmless/*.txt")
	if err != nil || len(marks) == 0 {
		t.Fatalf("%d marks, %v", len(marks), err)
	}
	folders := []string{sharedFolder}
	for _, lab := range designs.Labs() {
		folders = append(folders, nodesOf(lab))
	}
	c, err := mutation.Load(t.Context(), root, folders)
	if err != nil {
		t.Fatal(err)
	}
	_, stale := fit(marks, c.Sites)
	for _, m := range stale {
		t.Errorf("%s: no code is like this any more: %s", m.at, m.place)
	}
}
