package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/cmd/internal/grading"
	"faultlab/cmd/internal/phrase"
	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
	"faultlab/nodes/cluster/guest"
	"faultlab/nodes/cluster/process"
)

// build builds the submission in the directory root, which is inside the directory box. module is the result of
// [grade.Build.Within], and added that of [optionalKit]. If the build fails because of the submission, the result "why"
// holds the reason.
func (m *grader) build(ctx context.Context, b *grade.Build, box, module, root string, added ...string) (
	p grade.Program, why string, err error,
) {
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
		home := filepath.Join(root, buildHome)
		if err := errors.Join(os.RemoveAll(home), cell.Give(box), cell.Share(warm, home)); err != nil {
			return p, "", err
		}
		env = slices.Concat(buildEnv, []string{"PATH=" + os.Getenv("PATH"), "HOME=" + home, "TMPDIR=" + home})
		cell.Lend(module)
	}
	modules, err := moduleEnv(ctx, b, cell, module, root)
	if err != nil {
		return p, "", err
	}
	unavailable := gosim.OrdinaryAvailable() // before the build, which must not influence the answer
	command, why, err := b.Make(ctx, root, append(env, modules...), retryWithout(added, buildRunner(cell)))
	if err != nil || why != "" {
		return p, why, err
	}
	if isOrdinary(command[0]) && unavailable == nil {
		return m.simulate(command, root)
	}
	p, why, err = chooseRuntime(command, cell)
	if p.Real {
		p.Notice = grading.ProcessesNotice + phrase.OneLine(unavailable.Error())
	}
	return p, why, err
}

// optionalKit returns the Go and Java files of the kit that the submission in root lacks. It returns none if the build
// takes only some files, because the kit is then part of the test.
func optionalKit(b *grade.Build, root string) []string {
	return slices.DeleteFunc(slices.Clone(b.Kit), func(name string) bool {
		compiled := filepath.Ext(name) == ".go" || filepath.Ext(name) == ".java"
		return len(b.Files) > 0 || !compiled || isRegularFile(filepath.Join(root, name))
	})
}

// retryWithout returns a runner that repeats a failed build without the files that the grader has added. A complete
// program does not need them, and may declare the same names.
func retryWithout(added []string, run grade.Run) grade.Run {
	return func(ctx context.Context, folder string, command, env []string) (string, error) {
		root, err := os.OpenRoot(folder) // it follows no link that the build makes to another folder
		if err != nil {
			return "", err
		}
		defer root.Close()
		output, err := run(ctx, folder, command, env)
		failed, ran := errors.AsType[*exec.ExitError](err)
		if len(added) == 0 || ctx.Err() != nil || !ran || grade.Killed(failed, output) {
			return output, err
		}
		before, _ := root.Stat(".")
		if after, _ := os.Stat(folder); !os.SameFile(before, after) { // the next build must not start behind a link
			return output, err
		}
		for _, name := range added {
			root.Remove(name)
		}
		_, err = run(ctx, folder, command, env)
		return output + "\nThe grader added its " + strings.Join(added, ", ") + "; the build also fails without that.", err
	}
}

// private returns the files and folders that a submission must not read.
func (m *grader) private() []string {
	paths := slices.Concat([]string{m.path, m.key, m.store}, m.submission, m.hide)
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

// buildHome is the home folder of an isolated build, inside the submission.
const buildHome = ".home"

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
		if err := gosim.Check(command[0]); err != nil {
			return p, strings.ReplaceAll(err.Error(), command[0], filepath.Base(command[0])), nil
		}
		p.On = "sim"
		p.Start = func(ctx context.Context, _ labs.Options) func(nodes.Spec) (labs.Cluster, error) {
			return starter(func(s nodes.Spec) (*gosim.NodeCluster, error) { return gosim.StartNodesWithin(ctx, s) })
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
