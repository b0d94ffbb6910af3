//go:build linux && (amd64 || arm64)

package paths

import (
	"bytes"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

var followUpFunctions = map[followUp]func(*trial, failure){
	shrink:    (*trial).shrink,
	regress:   (*trial).regress,
	known:     (*trial).known,
	campaign:  (*trial).campaign,
	action:    (*trial).action,
	undecided: (*trial).undecided,
}

// shrink requires that the smallest run still shows the bug.
func (tr *trial) shrink(found failure) {
	attempts := "8"
	if tr.on.realTime() {
		attempts = "2"
	}
	tr.requireBug("lab shrink", tr.lab("shrink", found.folder, "--attempts", attempts))
}

// regress requires that a regression fails with the bug, and holds with the control.
func (tr *trial) regress(found failure) {
	file := tr.save(found)
	tr.requireBug("lab regress", tr.lab("regress", file))

	tr.replaceBug(file, noBug)
	r := tr.lab("regress", file)
	if r.status == statusFail || r.status == statusUnknown && !tr.mayStarve() {
		tr.t.Fatalf("the regression does not hold with the control\n%s", r)
	}
}

// known requires that an open regression excuses its own failure, and no other.
func (tr *trial) known(found failure) {
	t := tr.t
	file := tr.save(found)
	tr.edit(file, func(regression mapping) { regression["open"] = "the bug is not fixed yet" })

	flags := append(tr.repeatFlags(found), "--known", file)
	if r := tr.lab(tr.command(tr.bug.name, flags...)...); r.Verdict == failed || !r.violates(tr.bug.violates) {
		t.Fatalf("--known did not list and excuse the known failure\n%s", r)
	}
	if r := tr.lab(tr.command(tr.bug.other, append(seeds(found.seed, 1), "--known", file)...)...); r.status != statusFail {
		t.Errorf("--known excused another failure\n%s", r)
	}
	tr.replaceBug(file, tr.bug.other)
	if r := tr.lab("regress", file); r.status != statusFail {
		t.Errorf("lab regress excused another failure\n%s", r)
	}
}

// campaign requires that a worker finds the bug.
func (tr *trial) campaign(found failure) {
	url := tr.await(tr.background("nats", "--listen", "127.0.0.1:0"), regexp.MustCompile(`nats://[0-9.]+:[0-9]+\b`))
	tr.background(append([]string{"worker", url}, tr.system(tr.bug.name)...)...)
	flags := append(tr.repeatFlags(found), "--workers", url)
	tr.requireBug("the campaign", tr.lab(tr.command(tr.bug.name, flags...)...))
}

// action requires that the script of the GitHub Action fails the job because of the bug.
func (tr *trial) action(found failure) {
	script, err := filepath.Abs(root + "/.github/actions/lab/lab.sh")
	must(tr.t, err)
	reports := tr.t.TempDir()
	report := filepath.Join(reports, "result.json")
	args := withReport(tr.command(tr.bug.name, tr.searchFlags(found.firstSeed())...), report)
	input, at := "INPUT_LAB", 1
	switch tr.bug.kind {
	case service:
		at = slices.Index(args, tr.composeFile())
	case goTest:
		input, at = "INPUT_GO_TEST", 2
		args[1] = ""
	}
	subject := args[at]
	flags := slices.DeleteFunc(args[1:], func(arg string) bool { return arg == subject || arg == "" })

	c := tr.process("bash", script, "test")
	c.Env = append(os.Environ(), input+"="+subject, "INPUT_FLAGS='"+strings.Join(flags, "' '")+"'",
		"LAB_EXECUTABLE="+tr.workshop.lab, "LAB_REPORTS="+reports,
		"GITHUB_OUTPUT="+filepath.Join(reports, "output"), "GITHUB_STEP_SUMMARY="+filepath.Join(reports, "summary"))
	tr.requireBug("the Action", tr.verdict(c, report))
}

// undecided requires that a regression is unknown if most of its runs test nothing. The program keeps its bug, but is
// changed so that only the few runs which cannot show the bug are decided.
func (tr *trial) undecided(found failure) {
	file := tr.save(found)
	args := []string{"regress", file}
	if tr.bug.kind == goTest {
		tr.writeSettings(append(tr.settings(tr.bug.name), "mostly-skipped"))
	} else {
		tr.edit(file, func(regression mapping) {
			delete(regression, "faults")
			regression["promise"] = tr.bug.violates[0]
			run := regression["run"].(mapping)
			delete(run, "vary")
			maps.Copy(run, mapping{"nemesis": "all", "seeds": 24, "calm": "3s", "check": tr.bug.violates[0]})
		})
		args = append(args, "--set", "unreadable_after_restart=yes")
	}
	if r := tr.lab(args...); r.status != statusUnknown {
		tr.t.Fatalf("the mostly undecided regression is not unknown\n%s", r)
	}
}

// repeatFlags returns the flags for seeds that show the bug again. In real time, a seed does not repeat a run.
func (tr *trial) repeatFlags(found failure) []string {
	if tr.on.realTime() || tr.bug.kind == goTest {
		return seeds(found.seed, 2)
	}
	return seeds(found.firstSeed(), max(found.runs, 2))
}

// save writes a new regression file for the failure, and returns its path.
func (tr *trial) save(found failure) string {
	folder := tr.t.TempDir()
	args := []string{"shrink", found.folder, "--attempts", "0", "--budget", "0", "--save", filepath.Join(folder, "bug")}
	if tr.bug.kind == goTest {
		args = tr.command(tr.bug.name, append(tr.searchFlags(found.firstSeed()), "--save", folder)...)
	}
	r := tr.execute(tr.process(tr.workshop.lab, args...))
	files, _ := filepath.Glob(filepath.Join(folder, "*.yaml"))
	if len(files) != 1 {
		tr.t.Fatalf("lab saved %d regression files\n%s", len(files), r)
	}
	if tr.bug.kind != goTest { // the file was saved without a measurement
		tr.edit(files[0], func(regression mapping) { regression["seeds_suffice"] = "the cell requires that they show the bug" })
	}
	return files[0]
}

func (tr *trial) edit(file string, change func(regression mapping)) {
	regression := readYAML(tr.t, file)
	change(regression)
	writeYAML(tr.t, file, regression)
}

// replaceBug makes a regression run the program with another bug.
func (tr *trial) replaceBug(file, bugName string) {
	if tr.bug.kind == goTest {
		tr.writeSettings(tr.settings(bugName))
		return
	}
	text, err := os.ReadFile(file)
	must(tr.t, err)
	// The name also occurs in the paths of the cell's folders.
	setting := regexp.MustCompile(`([=:\[ ])` + tr.bug.name + `\b`)
	if !setting.Match(text) {
		tr.t.Fatalf("the regression does not name the bug:\n%s", text)
	}
	must(tr.t, os.WriteFile(file, setting.ReplaceAll(text, []byte("${1}"+bugName)), 0o666))
}

// background runs a command of lab until the test ends, and returns the path of its output.
func (tr *trial) background(args ...string) string {
	t := tr.t
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	must(t, err)
	defer log.Close()
	c := tr.process(tr.workshop.lab, args...)
	c.Stdout, c.Stderr = log, log
	must(t, c.Start())
	t.Cleanup(func() { tr.reap(c, log.Name()) })
	return log.Name()
}

func (tr *trial) reap(c *exec.Cmd, log string) {
	_ = c.Wait() // the end of the test has interrupted the command
	tr.cpu += c.ProcessState.UserTime() + c.ProcessState.SystemTime()
	if tr.t.Failed() {
		text, _ := os.ReadFile(log)
		tr.t.Logf("$ %s\n%s", c, text)
	}
}

// await returns the first match of the pattern in a complete line of a file that another process writes.
func (tr *trial) await(path string, pattern *regexp.Regexp) string {
	for deadline := time.Now().Add(time.Minute); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		text, err := os.ReadFile(path)
		must(tr.t, err)
		if match := pattern.Find(text[:bytes.LastIndexByte(text, '\n')+1]); match != nil {
			return string(match)
		}
	}
	tr.t.Fatalf("no line of %s matches %s", path, pattern)
	return ""
}
