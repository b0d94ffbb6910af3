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

	"go.yaml.in/yaml/v4"
)

// Groups of bugs, which have separate summaries. The track record has one group for each of its tables.
const (
	textbook    = "textbook bugs"
	mistakes    = "mistakes"
	knownMisses = "former misses"
	setAside    = "set aside"
	controls    = "controls"
)

// A suite is a list of bugs with one record. Its paths are relative to the repository.
type suite struct {
	name   string
	load   func(root string) ([]bug, error)
	record string
	pages  []string // that show the record
}

func (o options) suite() suite {
	switch {
	case o.designs:
		return suite{"designs", designBugs, "cmd/bugbench/testdata/designs.json", []string{benchmarkPage}}
	case o.trackRecord || o.record && !o.setAside:
		return suite{"servers", trackRecordBugs, "docs/reference/track-record.json", []string{trackRecordPage, readmePage}}
	}
	return suite{"textbook", textbookBugs, "cmd/bugbench/testdata/textbook.json", []string{benchmarkPage}}
}

// A bug is a system that should violate a guarantee, unless its group is controls.
type bug struct {
	name, group, about string

	dir     string   // in which lab runs
	args    []string // of lab run; {bin} stands for the output of lab build in dir
	control []string // args for the correct version; nil if there is none
	fix     string   // for a compose file: the value of --set that selects the correct version

	plan      string   // a file of faults that show the bug; optional
	planFlags []string // of lab run, which the plan needs

	guarantee string         // in the track record: the id of the guarantee that the bug violates, if any
	symptom   *regexp.Regexp // in the track record: matches the reason for a failure

	mistake string // in a design: the value of mistakeVariable
	edits   []edit
}

// readYAML decodes a file, and rejects unknown fields.
func readYAML(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(into); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// withoutScale returns the name of a bug's switch. An entry such as "unfenced@10s" is the bug "unfenced" at one time scale.
func withoutScale(entry string) string {
	name, _, _ := strings.Cut(entry, "@")
	return name
}

// textbookBugs reads the bugs.yaml of each program.
func textbookBugs(root string) (bugs []bug, err error) {
	paths, err := filepath.Glob(filepath.Join(root, "cmd/bugbench/testdata/*/bugs.yaml"))
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		var program struct {
			Run  string
			Bugs []struct{ Name, About, Plan, Run string }
		}
		if err := readYAML(path, &program); err != nil {
			return nil, err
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
				dir: dir, args: with(withoutScale(listed.Name)), control: with("none"), plan: listed.Plan,
			}
			if strings.Contains(line, "bug={bug}") {
				b.fix = "bug=none"
			}
			if sha256.Sum256([]byte(withoutScale(b.name)))[0]%3 == 0 {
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
			c.plan, c.planFlags = b.plan, b.planFlags
		}
		same := func(d bug) bool {
			samePlan := d.plan == c.plan && slices.Equal(d.planFlags, c.planFlags)
			return d.dir == c.dir && slices.Equal(d.args, c.args) && samePlan && d.symptom == c.symptom
		}
		if c.args != nil && !slices.ContainsFunc(distinct, same) {
			distinct = append(distinct, c)
		}
	}
	return distinct
}
