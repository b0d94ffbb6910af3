package cmd

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nemesis"
)

// This file has the regressions of compose files. Their paths are relative to the regression file, so that they work in any
// clone and from any directory.

// loadCompose loads the compose files that the regression in the file name refers to.
func (r *regression) loadCompose(ctx context.Context, a *app, name string, some map[string]string, f *regressFlags) error {
	if err := permitCommand("the regression", r.Args, f.hostAccess); err != nil {
		return err
	}
	c, flags, err := r.flags(a, some)
	if err != nil {
		return err
	}
	resolve := func(path string) string {
		if path = filepath.FromSlash(path); filepath.IsAbs(path) {
			return path
		}
		return filepath.Join(physical(filepath.Dir(name)), path)
	}
	for _, path := range r.Compose {
		flags.compose.files = append(flags.compose.files, resolve(path))
	}
	if isModelFile(flags.compose.workload) {
		flags.compose.workload = resolve(flags.compose.workload)
	}
	flags.compose.hostAccess, flags.output.quiet = f.hostAccess, f.output.quiet
	_, err = a.composeLab(ctx, c, flags)
	r.system = flags.compose.system
	return err
}

// onContainers reports whether the regression has compose files that run on containers.
func (r *regression) onContainers() bool { return r.system != nil && !r.system.Simulated() }

func isModelFile(workload string) bool { return strings.EqualFold(filepath.Ext(workload), ".star") }

// addCompose adds the compose files of a lab and the flags that only they take. name is the regression's file.
func (r *regression) addCompose(name string, lab labs.Lab, o labs.Options) {
	relative := func(path string) string {
		path = filepath.Join(physical(filepath.Dir(path)), filepath.Base(path))
		if rel, err := filepath.Rel(physical(filepath.Dir(name)), path); err == nil {
			path = rel
		}
		return filepath.ToSlash(path)
	}
	paths, with := compose.Source(lab)
	for _, path := range paths {
		r.Compose = append(r.Compose, relative(path))
	}
	if isModelFile(with.Workload) {
		with.Workload = relative(with.Workload)
	}
	if with.Workload != "" {
		r.add("workload", with.Workload)
	}
	if with.Timeout > 0 {
		r.add("timeout", short(with.Timeout))
	}
	if len(with.Profiles) > 0 {
		r.add("profile", strings.Join(with.Profiles, ","))
	}
	if words := o.Settings.Words(); len(words) > 0 {
		r.add("set", joinSettings(words))
	}
	r.Args = with.Command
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

// isComposeFile reports whether a YAML file in a folder of regressions is a compose file, and therefore no regression.
func isComposeFile(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	var top map[string]yaml.Node
	if text, err := nemesis.CleanYAML(path, file); err != nil || yaml.Unmarshal(text, &top) != nil {
		return false
	}
	has := func(key string) bool { _, ok := top[key]; return ok }
	return !has("lab") && (has("services") || has("x-lab"))
}
