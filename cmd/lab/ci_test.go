package main

import (
	"fmt"
	"maps"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"faultlab/nodes/cluster/gosim"
)

// newForge returns a forge with an empty project. Lab's repository has the real Action, but its Makefile installs a link to
// the program that the other tests use, which saves linking lab again.
func newForge(t *testing.T) *forge {
	t.Helper()
	if testing.Short() {
		t.Skip("it builds programs at several commits")
	}
	for _, tool := range []string{"git", "bash", "make", "tar"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip("the workflows were NOT run: ", err)
		}
	}
	f := &forge{t: t, source: t.TempDir(), project: t.TempDir(), runner: t.TempDir()}
	for _, name := range []string{"GOCACHE", "GOMODCACHE"} {
		f.env = append(f.env, name+"="+strings.TrimSpace(f.shell(".", `go env "$1"`, name)))
	}
	f.commit(f.source,
		actionFolder+"/lab.sh", read(t, actionFolder+"/lab.sh"),
		"Makefile", "install:\n\tgo version\n\ttouch lab && mkdir -p $(PREFIX)/bin && ln -s "+program(t)+" $(PREFIX)/bin/lab\n",
		"go.mod", "module faultlab\n\ngo 1.27.0\n",
		"go.sum", "",
		"cmd/cmd.go", "package cmd\n\nconst Origin = `the checkout of the Action`\n")
	return f
}

func TestActionBuildsLabWithoutTheFlagsOfTheJob(t *testing.T) {
	f := newForge(t)
	f.commit(f.source, "Makefile", "install:\n\tgo env GOFLAGS >$(RUNNER_TEMP)/flags\n"+
		"\tmkdir -p $(PREFIX)/bin && ln -s "+program(t)+" $(PREFIX)/bin/lab\n")
	flags := f.shell(f.source, `export RUNNER_TEMP=$1 LAB_CACHE=$1/cache GITHUB_OUTPUT=/dev/null GITHUB_PATH=/dev/null
		GOFLAGS=-mod=vendor bash "$2/lab.sh" install >/dev/null && cat "$1/flags"`, f.runner, actionFolder)
	if strings.TrimSpace(flags) != "-mod=readonly" {
		t.Errorf("lab was built with the flags %q", flags)
	}
}

func checkout() step { return step{Uses: "actions/checkout@v7"} }

// documented returns the block of docs/guides/ci.md that has the given kind.
func documented(t *testing.T, kind string) string {
	t.Helper()
	all := blocks(read(t, "docs/guides/ci.md"))
	i := slices.IndexFunc(all, func(b block) bool { return b.kind == kind })
	if i < 0 {
		t.Fatalf("docs/guides/ci.md has no block %q", kind)
	}
	return all[i].text
}

func documentedYAML[T any](t *testing.T, kind string) (value T) {
	t.Helper()
	if err := yaml.Unmarshal([]byte(documented(t, kind)), &value); err != nil {
		t.Fatalf("%s: %v", kind, err)
	}
	return value
}

// withInputs returns a copy of steps, in which the last step has more inputs, given as pairs of name and value.
func withInputs(steps []step, inputs ...string) []step {
	steps = slices.Clone(steps)
	last := &steps[len(steps)-1]
	last.With = maps.Clone(last.With)
	for input := range slices.Chunk(inputs, 2) {
		last.With[input[0]] = input[1]
	}
	return steps
}

const (
	green = false
	red   = true
)

// expect checks the job's result, and that its log or its summary contains each text.
func (j *job) expect(failed bool, texts ...string) *job {
	j.t.Helper()
	if j.failed != failed {
		j.t.Fatalf("job %d: failed is %v\n%s", j.jobs, j.failed, j.log)
	}
	if strings.Contains(j.log, "\n::error::injected") {
		j.t.Errorf("job %d printed an input as a workflow command:\n%s", j.jobs, j.log)
	}
	for _, text := range texts {
		if !strings.Contains(j.log+j.summary, text) {
			j.t.Errorf("job %d does not say %q:\n%s\n%s", j.jobs, text, j.log, j.summary)
		}
	}
	return j
}

