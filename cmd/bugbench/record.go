package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// This file adds up measurements, and stores them in the repository.

// keptFailures is the number of a bug's other failures whose seeds and reasons a record keeps.
const keptFailures = 3

var errNoCommit = errors.New("lab is not the build of a commit: commit your changes and run make, or pass --commit")

func readJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	}
	return nil
}

// readSum adds up the reports in some files. It returns nil if there are no files.
func readSum(ctx context.Context, root string, paths []string) (sum *report, err error) {
	for _, path := range paths {
		rep := &report{}
		err := readJSON(path, rep)
		switch {
		case err != nil:
			return nil, err
		case sum == nil:
			sum = rep
		case !sameSearch(ctx, root, sum, rep):
			return nil, fmt.Errorf("add %s: its generators, --nemesis or --hits differ from those of %s", path, paths[0])
		default:
			if err := sum.add(rep); err != nil {
				return nil, fmt.Errorf("add %s: %w", path, err)
			}
		}
	}
	return sum, nil
}

// sameSearch reports whether two reports have the same options, and the same code that generates faults and schedules
// runs. Builds without a commit are identified by their paths.
func sameSearch(ctx context.Context, root string, a, b *report) bool {
	switch {
	case a.Nemesis != b.Nemesis || a.Hits != b.Hits:
		return false
	case a.Commit == b.Commit:
		return a.Commit != "" || a.Lab == b.Lab
	}
	return exec.CommandContext(ctx, "git", "-C", root, "diff", "--quiet", "--end-of-options", a.Commit, b.Commit, "--",
		"nemesis/*.go", "internal/situations", "labs/search*.go", "labs/run*.go", "labs/lab_knobs.go",
		":!*_test.go").Run() == nil
}

// add adds the counts of a later report. A result replaces an earlier one that had other arguments or an error.
func (rep *report) add(later *report) error {
	rep.Commit = later.Commit
	for _, r := range later.Results {
		sum := rep.find(r.Name)
		switch {
		case sum == nil:
			rep.Results = append(rep.Results, r)
		case sum.Error != "" || sum.Args != r.Args:
			*sum = r
		case slices.ContainsFunc(r.Seeds, func(seed uint64) bool { return slices.Contains(sum.Seeds, seed) }):
			return fmt.Errorf("the seeds of %s are already counted", r.Name)
		case r.Error == "":
			sum.add(r)
		}
	}
	return nil
}

func (r *result) add(other result) {
	r.Seeds = append(r.Seeds, other.Seeds...)
	r.Budget += other.Budget
	r.CPU += other.CPU
	r.Hits += other.Hits
	r.Runs += other.Runs
	r.Unknown += other.Unknown
	r.Other += other.Other
	r.Failures = append(r.Failures, other.Failures...)
	r.FalseHits = append(r.FalseHits, other.FalseHits...)
}

// readRecord returns the suite's record, which is empty if its file does not exist.
func (s suite) readRecord(root string) (*report, error) {
	rep := &report{}
	err := readJSON(filepath.Join(root, s.record), rep)
	if errors.Is(err, os.ErrNotExist) {
		return rep, nil
	}
	return rep, err
}

// writeRecord adds a measurement of all bugs to the suite's record, and regenerates the pages. If the search has
// changed, it starts a new record.
func (s suite) writeRecord(ctx context.Context, root string, bugs []bug, rep *report) error {
	if rep.Commit == "" {
		return errNoCommit
	}
	sum, err := s.readRecord(root)
	if err != nil {
		return err
	}
	record := report{Commit: rep.Commit, Nemesis: rep.Nemesis, Hits: rep.Hits}
	if len(sum.Results) > 0 && !sameSearch(ctx, root, sum, rep) {
		sum.Results = nil
	}
	if err := sum.add(rep); err != nil {
		return err
	}
	for _, b := range bugs {
		if r := rep.find(b.name); r == nil || r.Error != "" || rep.Nemesis != "all" {
			return fmt.Errorf("record %s: it needs a complete search with --nemesis all", b.name)
		}
		r := *sum.find(b.name)
		others := slices.DeleteFunc(slices.Clone(r.Failures), failure.isHit)
		r.Failures = others[:min(len(others), keptFailures)]
		r.Group = b.group
		record.Results = append(record.Results, r)
	}
	if err := record.save(filepath.Join(root, s.record)); err != nil {
		return err
	}
	return s.writePages(root)
}
