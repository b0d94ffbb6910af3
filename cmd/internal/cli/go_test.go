//go:build linux && (amd64 || arm64)

package cli

import (
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/testdata/register"
)

// inGoModule changes to a copy of testdata/gotests.
func inGoModule(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("../../testdata/gotests")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
}

// goLab runs a command line whose words have no spaces, and returns its output. It checks the exit status, and that the
// output has the texts in any wrapping.
func goLab(t *testing.T, line string, status int, texts ...string) string {
	t.Helper()
	got, out, errs := lab(t, strings.Fields(strings.ReplaceAll(strings.TrimPrefix(line, "./lab "), "'", ""))...)
	if got != status {
		t.Fatalf("%s: exit status %d, want %d\n%s%s", line, got, status, out, errs)
	}
	for _, text := range texts {
		if !strings.Contains(strings.Join(strings.Fields(out+errs), " "), text) {
			t.Errorf("%s: the output lacks %q\n%s%s", line, text, out, errs)
		}
	}
	return out
}

// TestFlaky fails with about 13% of seeds. Each change of its binary moves those seeds, and 60 seeds miss them in one of
// 4,000 builds.
func TestBuildAndRunGoTestsOfAModule(t *testing.T) {
	inGoModule(t)
	out := goLab(t, "go test ./... --seeds 60 --format json --format junit=lab.xml --format markdown=lab.md", Failed)
	var r gotest.Results
	if err := json.Unmarshal([]byte(out), &r); err != nil {
		t.Fatal(err)
	}
	got, tests := map[string]string{}, map[string]*gotest.Test{}
	for _, p := range r.Packages {
		name := strings.TrimPrefix(p.ImportPath, "example.com/gotests/")
		if len(p.Tests) == 0 {
			got[name] = p.Reason + ": " + p.BuildError
		}
		for _, test := range p.Tests {
			text := test.Verdict.String() + ": " + test.Reason
			for _, g := range test.Groups {
				text += g.Reason + "\n" + g.Excerpt
			}
			got[name+"."+test.Name], tests[test.Name] = text, test
		}
	}
	want := map[string]string{
		"bad.TestFlaky":                  `^fail: bad_test.go:\d+: goroutine 1 was first\n$`,
		"bad.TestSubtests":               `^fail: TestSubtests/fails: bad_test.go:\d+: wrong`,
		"bad.TestPanics":                 `^fail: panic: out of cheese`,
		"bad.TestHangs":                  `^fail: it hangs at bad_test.go:\d+ \(chan receive\).* 10m of virtual time.*bad.bystander`,
		"bad.TestExits":                  `^fail: .*status 3 during the test`,
		"bad.Example":                    `^fail: .*got:\ngoodbye`,
		"bad.TestExecutesItself":         `^unknown: .*doubted, because the test used child processes`,
		"bad.TestRunsGit":                `^unknown: .*used other programs \(git\)`,
		"bad.TestResolvesPublicName":     `^unknown: .*used a server outside the test \(example.com\)`,
		"bad.TestUsesSyslog":             `^unknown: .*used a server outside the test \(/dev/log\)`,
		"bad.TestPassesAfterTheOthers":   `^pass`,
		"broken":                         `^build failed: .*undefined: missing`,
		"empty":                          `^no test files`,
		"good.Example":                   `^pass`,
		"good.FuzzCorpus":                `^pass`,
		"good.TestFiles":                 `^pass`,
		"good.TestLatency":               `^pass`,
		"good.TestParallelSubtestsMeet":  `^pass`,
		"good.TestSettings":              `^pass`,
		"good.TestSkips":                 `^not-judged: .*not today`,
		"good.TestSpinsOnAnAtomic":       `^pass`,
		"good.TestSleeps":                `^pass`,
		"onlymain.TestMain":              `^fail: .*status 4`,
		"untested":                       `^build failed: .*undefined: missing`,
		"other/good.TestSamePackageName": `^pass`,
		"setup.TestNeverStarts":          `^fail: it hangs.*setup.waitForDatabase`,
	}
	for name, pattern := range want {
		if !regexp.MustCompile("(?s)" + pattern).MatchString(got[name]) {
			t.Errorf("%s: %q does not match %s", name, got[name], pattern)
		}
	}
	if len(got) != len(want) {
		t.Errorf("there are %d results, want %d", len(got), len(want))
	}
	if _, err := os.Stat("good/new.txt"); err == nil || contents(t, "good/testdata/greeting.txt") != "hello\n" {
		t.Error("a test has changed the source")
	}
	var suite junit.Suite
	if err := xml.Unmarshal([]byte(contents(t, "lab.xml")), &suite); err != nil {
		t.Fatal(err)
	}
	if counts := []int{suite.Tests, suite.Failures, suite.Errors, suite.Skipped}; !slices.Equal(counts, []int{25, 10, 4, 1}) {
		t.Errorf("JUnit counts %v tests, failures, errors and skips", counts)
	}

	flaky := tests["TestFlaky"]
	if flaky.Verdict != history.Fail || flaky.Failed == flaky.Runs || flaky.Runs != 60 {
		t.Fatalf("the flaky test %s", flaky.Rate())
	}
	if command := flaky.Groups[0].Command; !strings.Contains(contents(t, "lab.md"), command) {
		t.Errorf("the Markdown page lacks %s", command)
	}
	// The stacks of a hang have addresses and goroutine numbers, so they show whether the whole run is the same.
	hang := tests["TestHangs"].Groups[0]
	moved := t.TempDir()
	if err := os.CopyFS(moved, os.DirFS(".")); err != nil {
		t.Fatal(err)
	}
	t.Chdir(moved)
	if again := goLab(t, hang.Command, Failed); !strings.Contains(again, hang.Excerpt) {
		t.Errorf("in another folder, %s printed\n%s\nwant\n%s", hang.Command, again, hang.Excerpt)
	}
	goLab(t, "go test ./bad -run Flaky --seeds 60 --jobs 1 --format text --format github", Failed, flaky.Rate(), "::error title=")
}

