//go:build linux && (amd64 || arm64)

package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/maelstrom"
)

func TestBuildGoTestsWithRacesAndLeaks(t *testing.T) {
	var r gotest.Results
	out := goLab(t, "go test -C ../../testdata/concurrency ./... -race --leaks --seeds 6 --format json", Failed)
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatal(err)
	}
	count := 0
	for p, test := range r.All() {
		want := map[string]string{
			"races": `^data race between an earlier [a-z ]+ \(\w+_test.go:\d+\) and this [a-z ]+ \(\w+_test.go:\d+\)$`,
			"leaks": `^it leaves \d goroutines? blocked for good, at \w+_test.go:\d+`,
		}[filepath.Base(p.ImportPath)]
		switch count++; {
		case want == "" && test.Verdict == history.Pass:
		case want == "" && test.Verdict == history.Undetermined && strings.HasPrefix(test.Name, "TestAlive"): // its goroutines never end
		case want == "" || test.Verdict != history.Fail:
			t.Errorf("%s %s", test.Name, test.Rate())
		case !regexp.MustCompile(want).MatchString(test.Groups[0].Reason):
			t.Errorf("%s: %s", test.Name, test.Groups[0].Reason)
		}
	}
	if count != 89 {
		t.Errorf("%d tests ran", count)
	}
	const counter = "go test -C ../../testdata/concurrency ./races -run CounterIncrement "
	first := goLab(t, counter+"-race", Failed, "earlier write by another goroutine: concurrency/races.TestCounterIncrement")
	if again := goLab(t, counter+"-race", Failed); again != first {
		t.Errorf("one seed printed\n%s\nand then\n%s", first, again)
	}
	goLab(t, counter+"-race=effects", Held, "note: seed 1: a data race happened")
	goLab(t, counter+"-race -racepkg std,concurrency/leaks", Held) // with std, the compiled library is reused
	goLab(t, "go test -C ../../testdata/concurrency ./_limits -race", Unknown, "may have missed races: it tells only 8,192")
	goLab(t, counter+"-race=sometimes", Usage, "expected true, false or effects")
	goLab(t, "go test -C ../../testdata/concurrency ./leaks -run DoubleLock", Held, "note: seed 1: it leaves 1 goroutine blocked")
}

func TestBuildGoTestsIsNotWeakerThanGoTest(t *testing.T) {
	inGoModule(t)
	t.Setenv("INTEGRATION", "1")
	t.Setenv("DATABASE", "secret")
	const weaker = "go test ./_more/weaker -run "
	goLab(t, weaker+"LostUpdate --seeds 20", Failed, "after a data race", "an update was lost", "-race=effects")
	goLab(t, weaker+"LostUpdate -race=false", Held)
	goLab(t, weaker+"WithoutGo", Unknown, "TestSkipWithoutGo skipped itself", "lacks the program go")
	goLab(t, weaker+"WithoutVariables", Unknown, `add --env INTEGRATION="$INTEGRATION" --env DATABASE="$DATABASE"`)
	goLab(t, weaker+"WithoutVariables --env INTEGRATION=1 --env DATABASE=x", Failed, "a bug")
	goLab(t, weaker+"Everywhere|Nothing", Held, "1 passed, 1 skipped")
}

func TestBuildGoTestsWhoseMachineDependsOnTheSeed(t *testing.T) {
	inGoModule(t)
	const machine = "go test ./_more/machine "
	goLab(t, machine+"--seeds 30 -run Correct", Held)
	for _, name := range []string{"SameSecond", "OneCPU"} {
		if out := goLab(t, machine+"--seeds 30 -run "+name, Failed); strings.Contains(out, "30 of 30") {
			t.Errorf("%s fails with every seed", name)
		}
	}
	goLab(t, machine+"--seeds 30 -run OneCPU -cpu 1", Held)
	goLab(t, machine+"--seeds 30 -run OneCPU|SameSecond --machine fixed", Held)
	goLab(t, machine+"--seeds 30 -run OneCPU --save cpus", Failed)
	goLab(t, "regress cpus", Failed)
	const saved = "cpus/machine-TestOneCPU.yaml" // earlier versions wrote no --machine
	put(t, saved, strings.Replace(contents(t, saved), ", --machine, seeded", "", 1))
	goLab(t, "regress cpus", Held)
	goLab(t, machine+"-run LeakBesideManyTickers --leaks", Failed, "1 goroutine blocked for good")
	goLab(t, machine+"-run Correct --seeds 5 -race=effects -cover", Held)
	goLab(t, machine+"--seeds 30 -run SameSecond --date 2027-03-01", Held)
	goLab(t, machine+"--seeds 30 -run ShortSleep", Held)
	goLab(t, machine+"-run Unfinished", Failed, "seed 1: machine_test.go:", "the reason")
	goLab(t, machine+"-run LostUpdate -race=effects --seeds 10", Failed, "an update was lost")

	goLab(t, machine+"--seeds 60 -run ShortSleep --starve --store runs --save regress", Failed, "it needed a stall of")
	goLab(t, "regress regress", Failed, "it needed a stall of")
	logs, _ := filepath.Glob("runs/go-test/*/example.com/gotests/_more/machine/*.log")
	folders, _ := filepath.Glob("runs/go-test/*-1-to-60")
	if len(logs) != 1 || len(folders) != 1 {
		t.Fatalf("the store has the logs %q in %q", logs, folders)
	}
	if out := goLab(t, "replay "+logs[0], Failed); !strings.Contains(out, contents(t, logs[0])) {
		t.Errorf("the replay printed\n%s", out)
	}
	goLab(t, "explain "+folders[0], Failed, "the last switches between goroutines", "to machine_test.go:", "(sleep)")
	goLab(t, "replay --trace "+folders[0], Usage, "--trace does not apply")
	results := filepath.Join(folders[0], gotest.ResultsFile)
	put(t, results, strings.Replace(contents(t, results), "--starve", "-toolexec=false", 1))
	goLab(t, "replay "+folders[0], Usage, "--allow-host-access")

	goLab(t, machine+"-run Correct --seeds 30 -coverprofile cover.out", Held, "coverage: 75.0% of 4 statements")
	if profile := contents(t, "cover.out"); !strings.HasPrefix(profile, "mode: set\nexample.com/gotests/_more/machine/") {
		t.Errorf("the profile is\n%s", profile)
	}
}

