//go:build linux && (amd64 || arm64)

package cli

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/cmd/internal/junit"
	"faultlab/labs"
	"faultlab/nodes/cluster/gosim"
)

const goSetFile = `name: goset
services:
  db: {x-lab-go: bin/goset, volumes: [/data], environment: {SYNC: "${sync:-yes}"}}
  other: {x-lab-go: bin/other, volumes: [/data], environment: {SYNC: "yes", NAME: "${name:-world}"}}
x-lab:
  workload: set
  client: bin/goset
  nodes: [db]
  rate: 20
  concurrency: 2
  consistency: strong
  recover_within: 5s
  set: {sync: "yes", name: world}
`

const (
	passingGoRun = "lab run compose.yaml --on sim --nemesis kill --time 8s --calm 3s"
	losingGoRun  = "lab run compose.yaml --plan plan.yaml --time 20s --calm 3s --set sync=no"
)

const losingPlan = `format: 1
faults:
  - {kind: pause, form: one, at: 1s, for: 1s, nodes: [db]}
  - {kind: kill, form: one, at: 4s, for: 1s, nodes: [other]}
  - {kind: power-loss, form: one, at: 8s, for: 1s, nodes: [db]}
  - {kind: pause, form: one, at: 12s, for: 1s, nodes: [other]}
  - {kind: kill, form: one, at: 16s, for: 1s, nodes: [db]}
`

// TestBuildAndSimulateGoServices builds testdata/goset once for all its subtests. No Docker engine is available to them.
func TestBuildAndSimulateGoServices(t *testing.T) {
	build := func(name, flags string) string {
		path := filepath.Join(t.TempDir(), name)
		o := gosim.BuildOptions{Args: []string{"-ldflags=-w " + flags, "-o", path}, Packages: []string{"../../testdata/goset"}}
		if err := gosim.Build(t.Context(), o); err != nil {
			t.Fatal(err)
		}
		return path
	}
	program, changed := build("goset", ""), build("changed", "-X main.greeting=howdy")
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "none"))
	for _, test := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"a run replays byte for byte", testGoReplay},
		{"a replay that diverges says where and why", func(t *testing.T) { testGoDivergence(t, changed) }},
		{"a replay stops and shows goroutines and calls", testGoStop},
		{"a failed start-up is saved and replays", testGoFailedStart},
		{"no value of the environment is printed or saved", testGoSecrets},
		{"a costly start-up gives longer runs", testGoCostlyStart},
		{"a panic is shown with its stack", testGoPanic},
		{"a campaign loses no seed when a worker is killed", testGoCampaign},
		{"parts of a set add up", testGoSets},
		{"a failure shrinks to a regression", testGoShrink},
		{"an interrupt leaves no process", testGoInterrupt},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			put(t, "compose.yaml", goSetFile)
			put(t, "plan.yaml", losingPlan)
			install(t, program, "bin/goset")
			install(t, program, "bin/other")
			test.run(t)
		})
	}
}

// install makes path a link to a program.
func install(t *testing.T, program, path string) {
	t.Helper()
	os.Remove(path)
	os.MkdirAll(filepath.Dir(path), 0o777)
	if err := os.Link(program, path); err != nil {
		t.Fatal(err)
	}
}

// typeGo types a command line, checks its exit status and the width of its prose, and returns all output.
func typeGo(t *testing.T, want int, line string) string {
	t.Helper()
	out := typeWith(t, t.Context(), nil, want, line)
	for l := range strings.Lines(out) {
		unbreakable := strings.Contains(l, "store/") || strings.Contains(l, "repeat it:") || strings.HasPrefix(l, "lab: ")
		if len([]rune(l)) > 81 && !unbreakable && !strings.Contains(line, "--format") {
			t.Errorf("%s: this line is wider than 80 columns:\n%s", line, l)
		}
	}
	return out
}