func TestBuildGoTestsWithTheFlagsOfGoTest(t *testing.T) {
	inGoModule(t)
	out := goLab(t, "go test -v -tags extra -short ./good -skip Sleeps|Subtests/b -run Tagged|Settings|Sleeps|Fuzz "+
		"--env VARIABLE=set -count 2 -args -word given", Held,
		"word=given short=true variable=set", "PASS: TestTagged", "from a file", "from code", "3 tests: 3 passed")
	if n := strings.Count(out, "word=given"); n != 2 {
		t.Errorf("-count 2 ran the test %d times", n)
	}
	goLab(t, "go test -C good -run Sleeps -timeout 1m", Failed, "still ran after 1m", "-C good . -run '^TestSleeps$' -timeout 1m")
	goLab(t, "go test ./good -run Nothing", Unknown, "no tests to run", "nothing was tested")
	goLab(t, "go test ./bad -run Subtests/misspelt", Unknown, "nothing was tested")
	goLab(t, "go test ./good -vet all", Usage, "run go vet separately")
	goLab(t, "go test ./broken -run Nothing", Failed, "undefined: missing")
	goLab(t, "go test ./good -list Sk", Held, "TestSkips")
	goLab(t, "go test ./nowhere", Usage, "nowhere")
	goLab(t, "go test ./good -msan", Usage, "-msan needs cgo")
	goLab(t, "go test ./good --seedz 3", Usage, "lab go test:", "did you mean --seed")
}

func TestBuildGoTestsThatFailOnlyTogether(t *testing.T) {
	inGoModule(t)
	for _, c := range []struct{ run, want string }{
		{"Parallel", "in one process with 1 other test: together_test.go:15: another test has taken the variable"},
		{"Pollutes|Suffers", "TestSuffers failed with 2 of 12 seeds (16.7%) seeds 1, 11: in one process"},
		{"Leaks|Waits", "TestWaits failed with 2 of 12 seeds (16.7%) seeds 1, 11: in one process with 2 other tests: panic: too late"},
	} {
		out := goLab(t, "go test ./_more/together --seeds 12 --save regress -run "+c.run, Failed, c.want)
		command := regexp.MustCompile(`repeat it: (.*)`).FindStringSubmatch(out)[1]
		goLab(t, command, Failed, c.want[strings.Index(c.want, "in one process"):])
	}
	goLab(t, "regress regress/together-TestSuffers.yaml", Failed, "an earlier test has set the variable")
	goLab(t, "go test ./_more/together -run Parallel --seed 2", Failed, "1 failed, 1 passed")
	goLab(t, "go test ./_more/together -run Pollutes|Suffers --seed 2 --seeds 9", Failed, "seed 2: in one process")
	goLab(t, "go test ./_more/together -run Pollutes|Suffers -shuffle 1 -v", Failed, "-test.shuffle 1", "-shuffle 1 --seed 1")
	goLab(t, "go test ./_more/together -run Waits", Held) // -timeout is for each test

	out := goLab(t, "go test ./_more/together -run Pollutes|Suffers -json", Failed)
	if n := strings.Count(out, `"Action":"run"`); n != 2 {
		t.Errorf("two tests start %d times\n%s", n, out)
	}
}

