package main

import (
	"fmt"
	"go/token"
	"go/types"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"
)

// This file interprets the part of GitHub's workflow syntax that the Action and docs/guides/ci.md use.

const actionFolder = ".github/actions/lab"

type step struct {
	Name, ID, If, Uses, Run, Shell string
	With, Env                      map[string]string
}

type action struct {
	Name, Description string
	Inputs            map[string]struct{ Description, Default string }
	Outputs           map[string]struct{ Description, Value string }
	Runs              struct {
		Using string
		Steps []step
	}
}

// readAction parses action.yml. It rejects any field that the interpreter would ignore.
func readAction(t *testing.T) (a action) {
	t.Helper()
	decoder := yaml.NewDecoder(strings.NewReader(read(t, actionFolder+"/action.yml")))
	decoder.KnownFields(true)
	if err := decoder.Decode(&a); err != nil {
		t.Fatal(err)
	}
	return a
}

// A forge stands in for GitHub. It keeps lab's repository, a user's repository and the caches between jobs.
type forge struct {
	t               *testing.T
	source, project string
	runner          string   // the runner's folder, which is emptied before each job
	env             []string // added to the environment of every step
	caches          []cacheEntry
	jobs            int
	latestPatch     int // of Go
}

type cacheEntry struct{ key, path, archive string }

// A job is the state and the result of one job.
type job struct {
	*forge
	failed       bool
	log, summary string
	used         []string          // the actions that ran
	artifacts    map[string]string // folders by name
	context      map[string]string // values by their name in an expression
	path         string
	exported     []string // the variables that steps have set for later steps
}