func TestBuildGoTestsAndRemoveTheFoldersOfAKilledRun(t *testing.T) {
	inGoModule(t)
	temp := t.TempDir()
	t.Setenv("GOTMPDIR", temp)
	for _, name := range []string{"lab-go-test-1", "lab-build-2"} {
		if err := os.Mkdir(filepath.Join(temp, name), 0o777); err != nil {
			t.Fatal(err)
		}
		put(t, filepath.Join(temp, name, ":claim"), "")
	}
	goLab(t, "go test ./other/good", Held)
	if left, _ := os.ReadDir(temp); len(left) > 0 {
		t.Errorf("%s was left behind", left[0].Name())
	}
}

// A recordingObserver records when it is called.
type recordingObserver struct{ calls []string }

func (o *recordingObserver) Output(_ *gotest.Package, t *gotest.Test, _ []gotest.Line, _ bool) {
	o.calls = append(o.calls, "output "+t.Name)
}

func (o *recordingObserver) Finished(_ *gotest.Package, t *gotest.Test) {
	o.calls = append(o.calls, "finished "+t.Name)
}

func TestBuildGoTestsWhoseOutputPrecedesLaterSeeds(t *testing.T) {
	inGoModule(t)
	flags := goTestFlagsOf(t, "./other/good", "-v")
	suite, err := gotest.Build(t.Context(), flags)
	if err != nil {
		t.Fatal(err)
	}
	defer suite.Close()
	o := &recordingObserver{}
	progress := func(_ *gotest.Test, seed uint64) {
		if seed == 2 && len(o.calls) < 2 {
			o.calls = append(o.calls, "seed 2")
		}
	}
	if _, err := suite.Run(t.Context(), gotest.Options{Flags: flags, Seed: 1, Seeds: 2, Observer: o, Progress: progress}); err != nil {
		t.Fatal(err)
	}
	if got := strings.Join(o.calls, ", "); got != "output TestSamePackageName, seed 2, finished TestSamePackageName" {
		t.Error(got)
	}
}

func TestBuildAServerWithAnUnlockedMap(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../testdata/unlocked")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(dir, "none"))
	const run = "run compose.yaml --on sim --nemesis none --time 3s --calm 1s "
	goLab(t, run+"--set race=false", Held)
	goLab(t, run+"--set race=true", Failed, "data race between an earlier", "by another goroutine: main.main.func1")
	goLab(t, "replay --exact", Failed, "the replay has the same bytes")
	goLab(t, run+"--set race=effects", Failed, "valid-reads was violated")
	goLab(t, run+"--set race=often", Usage, "true, false or effects")

	put(t, "server/limit.go", `package main
		import "time"
		var cells [9000]int
		var _ = time.AfterFunc(2*time.Second, func() { for i := range cells { go func() { cells[i]++ }() } })`)
	goLab(t, run+"--set race=effects --time 9s", Failed, "db reported that the race detector may have missed races")
	goLab(t, "check", Failed)
}

func TestBuildANodeThatReachesALimitOfTheRaceDetector(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../../labs/maelstrom/start/go")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	put(t, "limit.go", `package main
		var cells [9000]int
		func init() { for i := range cells { go func() { cells[i]++ }() } }`)
	goLab(t, "build -race -o node .", Held)
	run := strings.Fields("run echo --bin ./node --nodes 1 --time 5s --nemesis none")
	status, out, errs := labOf(t, t.Context(), maelstrom.EchoLab(), terminal.Screen{Width: 80}, run...)
	if status != Unknown {
		t.Fatalf("status %d:\n%s%s", status, out, errs)
	}
	logs, _ := filepath.Glob("store/latest/nodes/*/log")
	if len(logs) != 1 {
		t.Fatalf("logs: %q", logs)
	}
	wantAll(t, contents(t, logs[0]), "the race detector may have missed races")
}