func TestBuildGoTestsWithADateAndATimeBudget(t *testing.T) {
	inGoModule(t)
	out := goLab(t, "go test ./_more/date --date 2031-05-06 --for 1s", Failed, "it is 2031-05-06", "; seeds 1 to ")
	goLab(t, regexp.MustCompile(`repeat it: (.*)`).FindStringSubmatch(out)[1], Failed, "it is 2031-05-06")
	goLab(t, "go test ./_more/date --date soon", Usage, "--date")
	goLab(t, "go test ./_more/date --for 1s --seeds 2", Usage, "cannot be used with --seeds")
}

func TestBuildGoTestsWhoseLatencyDependsOnTheSeed(t *testing.T) {
	inGoModule(t)
	suite, err := gotest.Build(t.Context(), goTestFlagsOf(t, "./good", "-run=Latency", "-v"))
	if err != nil {
		t.Fatal(err)
	}
	defer suite.Close()
	measured := map[string][]time.Duration{}
	for seed := range uint64(12) {
		r, err := suite.Run(t.Context(), gotest.Options{Flags: goTestFlagsOf(t, "-v"), Seed: seed, Seeds: 1})
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range regexp.MustCompile(`(round trip|fsync): (\S+)`).FindAllStringSubmatch(
			gotest.Text(r.Packages[0].Tests[0].Lines), -1) {
			mean, _ := time.ParseDuration(match[2])
			measured[match[1]] = append(measured[match[1]], mean)
		}
	}
	for _, what := range []string{"round trip", "fsync"} {
		if all := measured[what]; len(all) != 12 || slices.Max(all) < 3*slices.Min(all) {
			t.Errorf("the mean %s hardly varies: %v", what, all)
		}
	}
}

func TestBuildGoTestThatNeedsALowLatency(t *testing.T) {
	inGoModule(t)
	const search, file = "go test ./_more/machine -run RoundTrip --seeds 8 ", "regress/machine-TestRoundTrip.yaml"
	goLab(t, search+"--machine fixed", Held)
	goLab(t, search+"--machine fixed --latency seeded --save regress --store runs", Failed, "network latency of up to")
	if out := goLab(t, search+"--env BREAK=1", Failed); strings.Contains(out, "latency") {
		t.Errorf("the latency is blamed for another failure:\n%s", out)
	}
	// Earlier versions wrote no --latency, and their --machine fixed left the latency to the seed.
	stored, _ := filepath.Glob("runs/go-test/*-1-to-8")
	for _, name := range []string{file, filepath.Join(stored[0], gotest.ResultsFile)} {
		put(t, name, regexp.MustCompile(`,? --latency,? seeded`).ReplaceAllString(contents(t, name), ""))
	}
	goLab(t, "regress regress", Failed, "too slow", "--latency seeded")
	goLab(t, "replay "+stored[0], Usage, "Go tests: ", "give --trust") // the edited folder is not the one that lab saved
	goLab(t, "replay --trust "+stored[0], Failed, "too slow")
	goLab(t, search+"--machine fixed --env BREAK=1 --save fixed", Failed)
	goLab(t, "regress fixed", Failed, "--latency fixed")
}

