package gotest

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"sort"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/cause"
)

// This file finds the tests that skip themselves in the simulator, but would run with go test.

// skipped returns the test and the subtests that skipped themselves.
func (o *outcome) skipped() (names []string) {
	for _, l := range o.lines {
		if l.Action == "skip" {
			names = append(names, l.Test)
		}
	}
	return names
}

// absolutePath matches a path with at least two elements in a message.
var absolutePath = regexp.MustCompile(`\B(/[\w.-]*\w){2,}`)

// explainSkips makes an outcome unknown if a test has skipped itself for lack of something that the real machine has. hostEnv
// has that machine's variables, and with repeats the run with some of them.
func (o *outcome) explainSkips(hostEnv []string, with func(env []string) outcome) {
	skipped := o.skipped()
	if o.verdict > history.Pass || skipped == nil || hostEnv == nil {
		return
	}
	blame := func(test, lack, remedy string) {
		o.verdict, o.cause = history.Undecided(cause.Untested), "skip "+lack
		o.reason = fmt.Sprintf("%s skipped itself, and the simulated machine lacks %s, which this machine has; %s", test, lack, remedy)
	}
	const leaveOut = "run it with go test, and leave it out here with -skip"
	for _, program := range o.missing {
		if _, err := exec.LookPath(program); err == nil {
			blame(skipped[0], "the program "+program, leaveOut)
			return
		}
	}
	for _, l := range o.lines {
		for _, path := range absolutePath.FindAllString(l.Text, -1) {
			if _, err := os.Stat(path); err == nil && slices.Contains(skipped, l.Test) && !strings.HasSuffix(path, ".go") {
				blame(l.Test, path, leaveOut)
				return
			}
		}
	}
	runs := func(env []string, test string) bool {
		again := with(env)
		return !slices.Contains(again.skipped(), test)
	}
	variables := slices.DeleteFunc(slices.Sorted(slices.Values(hostEnv)), func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		return slices.Contains([]string{"HOME", "PATH", "PWD", "USER", "TMPDIR"}, name) // they name the machine's own files
	})
	all := with(variables)
	for _, test := range skipped {
		if slices.Contains(all.skipped(), test) {
			continue
		}
		var names, flags []string
		for _, v := range needed(variables, func(env []string) bool { return runs(env, test) }) {
			name, _, _ := strings.Cut(v, "=")
			names, flags = append(names, name), append(flags, fmt.Sprintf(`--env %s="$%[1]s"`, name))
		}
		blame(test, "the variable "+strings.Join(names, " and "), "add "+strings.Join(flags, " "))
		return
	}
}

// needed returns a small part of the variables that suffices, given that all of them do.
func needed(variables []string, suffices func([]string) bool) (found []string) {
	for len(variables) > 0 && !suffices(found) {
		last := sort.Search(len(variables)-1, func(i int) bool { return suffices(slices.Concat(found, variables[:i+1])) })
		found, variables = append(found, variables[last]), variables[:last]
	}
	return found
}