// shell runs a script in dir and returns its output. The script must succeed.
func (f *forge) shell(dir, script string, args ...string) string {
	f.t.Helper()
	c := exec.Command("bash", append([]string{"-ec", script, "bash"}, args...)...)
	c.Dir = dir
	out, err := c.CombinedOutput()
	if err != nil {
		f.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// commit writes files, given as pairs of path and text, and commits them to a repository.
func (f *forge) commit(repository string, files ...string) {
	f.t.Helper()
	for file := range slices.Chunk(files, 2) {
		f.shell(repository, `mkdir -p "$(dirname "$1")"; printf %s "$2" >"$1"`, file...)
	}
	f.shell(repository, `git init -q; git add -A; git -c user.name=x -c user.email=x@localhost commit -qm change`)
}

// run runs a job on a fresh runner. As on GitHub, the Action's checkout has no .git folder.
func (f *forge) run(steps ...step) *job {
	f.t.Helper()
	f.jobs++
	f.shell(f.runner, `rm -rf ./*; mkdir temp work action; git -C "$1" archive HEAD | tar -x -C action`, f.source)
	j := &job{forge: f, artifacts: map[string]string{}, context: map[string]string{}, path: os.Getenv("PATH")}
	j.steps(steps)
	return j
}

// compiled reports whether make built lab in this job. It is valid until the next job starts.
func (j *job) compiled() bool {
	_, err := os.Stat(j.runner + "/action/lab")
	return err == nil
}

var (
	expression = regexp.MustCompile(`\$\{\{ (.*?) \}\}`)
	operand    = regexp.MustCompile(`'[^']*'|always\(\)|[a-z][\w.-]*`)
)

func (j *job) value(name string) string {
	value, known := j.context[name]
	if !known && !strings.HasPrefix(name, "steps.") {
		j.t.Fatalf("an expression uses %s, which is not defined", name)
	}
	return value
}

func (j *job) expand(fields map[string]string) map[string]string {
	expanded := map[string]string{}
	for name, text := range fields {
		expanded[name] = expression.ReplaceAllStringFunc(text, func(e string) string { return j.value(e[4 : len(e)-3]) })
	}
	return expanded
}

// enabled evaluates a step's condition, by translating it into a constant expression of Go.
func (j *job) enabled(condition string) bool {
	if j.failed && !strings.Contains(condition, "always()") {
		return false
	}
	if condition == "" {
		return true
	}
	result, err := types.Eval(token.NewFileSet(), nil, token.NoPos, operand.ReplaceAllStringFunc(condition, func(s string) string {
		switch {
		case s == "always()":
			return "true"
		case s[0] == '\'':
			return strconv.Quote(s[1 : len(s)-1])
		}
		return strconv.Quote(j.value(s))
	}))
	if err != nil {
		j.t.Fatalf("if: %s: %v", condition, err)
	}
	return result.Value.String() == "true"
}

func (j *job) steps(steps []step) {
	for _, s := range steps {
		if !j.enabled(s.If) {
			continue
		}
		if s.Uses == "" {
			j.script(s)
			continue
		}
		j.used = append(j.used, s.Uses)
		with := j.expand(s.With)
		switch s.Uses {
		case "OWNER/REPOSITORY/" + actionFolder + "@REF":
			j.composite(with)
		case "actions/checkout@v7":
			j.shell(j.runner, `git clone -q "$1" work`, j.project)
		case "actions/setup-go@v7":
			j.path, j.exported = os.Getenv("PATH"), append(j.exported, "GOTOOLCHAIN=local")
			version := with["go-version"] + ".0"
			if with["check-latest"] == "true" {
				version = fmt.Sprint(with["go-version"], ".", j.latestPatch)
			}
			j.context["steps."+s.ID+".outputs.go-version"] = version
		case "actions/cache/restore@v6":
			j.restore(s.ID, with)
		case "actions/cache/save@v6":
			j.save(with)
		case "actions/upload-artifact@v7":
			if strings.ContainsAny(with["name"], "\":<>|*?\r\n\\/") || j.artifacts[with["name"]] != "" {
				j.t.Errorf("GitHub would reject the artifact name %q", with["name"])
			}
			j.artifacts[with["name"]] = j.t.TempDir()
			j.shell(with["path"], `! find . | grep '[":<>|*?]' && cp -RL . "$1"`, j.artifacts[with["name"]])
		default:
			j.t.Fatalf("there is no stand-in for %s", s.Uses)
		}
	}
}

func (j *job) composite(with map[string]string) {
	a := readAction(j.t)
	clear(j.context)
	for name, input := range a.Inputs {
		j.context["inputs."+name] = input.Default
	}
	for name, value := range with {
		if _, ok := a.Inputs[name]; !ok {
			j.t.Fatalf("the Action has no input %s", name)
		}
		j.context["inputs."+name] = value
	}
	j.steps(a.Runs.Steps)
}

// restore extracts the newest entry that was saved from the same path, and whose key matches.
func (j *job) restore(id string, with map[string]string) {
	for _, e := range slices.Backward(j.caches) {
		prefix := with["restore-keys"]
		if e.path == with["path"] && (e.key == with["key"] || prefix != "" && strings.HasPrefix(e.key, prefix)) {
			j.shell(j.runner, `tar -xPf "$1"`, e.archive)
			j.context["steps."+id+".outputs.cache-hit"] = strconv.FormatBool(e.key == with["key"])
			return
		}
	}
}

func (j *job) save(with map[string]string) {
	files, _ := filepath.Glob(with["path"])
	if len(files) == 0 || slices.ContainsFunc(j.caches, func(e cacheEntry) bool { return e.key == with["key"] }) {
		j.t.Fatalf("GitHub would not save the cache %v", with)
	}
	e := cacheEntry{with["key"], with["path"], j.t.TempDir() + "/cache.tar"}
	j.shell(j.runner, `tar -cPf "$@"`, append([]string{e.archive}, files...)...)
	j.caches = append(j.caches, e)
}

func (j *job) script(s step) {
	if strings.Contains(s.Run, "${{") {
		j.t.Fatalf("a script contains an expression, whose value would run as code: %s", s.Run)
	}
	files := j.t.TempDir()
	env := map[string]string{
		"PATH": j.path, "RUNNER_TEMP": j.runner + "/temp", "RUNNER_OS": "Linux", "RUNNER_ARCH": "X64",
		"GITHUB_ACTION_PATH": j.runner + "/action/" + actionFolder,
		"GITHUB_RUN_ID":      fmt.Sprint(j.jobs), "GITHUB_RUN_ATTEMPT": "1",
		"GITHUB_ENV":    files + "/env",
		"GITHUB_OUTPUT": files + "/output", "GITHUB_PATH": files + "/path", "GITHUB_STEP_SUMMARY": files + "/summary",
	}
	maps.Copy(env, j.expand(s.Env))
	c := exec.Command("bash", "--noprofile", "--norc", "-eo", "pipefail", "-c", s.Run)
	c.Dir, c.Env = j.runner+"/work", os.Environ()
	for name, value := range env {
		c.Env = append(c.Env, name+"="+value)
	}
	c.Env = slices.Concat(c.Env, j.env, j.exported)
	out, err := c.CombinedOutput()
	j.log += string(out)
	j.failed = j.failed || err != nil

	written := func(name string) string {
		text, _ := os.ReadFile(files + "/" + name) // a step need not write the file
		return string(text)
	}
	j.summary += written("summary")
	for line := range strings.Lines(written("env")) {
		j.exported = append(j.exported, strings.TrimSuffix(line, "\n"))
	}
	for line := range strings.Lines(written("path")) {
		j.path = strings.TrimSuffix(line, "\n") + ":" + j.path
	}
	for line := range strings.Lines(written("output")) {
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "=")
		j.context["steps."+s.ID+".outputs."+name] = value
	}
}