func goTestFlagsOf(t *testing.T, args ...string) *gotest.Flags {
	f, _, err := gotest.Parse(args, "", func(string) (bool, bool) { return false, false })
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func TestBuildGoTestsAndPrintEvents(t *testing.T) {
	inGoModule(t)
	var got []string
	for line := range strings.Lines(goLab(t, "go test -json ./bad -run Subtests|Panics|Git", Failed)) {
		var e struct{ Action, Package, Test string }
		if err := json.Unmarshal([]byte(line), &e); err != nil || e.Package != "example.com/gotests/bad" {
			t.Fatalf("%s: %v", line, err)
		}
		if e.Action != "output" {
			got = append(got, e.Action+" "+e.Test)
		}
	}
	const want = "start ,run TestSubtests,run TestSubtests/passes,pass TestSubtests/passes,run TestSubtests/fails," +
		"fail TestSubtests/fails,fail TestSubtests,run TestPanics,fail TestPanics,run TestRunsGit,fail TestRunsGit,fail "
	if strings.Join(got, ",") != want {
		t.Errorf("the events are %q", got)
	}
}

func TestBuildGoTestsWithTheEventsOfGoTest(t *testing.T) {
	inGoModule(t)
	// events returns the events of the tests, without durations and lab's own lines.
	events := func(text string) (all []string) {
		for line := range strings.Lines(text) {
			var e struct{ Action, Test, Output, OutputType, Key, Value string }
			if err := json.Unmarshal([]byte(line), &e); err != nil {
				t.Fatalf("%s: %v", line, err)
			}
			e.Output = regexp.MustCompile(`\(\d+\.\d+s\)`).ReplaceAllString(e.Output, "")
			if e.Test != "" && !strings.HasPrefix(e.Output, "    lab: ") {
				all = append(all, fmt.Sprintf("%q", e))
			}
		}
		return all
	}
	real, _ := exec.Command("go", "test", "-vet=off", "-json", "./_more/events").Output() // the tests fail
	got, want := events(goLab(t, "go test -json ./_more/events --seeds 1", Failed)), events(string(real))
	if len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("the events are\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	goLab(t, "go test ./_more/events -run Markers --seeds 1", Failed, "was lost after the restart")
}

func TestBuildGoTestsThatReadTheDiagnosticsOfTheRuntime(t *testing.T) {
	inGoModule(t)
	goLab(t, "go test ./_more/runtime -run Procs --seeds 10", Held)
	checksum := func() string {
		return regexp.MustCompile(`checksum \d+`).FindString(goLab(t, "go test ./_more/runtime -run Trace -v --seed 5", Held))
	}
	if first, second := checksum(), checksum(); first == "" || first != second {
		t.Errorf("the execution traces of one seed have the %s and the %s", first, second)
	}
}

func TestBuildAndRunTheRegressionOfAGoTest(t *testing.T) {
	inGoModule(t)
	const file = "regress/bad-TestFlaky.yaml"
	edit := func(old, new string) {
		if err := os.WriteFile(file, []byte(strings.Replace(contents(t, file), old, new, 1)), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	goLab(t, "go test ./bad -run Flaky --seeds 60 --env FIXED=no --save regress --store runs", Failed, "saved: "+file)
	goLab(t, "regress regress", Failed, "failed with seed", "goroutine 1 was first")
	edit("promise:", "open: not fixed yet\npromise:")
	goLab(t, "go test ./bad -run Flaky --seed next --seeds 60 --known regress --store runs", Held,
		"1 known to fail", "seeds 61 to 120")
	goLab(t, "regress regress --measure", Held, "fail (known)", "fresh seeds hit the bug")
	edit("FIXED=no", "FIXED=yes")
	goLab(t, "regress regress", Held, "pass (was open)", "power 99")
	goLab(t, "go test ./bad -run Flaky --seeds 60 --known regress", Failed, "which now passes")
	edit("seeds:", "seedz:")
	goLab(t, "regress regress", Usage, "seedz")
	edit("seedz:", "seeds:")
	edit("args: [", "args: [-toolexec=false, ")
	goLab(t, "regress regress", Usage, "--allow-host-access")
}

func TestBuildGoTestWhoseOpenRegressionExcusesOnlyItsSignature(t *testing.T) {
	inGoModule(t)
	const file, source = "regress/known-TestOrder.yaml", "_more/known/known_test.go"
	const search = "go test ./_more/known --seeds 12 --jobs 1 --known regress"
	goLab(t, "go test ./_more/known --seeds 12 --jobs 1 --save regress", Failed, "saved: "+file)
	open := contents(t, file) + "open: not fixed yet\n"
	put(t, file, open)
	put(t, source, "// The lines have moved.\n\n"+contents(t, source))
	goLab(t, search, Held, "1 known to fail")
	goLab(t, "regress regress --on docker --bug b --bin ./n", Usage, "--bin, --bug, --on cannot be used")
	for failure, signature := range map[string]string{
		"error":  `TestOrder/error: got want, at t.Errorf("got %d, want %d", first, 0) #2`,
		"panic":  "TestOrder/crash: known.TestOrder: the database is gone",
		"hang":   "TestOrder/hang in known.TestOrder, at select {}",
		"exit":   "TestOrder/exit 3",
		"silent": "TestOrder/outer/inner/error",
	} {
		goLab(t, search+" --env BREAK="+failure, Failed, "new signature: "+signature)
	}
	goLab(t, search+" --env BREAK=panic --save regress", Failed, "saved: regress/known-TestOrder-2.yaml")
	goLab(t, search+" --env BREAK=panic --save regress", Failed, "exists: regress/known-TestOrder-2.yaml")

	panics := strings.Replace(open, "args: [", "args: [--env, BREAK=panic, ", 1)
	put(t, file, panics)
	goLab(t, "regress "+file, Failed, "not open for the signature TestOrder/crash", "run folder: store/go-test/")
	put(t, file, regexp.MustCompile(`(?m)^signature: .*\n`).ReplaceAllString(panics, "")) // as earlier versions wrote it
	goLab(t, "regress "+file, Failed, "not open for the signature TestOrder/crash")
	goLab(t, search+" --env BREAK=panic", Failed, "has no signature that identifies a failure")
}

func TestBuildGoTestThatPrintsItsFailure(t *testing.T) {
	inGoModule(t)
	const search, file = "go test ./_more/printed --seeds 3 ", "regress/printed-TestPrints.yaml"
	goLab(t, search+"--env MESSAGE=slow --save regress", Failed, "seeds 1, 2, 3: ")
	open := contents(t, file) + "open: not fixed yet\n"
	put(t, file, open)
	goLab(t, search+"--env MESSAGE=slow --seed 4 --known regress", Held, "1 known to fail")
	goLab(t, search+"--env MESSAGE=lost --known regress", Failed, "new signature: TestPrints/error: lost")

	signature := regexp.MustCompile(`signature: .*`)
	put(t, file, signature.ReplaceAllString(open, "signature: [TestPrints/error]")) // as earlier versions wrote it
	goLab(t, "regress regress", Failed, "not open for the signature TestPrints/error: slow")
	goLab(t, search+"--env MESSAGE=lost --known regress", Failed, "has no signature that identifies a failure")
}

func TestBuildGoTestThatFailsWithoutAMessage(t *testing.T) {
	inGoModule(t)
	const search, file = "go test ./_more/printed ", "regress/printed-TestPrints.yaml"
	goLab(t, search+"--save regress", Failed, "it failed without an error message", "measuring the hit rate")
	open := contents(t, file) + "open: not fixed yet\n"
	wantAll(t, open, "measured: {hits: 20, runs: 20,")
	put(t, file, open)
	goLab(t, search+"--known regress", Held, "1 known to fail")
	goLab(t, search+"--known regress --env LOST=1", Failed, `new signature: TestPrints/error, at if os.Getenv("LOST")`)
	put(t, file, strings.Replace(open, "args: [", "args: [--env, LOST=1, ", 1))
	goLab(t, "regress regress", Failed, "not open for the signature")
}

func TestBuildGoTestsWhoseFailuresAreDoubtedOnlyForACause(t *testing.T) {
	inGoModule(t)
	var r gotest.Results
	if err := json.Unmarshal([]byte(goLab(t, "go test ./_more/gaps --seeds 8 --format json", Failed)), &r); err != nil {
		t.Fatal(err)
	}
	for _, test := range r.All() {
		want := history.Fail
		if strings.HasPrefix(test.Name, "TestDoubted") {
			want = history.Undetermined
		}
		if test.Verdict != want || !test.HasNewFailure() {
			t.Errorf("%s %s, want the verdict %s", test.Name, test.Rate(), want)
		}
	}
	goLab(t, "go test ./_more/gaps -run Logs", Failed, "caveat: ", "other programs (git)")

	const file, doubted = "regress/gaps-TestDoubtedQuotesFailedCall.yaml", "go test ./_more/gaps -run DoubtedQuotes "
	goLab(t, doubted+"--seeds 4 --save regress --format json=lab.json", Unknown, "is doubted", "saved: "+file)
	if text := contents(t, "lab.json"); !strings.Contains(text, "\n  \"doubted\": 4") {
		t.Errorf("the line that the GitHub Action looks for is missing:\n%s", text)
	}
	goLab(t, "regress regress", Unknown, "1 unknown (doubted)", "is doubted")
	put(t, file, contents(t, file)+"open: the simulator lacks acct\n")
	goLab(t, "regress regress", Held, "fail (known)")
	goLab(t, doubted+"--known regress", Held, "1 known to fail")
}

func TestBuildGoTestsAndInterruptThem(t *testing.T) {
	inGoModule(t)
	goLab(t, "go test ./other/good", Held) // fills the build cache
	temp := t.TempDir()
	t.Setenv("GOTMPDIR", temp)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	status, out, errs := labOf(t, ctx, register.Lab(), terminal.Screen{Width: 80},
		"go", "test", "./other/good", "--seeds", fmt.Sprint(maxSeeds))
	if status != Unknown || !strings.Contains(out+errs, "interrupted") {
		t.Errorf("exit status %d\n%s%s", status, out, errs)
	}
	if left, _ := os.ReadDir(temp); len(left) > 0 {
		t.Errorf("%s was left behind", left[0].Name())
	}
}
