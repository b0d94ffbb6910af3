package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/ownrun"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/guest"
	"faultlab/nodes/cluster/process"
)

// This file decides whether a command needs Linux, before the command prints or writes anything. route_container.go runs
// such a command in a container. A command with invalid input is not routed, so it reports its own error.

// linuxNeeds has the things of this machine that a command uses in its container.
type linuxNeeds struct {
	compose.Needs
	folders []string // are written, in addition to the working directory and the paths on the command line
	goFlags []string // of go list, to find the modules of the Go packages
	// confirm asks for consent to the programs of a received run folder. It is nil if the command asks no question.
	confirm func() error

	tools    []string               // see [docker.Workspace.Tools]
	optional bool                   // without a container, the command runs on this system
	sandbox  bool                   // the command isolates programs; see route_sandbox.go
	outputs  []string               // with sandbox, the files and folders that the command writes
	key      func() ([]byte, error) // returns the key of secret seeds, if that replaces --key; may be nil
}

// A router finds the needs of one command.
type router struct {
	*app
	flags      *pflag.FlagSet
	hostAccess bool
	always     bool        // see docker.ContainerEnv
	needs      *linuxNeeds // nil if the command runs on this system
}

// routeToLinux makes the commands that may need Linux run in a container when they do. line has the arguments of the
// process.
func (a *app) routeToLinux(root *cobra.Command, line []string) {
	inspectors := map[string]func(*router, context.Context, []string){
		"run": (*router).inspectRun, "test": (*router).inspectTest, "regress": (*router).inspectRegressions,
		"replay": (*router).inspectSavedRun, "shrink": (*router).inspectSavedRun, "explain": (*router).inspectSavedRun,
		"go test": (*router).inspectGoTest, "grade": (*router).inspectGrade,
	}
	for name, inspect := range inspectors {
		c, _, _ := root.Find(strings.Fields(name))
		direct := c.RunE
		c.RunE = func(c *cobra.Command, args []string) error {
			routes, always, err := routesToLinux()
			if err != nil {
				return err
			}
			r := &router{app: a, flags: c.Flags(), always: always}
			r.hostAccess = r.isSet(hostAccessFlag)
			if routes {
				inspect(r, c.Context(), args)
			}
			return r.dispatch(c.Context(), line, func() error { return direct(c, args) })
		}
	}
}

// dispatch runs an inspected command line in a container, or calls direct to run it on this system.
func (r *router) dispatch(ctx context.Context, line []string, direct func() error) error {
	if r.needs == nil {
		return direct()
	}
	if dir, err := filepath.Abs(r.value("store")); err == nil { // the default may be a link
		r.needs.folders = append(r.needs.folders, dir)
	}
	err := r.runInContainer(ctx, line, r.needs, r.isSet("quiet"))
	if cannot, ok := errors.AsType[*docker.Cannot](err); ok && r.needs.optional && !r.always {
		fmt.Fprintf(r.err, "lab: warning: this command runs without its Linux container, because %s\n", cannot)
		return direct()
	}
	return err
}

// routesToLinux reports whether the commands that need Linux run in a container, and whether the user has forced that.
func routesToLinux() (routes, always bool, err error) {
	always, never, err := docker.WorkspacePolicy()
	if err != nil {
		return false, false, usage.Errorf("%w", err)
	}
	return always || runtime.GOOS != "linux" && !never, always, nil
}

// value returns the value of a flag, or "" if the command has no such flag.
func (r *router) value(name string) string {
	if f := r.flags.Lookup(name); f != nil {
		return f.Value.String()
	}
	return ""
}

func (r *router) isSet(flag string) bool { return r.value(flag) == "true" }

// add records that the command needs Linux, and these things.
func (r *router) add(n compose.Needs) {
	if r.needs == nil {
		r.needs = &linuxNeeds{Go: map[string][]string{}}
	}
	r.needs.Paths = append(r.needs.Paths, n.Paths...)
	r.needs.Programs = append(r.needs.Programs, n.Programs...)
	r.needs.Engine = r.needs.Engine || n.Engine
	for dir, patterns := range n.Go {
		r.needs.Go[dir] = append(r.needs.Go[dir], patterns...)
	}
}

// addSubject records the needs of the system under test that a Spec describes.
func (r *router) addSubject(ctx context.Context, s runspec.Spec) {
	if len(s.Files) == 0 {
		r.addProgram(s.Bin, s.On)
		return
	}
	s.HostAccess = r.hostAccess
	if o, err := (&runFlags{Spec: s}).composeOptions(); err == nil {
		if n, err := compose.SimulationNeeds(ctx, s.Files, o); err == nil && n != nil {
			r.add(*n)
		}
	}
}