// uploaded checks that the job uploaded a file for each pattern.
func (j *job) uploaded(patterns ...string) {
	j.t.Helper()
	for _, pattern := range patterns {
		var found []string
		for _, folder := range j.artifacts {
			files, _ := filepath.Glob(filepath.Join(folder, pattern))
			found = append(found, files...)
		}
		if len(found) == 0 {
			j.t.Errorf("job %d did not upload %s", j.jobs, pattern)
		}
	}
}

func TestActionIsGreenOnTheFirstDayAndRedAtACommitWithABug(t *testing.T) {
	f := newForge(t)
	workflow := documentedYAML[struct {
		Jobs map[string]struct{ Steps []step }
	}](t, "yaml github node").Jobs["lab"].Steps
	workflow = withInputs(workflow, "for", "", "flags", "--time 1s --nodes 2")
	correct := read(t, "cmd/lab/testdata/ci/main.go")
	f.commit(f.project, "main.go", correct,
		"go.mod", read(t, "labs/maelstrom/start/go/go.mod"), "node.go", read(t, "labs/maelstrom/start/go/node.go"))

	j := f.run(workflow...).expect(green, "### g-set, seed 1:")
	j.uploaded("run.xml")
	if !j.compiled() {
		t.Error("the first job did not compile lab")
	}

	f.commit(f.project, "regress/lost-add.yaml", documented(t, "yaml regression"))
	j = f.run(withInputs(workflow, "lab", "", "bin", "", "flags", "")...).expect(green, "### Regressions: pass")
	if j.compiled() {
		t.Error("the second job compiled lab again")
	}

	// GitLab's commands, with a clone of the local repository.
	gitlab := documentedYAML[map[string]struct {
		Before []string `yaml:"before_script"`
		Script []string
	}](t, "yaml gitlab")["lab"]
	script := strings.NewReplacer("--branch TAG URL", "file://"+f.source, "$HOME", "$RUNNER_TEMP",
		"--for 5m", "--time 1s --nodes 2").
		Replace(strings.Join(slices.Concat(gitlab.Before, gitlab.Script), "\n"))
	f.run(workflow[0], step{Run: script + "\ngrep -l '<testcase ' regress.xml lab.xml"}).expect(green, "regress.xml\nlab.xml\n")

	// The bug: the node never appends to its log. GitHub also rejects the log's new name in an artifact.
	bug := strings.NewReplacer(`log.Append(Body{"element": e})`, "_ = log", `"state"`, `"state:1"`)
	f.commit(f.project, "main.go", bug.Replace(correct))
	j = f.run(workflow...).expect(red, "\n::error title=regress/lost-add.yaml", "S1 kept", "operation 1: client 1 to node n0",
		"repeat it: lab regress regress/lost-add.yaml", "### Regressions: fail", "### g-set, seed")
	j.uploaded("regress.xml", "g-set/*/report.html", "g-set/*/nodes/n0/disk.tar")
}

// idle returns a use of the Action that builds lab, and then fails because it has nothing to test.
func idle(t *testing.T) step {
	return withInputs(documentedYAML[[]step](t, "yaml github design"), "lab", "", "flags", "")[0]
}

const nothingToTest = "There is nothing to test"

func TestActionFailsIfItsRegressionsAreMissing(t *testing.T) {
	f := newForge(t)
	f.commit(f.project, "empty/README.md", "No regression file yet.\n")
	for path, message := range map[string]string{
		"regress": "cannot read the regression regress", "empty": "empty has no regression files", "": nothingToTest,
	} {
		f.run(withInputs([]step{checkout(), idle(t)}, "regressions", path)...).expect(red, message)
	}
}

func TestActionCompilesAgainForNewSourceOrANewPatchOfGo(t *testing.T) {
	f := newForge(t)
	f.run(idle(t)).expect(red, nothingToTest)
	for file, want := range map[string]bool{"docs/page.md": false, "labs/README.md": true} {
		f.commit(f.source, file, "text\n")
		if j := f.run(idle(t)).expect(red, nothingToTest); j.compiled() != want {
			t.Errorf("after a change of %s: compiled is %v", file, j.compiled())
		}
	}
	f.latestPatch++
	if !f.run(idle(t)).compiled() {
		t.Error("the job kept the build of an older patch of Go")
	}
}

func TestManualsGitLabJobsFailOnAnUnknownVerdict(t *testing.T) {
	for _, page := range allPages(t) {
		for _, b := range blocks(read(t, page)) {
			if b.kind == "yaml gitlab" && strings.Contains(b.text, "$?") {
				t.Errorf("%s has a job that accepts an unknown verdict:\n%s", page, b.text)
			}
		}
	}
}

