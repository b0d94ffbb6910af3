package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"

	"github.com/mattn/go-shellwords"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

// This file lets lab replay and lab explain take a failure that lab go test has stored.

// A goTestFailure is a failure that lab go test has stored.
type goTestFailure struct {
	dir   string   // has the results file
	words []string // the arguments of lab go test that repeat the failure
}

// storedGoTest returns a stored failure. args names a folder from --store, which stands for its first failure, or one of its
// logs. For any other args, storedGoTest returns nil.
func storedGoTest(args []string) (*goTestFailure, error) {
	if len(args) == 0 {
		return nil, nil
	}
	named := filepath.Clean(args[0])
	dir, isLog := named, filepath.Ext(named) == ".log"
	text, err := labs.ReadFile(filepath.Join(dir, gotest.ResultsFile))
	for isLog && err != nil && dir != filepath.Dir(dir) {
		dir = filepath.Dir(dir)
		text, err = labs.ReadFile(filepath.Join(dir, gotest.ResultsFile))
	}
	if errors.Is(err, fs.ErrNotExist) || text == nil {
		return nil, nil
	}
	var r gotest.Results
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, usage.Errorf("%s: %w", filepath.Join(dir, gotest.ResultsFile), err)
	}
	r.Packages = slices.DeleteFunc(r.Packages, func(p *gotest.Package) bool { return p == nil || slices.Contains(p.Tests, nil) })
	var chosen *gotest.Group // a new failure takes precedence over a known one
	for p, t := range r.All() {
		for _, g := range t.Groups {
			if g == nil || len(g.Seeds) == 0 || isLog && gotest.LogPath(dir, p, t, g) != named || !isLog && !g.Failed() {
				continue
			}
			if chosen == nil || chosen.Known != "" && g.Known == "" {
				chosen = g
			}
		}
	}
	if chosen == nil {
		return nil, usage.Errorf("%s has no failure of a Go test", args[0])
	}
	words, err := shellwords.Parse(chosen.Command)
	if err != nil || !slices.Contains(words, "test") {
		return nil, usage.Errorf("%s: the stored command is not one of lab go test", args[0])
	}
	machine := map[bool]string{false: gotest.FixedMachine, true: gotest.SeededMachine}[r.SeededMachines]
	defaults := []string{
		"--machine", machine, "--latency", gotest.SeededMachine, "--schedule", cmp.Or(r.Schedule, gotest.RareSchedule),
	}
	return &goTestFailure{dir, append(defaults, words[slices.Index(words, "test")+1:]...)}, nil
}

// replayGoTest runs lab go test to repeat a stored failure, for the command c.
func (a *app) replayGoTest(c *cobra.Command, from string, stored *goTestFailure) (err error) {
	f := &goTestFlags{}
	o, err := f.parse(a.goTestCommand(f), stored.words)
	if err != nil {
		return usage.Errorf("%s: %w", from, err)
	}
	// The folder may come from someone else, so its command writes no file.
	f, o.CoverProfile, o.Seeds, o.For, o.Switches = &goTestFlags{}, "", 1, 0, c.Name() == "explain"
	hostAccess := false
	c.Flags().Visit(func(flag *pflag.Flag) {
		switch on := flag.Value.String() == "true"; flag.Name {
		case hostAccessFlag:
			hostAccess = on
		case trustFlag:
		case "quiet":
			f.output.Quiet = on
		case "verbose":
			o.Verbose = on
		case "json":
			f.output.Formats = []string{"json"}
		case "format":
			f.output.Formats = flag.Value.(pflag.SliceValue).GetSlice()
		default:
			err = cmp.Or(err, usage.Errorf("--%s does not apply to a Go test", flag.Name))
		}
	})
	if err := cmp.Or(err, permitBuildFlags(from, o.Build, hostAccess)); err != nil {
		return err
	}
	if err := a.confirmGoTest(c.Context(), stored.dir, stored.words); err != nil {
		return err
	}
	return a.doGoTest(c.Context(), o, f)
}