func contentOf(t *testing.T, path ...string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func testGoReplay(t *testing.T) {
	out := typeGo(t, Held, passingGoRun)
	dir := lineAfter(t, out, "run folder:")
	if strings.Count(out, "uselib") != 1 {
		t.Errorf("the unsupported call is not named once:\n%s", out)
	}
	merged := contentOf(t, dir, labs.MergedLogFile)
	wantAll(t, merged, "other | hello world", "db | hello", "FAULT | fault 1, kill", ": no connection to db")
	var times []float64
	for line := range strings.Lines(merged) {
		at, err := strconv.ParseFloat(strings.Fields(line)[0], 64)
		if times = append(times, at); err != nil || !slices.IsSorted(times) {
			t.Fatalf("the merged log is not in the order of time at %q", line)
		}
	}
	wantAll(t, typeGo(t, Held, "lab replay --exact"), "the replay has the same bytes as the saved run")
	wantAll(t, typeGo(t, Held, "lab check "+dir), "the same results as in the saved run")
	var results labs.Results
	if err := json.Unmarshal([]byte(typeGo(t, Held, "lab check --format json")), &results); err != nil || results.On != "sim" {
		t.Errorf("the results are on %q: %v", results.On, err)
	}

	put(t, "drawn.yaml", typeGo(t, Held, passingGoRun+" --print-plan"))
	planned := lineAfter(t, typeGo(t, Held, "lab run compose.yaml --plan drawn.yaml --time 8s --calm 3s"), "run folder:")
	if contentOf(t, planned, "history.jsonl") != contentOf(t, dir, "history.jsonl") {
		t.Error("the printed plan gives another history than its seed")
	}
}

func testGoDivergence(t *testing.T, changed string) {
	dir := lineAfter(t, typeGo(t, Held, "lab run compose.yaml --nemesis none --time 4s --calm 3s"), "run folder:")
	diverges := func(flags string, want ...string) {
		t.Helper()
		out := typeGo(t, Failed, "lab replay --exact "+dir+flags)
		wantAll(t, out, append(want, "first difference in merged.log", "other | hello world")...)
	}
	diverges(" --set name=there", "first on other", "other | hello there", "likely cause: --set has changed the setup of other")

	put(t, "compose.yaml", strings.Replace(goSetFile, "${name:-world}", "again", 1))
	diverges("", "other | hello again", "likely cause: the command, environment or mounted files of other have changed")
	wantAll(t, typeGo(t, Held, "lab replay --stop-at 5s "+dir), "the replay diverged")

	put(t, "compose.yaml", strings.Replace(goSetFile, "rate: 20", "rate: 20\n  timeout: 1s", 1))
	install(t, changed, "bin/other")
	diverges("", "other | howdy world", "the binary of other has changed", "x-lab section of the compose file")

	put(t, "compose.yaml", goSetFile)
	install(t, "bin/goset", "bin/other")
	saved := filepath.Join(dir, labs.MergedLogFile)
	put(t, saved, strings.Replace(contentOf(t, saved), "hello world", "hello earth", 1))
	diverges("", "other | hello earth", "NOT deterministic")
}

func testGoStop(t *testing.T) {
	dir := lineAfter(t, typeGo(t, Failed, losingGoRun), "run folder:")
	out := typeGo(t, Held, "lab replay --stop-at 6.5s --trace")
	wantAll(t, out, "3 sleep main.idle (main.go:", "other: not running", "the replay matches the saved run")
	wantAll(t, contentOf(t, lineAfter(t, out, "goroutines:")), "=== db at 6.5s", "[sleep]: time.Sleep(")
	calls := contentOf(t, lineAfter(t, out, "system calls:"))
	if !regexp.MustCompile(`(?m)^6\.\d+ db \| write\(\d+</data/set>, "\d+\\n"\) = \d$`).MatchString(calls) {
		t.Errorf("the trace lacks the writes of the server:\n%s", calls)
	}
	if regexp.MustCompile(`(?m)^6\.[6-9]`).MatchString(calls) {
		t.Error("the trace goes on after the stop")
	}
	if out := typeGo(t, Held, "lab replay --stop-at 1s --node other --verbose"); strings.Contains(out, "db:") {
		t.Errorf("--node did not select a node:\n%s", out)
	} else {
		wantAll(t, out, "3 goroutines in state sleep: time.Sleep (", "created by main.serve")
	}
	wantAll(t, typeGo(t, Failed, "lab replay --trace --node other "+dir), "the same bytes as the saved run")
	if calls := contentOf(t, dir, traceFile); strings.Contains(calls, " db | ") || !strings.Contains(calls, "uselib() = -1") {
		t.Errorf("the trace of one node is:\n%s", calls)
	}
	for flags, want := range map[string]string{
		"--stop-at 1h": "the run lasted", "--stop-at -1s": "the run lasted", "--stop-at 1s --node bd": "did you mean db?",
		"--node db": "needs --stop-at or --trace", "--stop-at 1s --exact": "gives no verdict",
	} {
		wantAll(t, typeGo(t, Usage, "lab replay "+flags), want)
	}
	typeGo(t, Held, "lab run register --nemesis none --time 3s")
	wantAll(t, typeGo(t, Usage, "lab replay --stop-at 1s"), "only to Linux programs")
}

func testGoPanic(t *testing.T) {
	const run = "lab run compose.yaml --nemesis none --time 2s --calm 3s --set name=panic"
	out := typeGo(t, Failed, run+" --format text --format junit=lab.xml")
	wantAll(t, out, "node other broke", "panic: planted", "main.tick (main.go:")
	wantAll(t, contentOf(t, lineAfter(t, out, "report:")), "<pre>main.tick")
	var suite junit.Suite
	if err := xml.Unmarshal([]byte(contentOf(t, "lab.xml")), &suite); err != nil || suite.Failures != 1 {
		t.Errorf("JUnit has %d failures: %v", suite.Failures, err)
	}
	wantAll(t, contentOf(t, "lab.xml"), "main.tick")
	wantAll(t, typeGo(t, Failed, "lab check"), "main.tick (main.go:")
	wantAll(t, typeGo(t, Failed, run+" --seeds 2"), "The run with seed 1 failed", "main.tick (main.go:")
}

func testGoSets(t *testing.T) {
	const set = "lab run compose.yaml --on sim --nemesis power-loss:all --time 8s --calm 3s --set sync=no --seeds 4"
	out := typeGo(t, Failed, set+" --part 1/2 --store parts")
	if strings.Count(out, "uselib") != 1 {
		t.Errorf("the unsupported call is not named once:\n%s", out)
	}
	inSet := filepath.Dir(lineAfter(t, out, "report:"))
	if disks, _ := filepath.Glob(filepath.Join(inSet, "nodes", "*", "disk")); disks != nil {
		t.Errorf("a set has saved disks: %v", disks)
	}
	alone := lineAfter(t, typeGo(t, Failed, lineAfter(t, out, "repeat it:")), "run folder:")
	if contentOf(t, alone, labs.MergedLogFile) != contentOf(t, inSet, labs.MergedLogFile) {
		t.Error("the printed command does not repeat the run of the set")
	}
	typeGo(t, Failed, set+" --part 2/2 --store parts")
	wantAll(t, typeGo(t, Failed, "lab summary parts"), "seeds 1 to 4: 4 runs")
}

func testGoShrink(t *testing.T) {
	next := lineAfter(t, typeGo(t, Failed, losingGoRun), "next:")
	out := typeGo(t, Failed, next+" --attempts 10 --save regress/lost")
	wantAll(t, out, "faults from 5 to 1", "fresh seeds hit the bug")
	wantAll(t, typeGo(t, Failed, lineAfter(t, out, "repeat it:")), "the same bytes as the saved run")
	wantAll(t, contentOf(t, "regress/lost.yaml"), "on: sim", "kind: power-loss", `date: "2026-01-01"`, "machine: ")
	wantAll(t, typeGo(t, Failed, "lab regress regress"), "1 fail")
	wantAll(t, typeGo(t, Held, "lab regress regress --set sync=yes"), "1 pass")

	put(t, "compose.yaml", strings.Replace(goSetFile, "${sync:-yes}", "yes", 1))
	wantAll(t, typeGo(t, Held, next), "does not occur")
}

func testGoInterrupt(t *testing.T) {
	children := func() (found []string) {
		lists, _ := filepath.Glob("/proc/self/task/*/children")
		for _, path := range lists {
			text, _ := os.ReadFile(path) // the thread may have ended
			found = append(found, strings.Fields(string(text))...)
		}
		return found
	}
	if _, err := os.Stat("/proc/thread-self/children"); err != nil {
		t.Skip("this Linux does not list the children of a process")
	}
	before := len(children())
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		for len(children()) < before+4 && ctx.Err() == nil { // both servers and some clients
			time.Sleep(time.Millisecond)
		}
		interrupt()
	}()
	wantAll(t, typeWith(t, ctx, nil, Unknown, "lab run compose.yaml --nemesis none --time 1h --seeds 4"), "interrupted")
	if left := children(); len(left) > before {
		t.Errorf("processes %v are left", left)
	}
}
