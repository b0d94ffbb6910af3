package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file implements "lab run" for compose files.

const (
	hostAccessFlag = "allow-host-access"
	maxTimeout     = 10 * time.Minute
)

// notForCompose has the flags of lab run that a compose file does not take, with the reason.
var notForCompose = []struct{ flag, why string }{
	{"nodes", "the file's services are the nodes; add services or set deploy.replicas"},
	{"bug", "only the built-in designs have known bugs"},
	{"bin", "each service names its own image and command"},
	{"image", "each service names its own image; write image: ${IMAGE} and give --set IMAGE=NAME"},
}

// isCompose reports whether the first argument of lab run is a path, even a mistyped one. A lab's name or a URL is not.
func (a *app) isCompose(word string) bool {
	if _, err := a.lab(word); err == nil || strings.Contains(word, "://") {
		return false
	}
	if _, ok := a.project(word); ok { // a course has a folder of the same name, and so may a user's own system
		return slices.Contains(composeFolders(), word)
	}
	if _, err := os.Stat(word); err == nil {
		return true
	}
	if strings.ContainsAny(word, "./"+string(filepath.Separator)) {
		return true
	}
	return usage.Nearest(word, a.labNames()) == "" &&
		usage.Nearest(word, append(composeFolders(), "compose", "docker-compose")) != ""
}

// composeFolders returns the folders in the current directory that have a compose file.
func composeFolders() (folders []string) {
	files, _ := filepath.Glob("*/*compose.y*ml")
	for _, path := range files {
		folders = append(folders, filepath.Dir(path))
	}
	return folders
}

// composeLab checks the flags of a run of compose files, loads the files, and returns their lab.
func (a *app) composeLab(ctx context.Context, f *runFlags) (labs.Lab, error) {
	o, err := f.composeOptions()
	if err != nil {
		return labs.Lab{}, err
	}
	if f.compose, err = a.loadCompose(ctx, f.Files, o, f.output.Quiet); err != nil {
		return labs.Lab{}, err
	}
	return f.compose.Lab(), nil
}

// composeOptions validates the flags, and returns the options for loading a compose file.
func (f *runFlags) composeOptions() (o compose.Options, err error) {
	for _, not := range notForCompose {
		if f.Given(not.flag) {
			return o, usage.Errorf("--%s does not apply to a compose file: %s", not.flag, not.why)
		}
	}
	if f.Given("on") && f.On != onDocker && f.On != onSim {
		return o, usage.Errorf("--on %s: a compose file runs on docker or on sim", f.On)
	}
	if t := f.Timeout; f.Given("timeout") && (t < time.Millisecond || t > maxTimeout) {
		return o, usage.Errorf("--timeout %s: it must be between 1ms and %s", t, phrase.Duration(maxTimeout))
	}
	o = compose.Options{
		Workload: f.Workload, Timeout: f.Timeout, Profiles: f.Profiles, AllowHostAccess: f.HostAccess,
		Clients: max(f.Clients, 0), Command: f.Args, PlanOnly: f.print, SavedDate: f.savedDate, SavedMachine: f.savedMachine,
		Automatic: !f.Given("on"), Simulated: f.Given("on") && f.On == onSim,
	}
	o.Set, err = variables(f.Set)
	return o, cmp.Or(err, f.forCommand())
}

// forCommand validates the flags and fills in defaults for a run whose workload is a command given after "--". Without
// --time, faults are injected until the command ends.
func (f *runFlags) forCommand() error {
	if len(f.Args) == 0 {
		return nil
	}
	for _, name := range []string{"workload", "timeout", "clients", "rate"} {
		if f.Given(name) {
			return usage.Errorf("--%s does not apply with a command after --, which runs in place of the workload", name)
		}
	}
	if !f.Given("time") && !f.print {
		f.Time = untilEnded
	}
	return nil
}

// runsCommand reports whether the lab's workload is a user command given after "--".
func runsCommand(lab labs.Lab) bool {
	_, o := compose.Source(lab)
	return len(o.Command) > 0
}

// defaultTime returns the length of the fault phase of a lab if --time is not given.
func defaultTime(lab labs.Lab) time.Duration {
	if runsCommand(lab) {
		return untilEnded
	}
	return time.Minute
}

// lengthenRuns raises the default of --time for a set of runs with random faults, if the start-up of a compose file would
// take much of each run. Other faults may occur only once in a run.
func (a *app) lengthenRuns(ctx context.Context, f *runFlags, o *labs.Options) error {
	preset, _, _ := nemesis.SplitPreset(o.Nemesis) // the options are valid
	if f.compose == nil || f.Given("time") || preset == "" || preset == "none" {
		return nil
	}
	length, err := f.compose.AmortizedTime(ctx)
	switch {
	case ctx.Err() != nil:
		return errInterrupted()
	case err != nil:
		return withStatus(err)
	case length > f.Time:
		fmt.Fprintf(a.err, "lab: start-up is costly, so each run has --time %s instead of %s\n",
			phrase.Duration(length), phrase.Duration(f.Time))
		f.Time, o.Time = length, length
	}
	return nil
}

// variables parses the NAME=VALUE items of --set for a compose file. The flag is split at commas, so an item without
// "=" is joined back to the previous value.
func variables(words []string) (map[string]string, error) {
	var set map[string]string
	last := ""
	for _, word := range words {
		name, value, ok := strings.Cut(word, "=")
		switch name = strings.TrimSpace(name); {
		case !ok && last != "":
			set[last] += "," + word
		case !ok || name == "":
			return nil, usage.Errorf("--set %s: write NAME=VALUE", word)
		default:
			if set == nil {
				set = map[string]string{}
			}
			set[name], last = value, name
		}
	}
	return set, nil
}

