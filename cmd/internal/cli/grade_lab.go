package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"faultlab/labs/grade"
	"faultlab/nodes/cluster/process"
)

// This file runs the commands of an assignment's builds. In them, the word lab means the grader's own executable.

// isLab reports whether a command starts the grader's own executable.
func isLab(command []string) bool { return len(command) > 0 && command[0] == "lab" }

// runTrusted runs a command with the grader's permissions. env is added to the grader's environment.
func runTrusted(ctx context.Context, folder string, command, env []string) (output string, err error) {
	if isLab(command) {
		self, err := executable()
		if err != nil {
			return "", err
		}
		command = append([]string{self}, command[1:]...)
	}
	return (*process.Cell)(nil).Run(ctx, folder, command, env)
}

// runIn runs a command in a cell, which is nil with --trust. The cell gets a copy of lab, because its user may be unable
// to reach the original.
func runIn(ctx context.Context, cell *process.Cell, folder string, command, env []string) (output string, err error) {
	if cell == nil {
		return runTrusted(ctx, folder, command, env)
	}
	if !isLab(command) {
		return cell.Run(ctx, folder, command, env)
	}
	dir, err := os.MkdirTemp("", "lab-tool-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	lab := filepath.Join(dir, "lab")
	if err := errors.Join(copyExecutable(lab), os.Chmod(dir, 0o755)); err != nil {
		return "", fmt.Errorf("copy lab for the build: %w", err)
	}
	cell.Lend(lab)
	return cell.Run(ctx, folder, append([]string{lab}, command[1:]...), env)
}

// copyExecutable writes a copy of this program that all users may execute.
func copyExecutable(path string) error {
	self, err := executable()
	if err != nil {
		return err
	}
	from, err := os.Open(self)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Chmod(0o755), to.Close())
}

// buildRunner returns the function that runs the command of a build. cell is nil with --trust.
func buildRunner(cell *process.Cell) grade.Run {
	return func(ctx context.Context, folder string, command, env []string) (output string, err error) {
		output, err = runIn(ctx, cell, folder, command, env)
		if labCannot(command, err) { // the submission's go.mod can cause that too
			if err := checkToolchain(ctx, cell, env); err != nil {
				return "", err
			}
		}
		return output, err
	}
}

// labCannot reports whether a command of lab has failed with the exit status that blames the machine.
func labCannot(command []string, err error) bool {
	exit, exited := errors.AsType[*exec.ExitError](err)
	return isLab(command) && exited && exit.ExitCode() == Cannot
}

// checkToolchain returns an error if lab build fails even without a submission, in the cell and the environment of a build.
func checkToolchain(ctx context.Context, cell *process.Cell, env []string) error {
	empty, err := os.MkdirTemp("", "lab-check-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(empty)
	if cell != nil {
		home := filepath.Join(empty, ".home") // the build's home is inside the submission
		if err := errors.Join(cell.Give(empty), cell.Share("", home)); err != nil {
			return err
		}
		env = slices.Concat(env, []string{"HOME=" + home, "TMPDIR=" + home})
	}
	output, err := runIn(ctx, cell, empty, []string{"lab", "build", "-n", "unsafe"}, env)
	if err == nil || ctx.Err() != nil {
		return err
	}
	return &statusError{Cannot, fmt.Errorf("cannot build submissions: lab build failed: %v\n%s", err, output)}
}

// envOf returns the environment that the assignment gives a build.
func envOf(b *grade.Build) (env []string) {
	for name, value := range b.Env {
		env = append(env, name+"="+value)
	}
	return env
}