func TestActionRunsADesign(t *testing.T) {
	f := newForge(t)
	f.commit(f.project, "sub folder/regress/README.md", "No regression file yet.\n")
	design := append([]step{checkout()}, documentedYAML[[]step](t, "yaml github design")...)
	// These runs are too short to judge the guarantee that they name.
	const short = "--check O8 --nemesis none --time 1s --calm 1s --rate 50 --clients 6 --seed next --seeds 2"
	design = withInputs(design, "for", "", "flags", short, "working-directory", "sub folder")

	const bug = "--bug read-local-no-quorum --nemesis none --time 1s --clients 6 --seed next --seeds 2"
	j := f.run(withInputs(design, "flags", bug)...)
	j.expect(red, "::error title=multi-master seed", "seeds 1 to 2: fail").uploaded("multi-master/*/report.html")
	if len(f.caches) != 1 {
		t.Errorf("a failed job must save the build, and must not advance the seeds: %v", f.caches)
	}
	f.run(append(withInputs(design, "fail-on-unknown", "False\n"), step{Run: "lab version"})...).
		expect(green, "seeds 1 to 2: unknown", "::warning title=lab::", ", commit ")
	f.run(design...).expect(red, "seeds 3 to 4: unknown")
	f.run(withInputs(design, "lab", "a/b\n::error::injected")...).expect(red, "no verdict (exit status 254)\n\n    lab: ")
}

func TestActionExcusesNothingForAnOpenFileThatHolds(t *testing.T) {
	f := newForge(t)
	const (
		name = "regress/stale-read.yaml"
		open = "format: 1\nlab: multi-master\nopen: later\npromise: O1\nfaults: []\n" +
			"run: {seed: 1, seeds: 1, time: 1s, clients: 6, check: O1%s}\nsignature: O1/*\n" +
			"seeds_suffice: with the usual rate, each seed shows the bug\n"
		bug    = "read-local-no-quorum"
		gentle = ", rate: 1" // at this rate, the file holds even with the bug
	)
	steps := append([]step{checkout()}, documentedYAML[[]step](t, "yaml github design")...)
	steps = withInputs(steps, "for", "", "flags", "--bug "+bug+" --check O1 --nemesis none --time 1s --clients 6 --seeds 2")

	f.commit(f.project, name, fmt.Sprintf(open, gentle))
	f.run(steps...).expect(red, "### Regressions: pass", "pass (was open)", "remove the field open",
		"::warning title=lab::An open regression file now holds", "seeds 1 to 2: fail")

	f.commit(f.project, name, fmt.Sprintf(open, ", bug: "+bug), "regress/fixed.yaml", fmt.Sprintf(open, gentle))
	f.run(steps...).expect(green, "fail (known)", "pass (was open)")
}

func TestActionKeepsTheGoOfTheJob(t *testing.T) {
	report := step{If: "always()", Run: `echo "<$(go env GOVERSION)> <$GOTOOLCHAIN>"`}
	for _, toolchain := range []string{"local", ""} {
		f := newForge(t) // with an empty cache
		// This go fails in the Action's checkout, so it cannot build lab.
		own := step{Run: `mkdir ../own; cd ../own; pwd >>"$GITHUB_PATH"; echo GOTOOLCHAIN=` + toolchain + ` >>"$GITHUB_ENV"
			printf '%s\n' '#!/bin/bash' '[[ $PWD == */work ]] || exit 1' 'echo go1.26.8' >go; chmod +x go`}
		if j := f.run(own, idle(t), report).expect(red, nothingToTest, "<go1.26.8> <"+toolchain+">"); !j.compiled() {
			t.Error("the job did not compile lab")
		}
	}
}

