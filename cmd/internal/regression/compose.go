package regression

import (
	"path/filepath"
	"strings"
	"time"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nodes/cluster/gosim"
)

// This file has the regressions of compose files. Their paths are relative to the regression file, so that they work in
// any clone and from any directory.

// ComposePaths returns the absolute paths of the compose files. name is the regression's file.
func (r *File) ComposePaths(name string) (paths []string) {
	for _, path := range r.Compose {
		paths = append(paths, resolve(name, path))
	}
	return paths
}

// SavedDate returns the value of compose.Options.SavedDate that repeats the regression.
func (r *File) SavedDate() (*time.Time, error) {
	if r.Date == "" {
		return &time.Time{}, nil
	}
	date, err := gosim.ParseDate(r.Date)
	if err != nil {
		return nil, usage.Errorf("date: %w", err)
	}
	return &date, nil
}

// ResolveWorkload returns the absolute path of a workload that is a Starlark file, and any other workload unchanged.
// name is the regression's file.
func ResolveWorkload(name, workload string) string {
	if isModelFile(workload) {
		return resolve(name, workload)
	}
	return workload
}

func resolve(name, path string) string {
	path = filepath.FromSlash(path)
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(physical(filepath.Dir(name)), path)
}

func isModelFile(workload string) bool { return strings.EqualFold(filepath.Ext(workload), ".star") }

// AddCompose records a lab's compose files, its date, its machine and the path of its model in r. The parameter name is
// the path of the regression file.
func (r *File) AddCompose(name string, lab labs.Lab) {
	paths, with := compose.Source(lab)
	for _, path := range paths {
		r.Compose = append(r.Compose, relativeTo(name, path))
	}
	if date := with.SavedDate; date != nil && !date.IsZero() {
		r.Date = strings.TrimSuffix(date.Format(time.RFC3339), "T00:00:00Z")
	}
	r.Machine = with.SavedMachine
	if isModelFile(with.Workload) {
		r.SetFlag("workload", relativeTo(name, with.Workload))
	}
}

// relativeTo returns a path as the regression's file with that name has it.
func relativeTo(name, path string) string {
	path = filepath.Join(physical(filepath.Dir(path)), filepath.Base(path))
	if rel, err := filepath.Rel(physical(filepath.Dir(name)), path); err == nil {
		path = rel
	}
	return filepath.ToSlash(path)
}

// physical returns the absolute path of a folder without symbolic links, as far as the folder exists.
func physical(dir string) string {
	abs, err := filepath.Abs(dir)
	if err != nil {
		return dir
	}
	if resolved, err := filepath.EvalSymlinks(abs); err == nil {
		return resolved
	}
	if parent := filepath.Dir(abs); parent != abs {
		return filepath.Join(physical(parent), filepath.Base(abs))
	}
	return abs
}