// A composeSystem is a loaded compose file, with the line that shows its progress.
type composeSystem struct {
	*compose.System
	fake     func(nodes.Spec) (labs.Cluster, error) // see app.fakeCompose
	progress *startProgress
}

// loadCompose loads compose files. The system is closed when the command ends.
func (a *app) loadCompose(ctx context.Context, paths []string, o compose.Options, quiet bool) (*composeSystem, error) {
	progress := &startProgress{bar: a.bar(quiet)}
	if o.Progress = progress.step; !quiet {
		o.Output = a.err // standard output may have a format for programs
	}
	o.Note = func(text string) {
		progress.above(func() { fmt.Fprintln(a.err, strings.Join(terminal.Wrap("lab: "+text, a.screen.Width), "\n")) })
	}
	if !quiet {
		o.Slow = o.Note
	}
	done := progress.begin("reading " + relativePath(paths[0]))
	s, err := compose.Load(ctx, paths, o)
	done()
	switch {
	case err != nil && ctx.Err() != nil:
		return nil, errInterrupted()
	case err != nil:
		return nil, withStatus(err)
	}
	a.closers = append(a.closers, s)
	return &composeSystem{s, a.fakeCompose, progress}, nil
}

// runtime returns the name of the system's runtime.
func (s *composeSystem) runtime() string {
	if s.Simulated() {
		return onSim
	}
	return onDocker
}

func (s *composeSystem) about() string {
	if s.Simulated() {
		return "the services of a compose file, in the deterministic simulator"
	}
	return "real containers of a compose file, in real time"
}

// checkProgram accepts every path, because a service is upgraded to an image or to a program that its file names.
func (*composeSystem) checkProgram(string) error { return nil }

// Start starts the system. Containers show their progress. Simulations do not, because several may run at once.
func (s *composeSystem) Start(ctx context.Context, spec nodes.Spec) (labs.Cluster, error) {
	if !s.Simulated() {
		defer s.progress.begin("starting")()
	}
	if s.fake != nil {
		return s.fake(spec)
	}
	return s.System.Start(ctx, spec)
}

// notKnobs removes from settings the items that a knob of the system accepts, unless given has them, and returns it.
func (s *composeSystem) notKnobs(settings, given map[string]string) map[string]string {
	system := s.Lab().System
	maps.DeleteFunc(settings, func(name, value string) bool {
		_, isGiven := given[name]
		_, err := system.Tuned(nodes.Topology{}, map[string]string{name: value})
		return err == nil && !isGiven
	})
	return settings
}

// use makes the system the subject of o.
func (s *composeSystem) use(o *labs.Options) { *o = o.With(s) }

// addHostAccessFlag adds --allow-host-access to a command that runs a saved run or a regression again.
func addHostAccessFlag(c *cobra.Command, allowed *bool) {
	c.Flags().BoolVar(allowed, hostAccessFlag, false, "for a compose file: permit privileged containers, host networking, "+
		"the Docker socket, and the command that was saved after --")
}

// permitCommand returns an error if a saved command would run without the user's consent. from is the file or folder
// that holds the command.
func permitCommand(from string, command []string, allowed bool) error {
	if len(command) == 0 || allowed {
		return nil
	}
	return usage.Errorf("%s runs this command on your machine: %s\ngive --%s to permit it",
		from, shellWords(command), hostAccessFlag)
}

// reloadCompose loads the compose files of the run that is saved in dir. It returns the system, and the options that
// repeat the run's faults on it.
func (a *app) reloadCompose(ctx context.Context, dir string, saved *labs.Run, lab labs.Lab,
	allowed, quiet bool) (*composeSystem, labs.Options, error) {
	paths, with := compose.Source(lab)
	if err := permitCommand(dir, with.Command, allowed); err != nil {
		return nil, labs.Options{}, err
	}
	o := saved.Again()
	with.Simulated = with.Simulated && o.On != onDocker
	with.Set, with.Clients, with.AllowHostAccess = o.Settings.Map(), o.Clients, allowed
	for name := range saved.Topology.Knobs { // they stay knobs, so that a shrink can reset them
		delete(with.Set, name)
	}
	s, err := a.loadCompose(ctx, paths, with, quiet)
	if err == nil {
		// A value that no knob accepts any more is treated like an item of --set, which applies or is refused.
		if set := s.notKnobs(o.Settings.Map(), with.Set); len(set) > len(with.Set) {
			with.Set = set
			s, err = a.loadCompose(ctx, paths, with, quiet)
		}
	}
	if err != nil {
		return nil, o, &statusError{exitStatus(err), fmt.Errorf("%s: %w", dir, err)}
	}
	o.Nodes = 0 // the file may have other services now
	s.use(&o)
	return s, o, nil
}

// hostArgument returns the flag that a command needs to run a saved run of the lab again, with a space before it, or
// "".
func hostArgument(lab labs.Lab) string {
	if _, o := compose.Source(lab); o.AllowHostAccess || len(o.Command) > 0 {
		return " --" + hostAccessFlag
	}
	return ""
}

// neverStarted reports whether a run of a compose file was interrupted before any service had written a log line,
// so that it has nothing to save.
func neverStarted(run *labs.Run) bool {
	return run.Traits().Services && run.Stopped && run.Cluster == nil && len(run.Logs) == 0
}