func TestActionRunsGoTests(t *testing.T) {
	f := newForge(t)
	if gosim.Available() != nil {
		t.Skip(gosim.Available())
	}
	const test = "package p\n\nimport \"testing\"\n\nfunc TestSum(t *testing.T) {\n\tif 1+1 != 2 {\n\t\tt.Error(`wrong sum`)\n\t}\n}\n"
	f.commit(f.project, "go.mod", "module p\n\ngo 1.26\n", "p_test.go", test)
	steps := append([]step{checkout()}, documentedYAML[[]step](t, "yaml github go-test")...)
	steps = withInputs(steps, "for", "", "flags", "--seeds 2 -run Sum")
	f.run(steps...).expect(green).uploaded("go-test.xml")
	f.commit(f.project, "p_test.go", strings.Replace(test, "!= 2", "!= 3", 1))
	f.run(steps...).expect(red, "\n::error ", "TestSum", "wrong sum").uploaded("go-test.xml")
	doubted := strings.NewReplacer("!= 2", "!= 3", "`wrong sum`", "syscall.Acct(``)", "import ", "import \"syscall\"\nimport ")
	f.commit(f.project, "p_test.go", doubted.Replace(test))
	f.run(steps...).expect(red, "### Go tests: unknown", "fail-on-doubt")

	noGo := step{Run: `mkdir ../none; cd ../none; echo 'exit 127' >go; chmod +x go; pwd >>"$GITHUB_PATH"`}
	f.run(noGo, steps[len(steps)-1]).expect(red, "go-test needs Go")
}

func TestActionRunsAProgramWithItsOwnLabs(t *testing.T) {
	f := newForge(t)
	// The program prints its arguments and exits as Go does after a panic: with status 2, and without a report.
	f.commit(f.project,
		"go.mod", "module mine\n\ngo 1.26.0\n\nrequire faultlab v0.0.0\n\nreplace faultlab => ../only/on/a/laptop\n",
		"main.go", `package main

import ("os"; "faultlab/cmd")

func main() { println(cmd.Origin); for _, a := range os.Args { print("<", a, ">") }; println(); os.Exit(2) }
`)
	own := append([]step{checkout()}, documentedYAML[[]step](t, "yaml github program")...)
	own = withInputs(own, "flags", "--nemesis kill\r\n-- 'two words' * $(date) ;\n")
	j := f.run(own...).expect(red, "the checkout of the Action", "<mine><run>", "no verdict (exit status 2)",
		"<register><--keep><first><--for><5m><--nemesis><kill><--><two words><*><$(date)><;>")
	if changed := f.shell(f.runner+"/work", "git status --porcelain"); changed != "" || j.compiled() {
		t.Errorf("the job compiled lab, or changed the project: %s", changed)
	}

	// An executable is not built. Two uses in one job upload two artifacts.
	ready := withInputs(own, "program", "ready")[1]
	const passes = `for a; do case $a in markdown=*) echo pass >"${a#*=}";; esac; done`
	create := step{Run: `printf '%s\n' '#!/bin/sh' '` + passes + `' >ready; chmod +x ready`}
	if j := f.run(create, ready, ready).expect(green); len(j.artifacts) != 2 {
		t.Errorf("the artifacts are %v", j.artifacts)
	}
}

func TestActionNamesAnInvalidInput(t *testing.T) {
	f := newForge(t)
	valid := documentedYAML[[]step](t, "yaml github design")
	for _, c := range []struct{ input, value, message string }{
		{"flags", "--nemesis 'kill", "flags has a quote that is not closed"},
		{"lab", "", "need the input lab"},
		{"go-test", "./...", "go-test cannot be combined with the inputs lab and bin"},
		{"fail-on-unknown", "yes", "fail-on-unknown must be true or false"},
		{"fail-on-doubt", "yes", "fail-on-doubt must be true or false"},
		{"working-directory", "missing", "working-directory names no folder"},
		{"program", "missing", "program names neither a folder nor an executable"},
		{"program", ".", "program names a folder that is not in a Go module"},
	} {
		f.run(withInputs(valid, c.input, c.value)...).expect(red, c.message)
	}
}

// actionInputsAreListed checks the manual's table against the names and defaults in action.yml.
func actionInputsAreListed(t *testing.T, rows [][]string) {
	listed, defined := map[string]string{}, map[string]string{}
	for _, row := range rows {
		cells := strings.Split(strings.Join(row, " | "), "|") // an empty cell has only one space
		listed[strings.Trim(cells[0], "` ")] = strings.Trim(cells[1], "` ")
	}
	for name, input := range readAction(t).Inputs {
		defined[name] = input.Default
	}
	if !maps.Equal(listed, defined) {
		t.Errorf("the table has the inputs %v; action.yml has %v", listed, defined)
	}
}