// addProgram records the needs of a --bin program on a runtime. on is "" for the program's default runtime.
func (r *router) addProgram(bin, on string) {
	path := lookPath(bin)
	if on == "" && bin != "" {
		on = runtimeOfProgram(bin)
	}
	simulated := on == onSim && bin != "" && !guest.IsProgram(path)
	if !simulated && (on != onProcess || !r.always && process.Check() == nil) {
		return
	}
	if bin == "" {
		r.add(compose.Needs{})
		return
	}
	if name := filepath.Base(bin); slices.Contains([]string{"python", "python3", "java"}, name) && !isRegularFile(bin) {
		r.add(compose.Needs{Programs: []string{name}}) // the image has it, even if this machine does not
		return
	}
	path, _ = filepath.Abs(path)
	if _, err := os.Stat(path); err != nil {
		return
	}
	var n compose.Needs
	if !isSystemPath(path) {
		n.Paths = []string{filepath.Dir(path)}
	}
	if !gosim.IsProgram(path) {
		n.Programs = []string{path}
	}
	r.add(n)
}

func (r *router) inspectRun(ctx context.Context, args []string) {
	s := runspec.Bound(r.flags)
	if r.isCompose(args[0]) {
		s.Files, s.Args = splitAtDash(r.flags, args)
	}
	if r.value("workers") == "" { // the container has no network
		r.addSubject(ctx, s)
	}
}

func (r *router) inspectTest(ctx context.Context, _ []string) {
	r.addSubject(ctx, runspec.Bound(r.flags))
}

func (r *router) inspectSavedRun(ctx context.Context, args []string) {
	if stored, _ := storedGoTest(args); stored != nil {
		f := &goTestFlags{}
		if o, err := f.parse(r.goTestCommand(f), stored.words); err == nil {
			r.addGoTests(o.Flags)
		}
		if r.needs != nil {
			r.needs.confirm = func() error { return r.confirmGoTest(ctx, stored.dir, stored.words) }
		}
		return
	}
	dir, err := store.Store{Dir: r.value("store")}.Find(args)
	if err != nil || r.value("on") != "" { // --on selects containers
		return
	}
	if failed, err := failedRunOfSet(dir); err == nil {
		dir = failed
	}
	saved, lab, _, err := labs.Outline(dir, r.readers())
	if err != nil {
		return
	}
	s := runspec.Of(lab, saved.Options)
	s.Files, _ = composeSourceHere(lab)
	s.Bin = docker.HostPath(s.Bin)
	_ = s.Parse("on", cmp.Or(s.On, onSim))          // the saved runtime counts as given
	_ = (*runspec.List)(&s.Set).Set(r.value("set")) // both accept any text
	r.addSubject(ctx, s)
	if r.needs == nil {
		return
	}
	path, _ := filepath.Abs(dir) // runInContainer reports a missing working directory
	r.needs.folders = append(r.needs.folders, path)
	if !isOwn(ownrun.Run(dir)) {
		r.needs.confirm = func() error { return r.confirmPrograms(ctx, dir, saved, lab, r.hostAccess, false) }
	}
}

// composeSourceHere is like [compose.Source], but translates the paths that a lab in a container has saved.
func composeSourceHere(lab labs.Lab) ([]string, compose.Options) {
	paths, o := compose.Source(lab)
	for i, path := range paths {
		paths[i] = docker.HostPath(path)
	}
	return paths, o
}

func (r *router) inspectRegressions(ctx context.Context, args []string) {
	names, err := regression.Find(args)
	if err != nil || r.value("on") != "" {
		return
	}
	overrides := withoutEmpty(map[string]string{"bin": r.value("bin"), "set": r.value("set")})
	for _, name := range names {
		file, err := regression.Read(name)
		if err != nil {
			continue
		}
		if file.Lab == regression.GoTestLab {
			if o, err := r.goTestOptions(name, &regressionRun{File: file}, r.hostAccess); err == nil {
				r.addGoTests(o.Flags)
			}
		} else if f, err := (&regressionRun{File: file}).flags(name, overrides); err == nil {
			r.addSubject(ctx, f.Spec)
		}
	}
}

func (r *router) inspectGoTest(_ context.Context, args []string) {
	f := &goTestFlags{}
	c := r.goTestCommand(f)
	c.InitDefaultHelpFlag()
	o, err := f.parse(c, args)
	if r.flags = c.Flags(); err == nil && !r.flags.Changed("help") {
		r.addGoTests(o.Flags)
	}
}

func (r *router) addGoTests(f *gotest.Flags) {
	dir, err := filepath.Abs(f.Dir)
	if info, missing := os.Stat(dir); err != nil || missing != nil || !info.IsDir() {
		return
	}
	r.add(compose.Needs{Paths: []string{dir}, Go: map[string][]string{dir: append([]string{"."}, f.Packages...)}})
	r.needs.goFlags = append(r.needs.goFlags, "-test")
	for _, flag := range f.Build {
		if name, _, _ := strings.Cut(flag, "="); name == "-tags" || name == "-mod" || name == "-modfile" {
			r.needs.goFlags = append(r.needs.goFlags, flag)
		}
	}
}
