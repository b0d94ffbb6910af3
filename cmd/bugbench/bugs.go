package main

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Groups of bugs, which have separate summaries. The track record has one group for each of its tables.
const (
	textbook = "textbook"
	setAside = "set aside"
	controls = "controls"
)

// A bug is a system that should violate a guarantee, unless its group is controls.
type bug struct {
	name, group, about string

	dir     string         // in which lab runs
	args    []string       // of lab run; {bin} stands for the output of lab build in dir
	control []string       // args for the correct version; nil if there is none
	plan    string         // a file of faults that show the bug; optional
	symptom *regexp.Regexp // that a reason for a failure must match; if nil, every failure is a hit
}

// textbookBugs reads the bugs.yaml of each program.
func textbookBugs(root string) (bugs []bug, err error) {
	paths, err := filepath.Glob(filepath.Join(root, "cmd/bugbench/testdata/*/bugs.yaml"))
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		var program struct {
			Run  string
			Bugs []struct{ Name, About, Plan, Run string }
		}
		decoder := yaml.NewDecoder(bytes.NewReader(text))
		decoder.KnownFields(true)
		if err := decoder.Decode(&program); err != nil {
			return nil, fmt.Errorf("read %s: %w", path, err)
		}
		dir := filepath.Dir(path)
		for _, listed := range program.Bugs {
			line := cmp.Or(listed.Run, program.Run)
			if !strings.Contains(line, "{bug}") {
				return nil, fmt.Errorf("read %s: the run of %s lacks {bug}", path, listed.Name)
			}
			with := func(name string) []string { return strings.Fields(strings.ReplaceAll(line, "{bug}", name)) }
			b := bug{
				name: filepath.Base(dir) + "/" + listed.Name, group: textbook, about: listed.About,
				dir: dir, args: with(listed.Name), control: with("none"), plan: listed.Plan,
			}
			if sha256.Sum256([]byte(b.name))[0]%3 == 0 {
				b.group = setAside
			}
			bugs = append(bugs, b)
		}
	}
	return bugs, nil
}

// controlsOf returns the distinct correct versions of the bugs. Each has the name of the first bug that needs it.
func controlsOf(bugs []bug, withPlans bool) (distinct []bug) {
	for _, b := range bugs {
		c := bug{name: b.name + " (fixed)", group: controls, dir: b.dir, args: b.control, symptom: b.symptom}
		if withPlans {
			c.plan = b.plan
		}
		same := func(d bug) bool {
			return d.dir == c.dir && slices.Equal(d.args, c.args) && d.plan == c.plan && d.symptom == c.symptom
		}
		if c.args != nil && !slices.ContainsFunc(distinct, same) {
			distinct = append(distinct, c)
		}
	}
	return distinct
}
