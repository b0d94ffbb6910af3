package cmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/grading"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/labs/report"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/process"
	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/guest"
	"faultlab/nodes/wire"
)

// gradeOne grades one submission. onTask is called with the partial grade after each task. It is nil for --check.
func (m *grader) gradeOne(ctx context.Context, s grade.Submission, onTask func(*grade.Grade) error) (*grade.Grade, error) {
	bar := m.bar(m.quiet)
	defer bar.Clear()
	g := &grade.Grader{
		Assignment: m.assignment, Lab: m.lab, Student: s.Student, Key: m.secret, Told: onTask, Draw: report.Picture,
		Version: versionID(),
		Tick: func(task string, done, all int) {
			bar.Show(func() string { return fmt.Sprintf("%s: %d of %d runs", task, done, all) })
		},
	}
	ctx, cancel := context.WithTimeout(ctx, m.assignment.Budget)
	defer cancel()
	work, err := os.MkdirTemp("", "lab-grade-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	box := filepath.Join(work, "submission")
	if err := errors.Join(os.Chmod(work, 0o711), os.Mkdir(box, 0o755)); err != nil {
		return nil, err
	}
	root, why, err := m.assignment.Unpack(s, box)
	if err != nil {
		return nil, usage.Errorf("cannot read the submission: %w", err)
	}
	if why != "" {
		return g.Nothing("nothing was graded: " + why), nil
	}
	if m.assignment.Hunt != nil {
		g.Typed = func(labs.Options, int) string { return "" }
		return m.hunt(ctx, g, root)
	}
	b, why := m.assignment.Choose(root)
	if why != "" {
		return g.Nothing("nothing was graded: " + why), nil
	}
	resembles := ""
	if !m.check {
		resembles = grading.Resemblance(m.assignment, os.DirFS(filepath.Dir(m.path)), os.DirFS(root))
		g.Told = func(partial *grade.Grade) error {
			partial.Resembles = resembles
			return onTask(partial)
		}
	}
	defer setEnv("PATH", os.Getenv("PATH"))() // the sandbox narrows PATH
	p, why, err := m.build(ctx, b, box, root)
	if err != nil {
		return nil, err
	}
	if why != "" {
		return g.Nothing("nothing was graded: " + why), nil
	}
	g.Folder, g.Typed = root, func(o labs.Options, seeds int) string { return m.repeatCommand(b, o, seeds) }
	g.Ordinary = !p.Real && isOrdinary(p.Command[0])
	// Programs are compiled again for this machine. No other submission can use the result, so the cache is temporary.
	defer setEnv("XDG_CACHE_HOME", filepath.Join(work, "cache"))()
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the output of third-party nodes may be large
	result, err := g.Grade(ctx, p)
	if err == nil {
		result.Resembles = resembles
	}
	return result, err
}

// setEnv sets an environment variable, and returns a function that restores it.
func setEnv(name, value string) func() {
	old, had := os.LookupEnv(name)
	os.Setenv(name, value)
	return func() {
		if os.Unsetenv(name); had {
			os.Setenv(name, old)
		}
	}
}

// build builds the submission in the directory root, which is inside the directory box. If the build fails because of
// the submission, the result "why" holds the reason.
func (m *grader) build(ctx context.Context, b *grade.Build, box, root string) (p grade.Program, why string, err error) {
	var cell *process.Cell
	var env []string
	if !m.trust {
		if cell, err = process.NewCell(m.private()...); err != nil {
			return p, "", fmt.Errorf("%w; run lab as root in a dedicated container, "+
				"or pass --trust to build and run submissions with your own permissions", err)
		}
		os.Setenv("PATH", cell.Path())
		warm, err := m.warmCache(ctx, b)
		if err != nil {
			return p, "", err
		}
		home := filepath.Join(root, ".home")
		if err := errors.Join(os.RemoveAll(home), cell.Give(box), cell.Share(warm, home)); err != nil {
			return p, "", err
		}
		env = slices.Concat(buildEnv, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home})
		cell.Lend(root)
	}
	command, why, err := b.Make(ctx, root, env, cell.Run)
	if err != nil || why != "" {
		return p, why, err
	}
	notice := ""
	if b.On == grade.OnSim && isOrdinary(command[0]) {
		unavailable := gosim.OrdinaryAvailable()
		if unavailable == nil {
			return m.simulate(command, root)
		}
		notice = "the submission ran as processes, in real time and without power loss: " +
			phrase.OneLine(unavailable.Error())
	}
	p, why, err = chooseRuntime(command, cell)
	p.Notice = notice
	return p, why, err
}

// private returns the files and folders that a submission must not read.
func (m *grader) private() []string {
	paths := slices.Concat([]string{m.path, m.key}, m.submission, m.hide)
	return slices.DeleteFunc(paths, func(path string) bool { return path == "" })
}

// simulate returns a built program that runs in the simulator with the interpreters and libraries of this machine. If the
// program cannot run because of the submission in the directory root, why has the reason.
func (m *grader) simulate(command []string, root string) (p grade.Program, why string, err error) {
	if root, err = filepath.Abs(root); err != nil {
		return p, "", err
	}
	o := gosim.HostOptions{Hidden: append(m.private(), root)}
	if !m.trust {
		o.Untrusted = root
	}
	program, err := gosim.FromHost(command, o)
	if prefix := root + string(filepath.Separator); err != nil && strings.HasPrefix(command[0], prefix) {
		return p, strings.ReplaceAll(err.Error(), prefix, ""), nil
	}
	if err != nil {
		return p, "", fmt.Errorf("cannot run submissions: %w", err)
	}
	start := func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return starter(program.StartNodes)
	}
	return grade.Program{Command: command, On: onSim, Start: start}, "", nil
}

// buildEnv is the environment of builds, in addition to the assignment's own. There is no network, and GOPROXY=off
// makes Go fail sooner.
var buildEnv = []string{"LANG=C.UTF-8", "GOPROXY=off", "GOTOOLCHAIN=local", "GOFLAGS=-buildvcs=false"}

// chooseRuntime chooses the runtime of a built program: the simulator for WebAssembly and for output of lab build, and
// otherwise sandboxed processes. If the program cannot run, why has the reason.
func chooseRuntime(command []string, cell *process.Cell) (p grade.Program, why string, err error) {
	p.Command = command
	if guest.IsProgram(command[0]) {
		if err := guest.Runnable(command[0]); err != nil {
			return p, strings.ReplaceAll(err.Error(), command[0], filepath.Base(command[0])), nil
		}
		p.On = "sim"
		p.Start = func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error) {
			steps, replies := grade.Steps(o)
			allowance := guest.Allowance{Context: ctx, Steps: steps, Replies: replies}
			return starter(func(s nodes.Spec) (*guest.Cluster, error) { return guest.StartWithin(s, allowance) })
		}
		return p, "", nil
	}
	if gosim.IsProgram(command[0]) {
		if cell != nil { // such a program confines itself, and a forged one would not
			return p,
				"a program from lab build is graded only with --trust; build it with go build, or for WebAssembly", nil
		}
		if err := gosim.Check(command[0]); err != nil {
			return p, strings.ReplaceAll(err.Error(), command[0], filepath.Base(command[0])), nil
		}
		p.On = "sim"
		p.Start = func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
			return starter(gosim.StartNodes)
		}
		return p, "", nil
	}
	if err := process.Runnable(command[0]); err != nil {
		return p, strings.ReplaceAll(err.Error(), command[0], filepath.Base(command[0])), nil
	}
	p.On, p.Real = "process", true
	p.Start = func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return starter(func(s nodes.Spec) (*process.Cluster, error) { return process.StartIn(s, cell) })
	}
	return p, "", nil
}

// repeatCommand returns the command with which a student reproduces a run, in the folder of the submission.
func (m *grader) repeatCommand(b *grade.Build, o labs.Options, seeds int) string {
	a := *m.app
	a.name = a.program()
	f := runFlags{Spec: runspec.Of(m.lab, o)}
	f.Bin, f.Args = b.Program[0], b.Program[1:]
	f.Seeds = seeds
	if b.On != grade.OnSim { // the program implies the runtime
		f.On = ""
	}
	if len(o.Check) > 0 && !hasImplementationChecks(m.lab, o) { // the default selects the same
		f.Check = nil
	}
	if len(o.Plan) > 0 {
		f.Plan = "plan.yaml"
	} else if o.Plan != nil {
		f.Nemesis = []string{"none"}
	}
	return a.commandOf(m.lab, f)
}

// hunt reads a student's plan and requests from root, and grades them by the bugs that they catch.
func (m *grader) hunt(ctx context.Context, g *grade.Grader, root string) (*grade.Grade, error) {
	var plan nemesis.Schedule
	var requests []history.Op
	found := false
	for _, name := range []string{"plan.yaml", "plan.yml", "plan.json"} {
		file, err := os.Open(filepath.Join(root, name))
		if err != nil {
			continue
		}
		plan, err = nemesis.ReadPlan(file)
		file.Close()
		if err != nil {
			why := strings.ReplaceAll(err.Error(), root+string(filepath.Separator), "")
			return g.Nothing("nothing was graded: " + why), nil
		}
		found = true
		break
	}
	if file, err := os.Open(filepath.Join(root, "requests.jsonl")); err == nil && m.assignment.Hunt.Requests > 0 {
		defer file.Close()
		codec, err := wire.New(append(slices.Clip(m.lab.System.Bodies), wire.Error{})...)
		if err != nil {
			return nil, err
		}
		if requests, err = history.ReadOps(file, codec); err != nil {
			return g.Nothing("nothing was graded: requests.jsonl: " + err.Error()), nil
		}
		found = true
	}
	if !found {
		return g.Nothing("nothing was graded: there is no plan.yaml"), nil
	}
	return g.Catch(ctx, grade.Program{On: "sim", Start: func(context.Context, labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
	}}, plan, requests)
}
