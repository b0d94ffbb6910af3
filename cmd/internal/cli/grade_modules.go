package cli

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/labs/grade"
	"faultlab/nodes/cluster/process"
)

// This file gives a build the Go modules that the assignment allows, and no others.

// moduleEnv returns the environment that restricts the build in root to its allowed modules. cell is nil with --trust.
func moduleEnv(ctx context.Context, b *grade.Build, cell *process.Cell, root string) (env []string, err error) {
	if b.Modules == nil {
		return nil, nil
	}
	allowed := ""
	if isRegularFile(filepath.Join(root, "go.sum")) { // otherwise go uses no module, and the grader needs no network
		allowed, err = moduleCache(ctx, b)
		if err != nil {
			return nil, err
		}
	}
	cache, err := filepath.Abs(filepath.Join(root, ".home", "modules"))
	if err != nil {
		return nil, err
	}
	if cell == nil {
		if allowed != "" {
			cache = allowed
		}
		// A release of Go that go has downloaded is in the user's module cache, where the build would not find it.
		if goroot, _ := goOutput(ctx, root, nil, "env", "GOROOT"); strings.Contains(string(goroot), "toolchain@") {
			bin := filepath.Join(strings.TrimSpace(string(goroot)), "bin")
			os.Setenv("PATH", bin+string(filepath.ListSeparator)+os.Getenv("PATH"))
		}
	}
	return []string{"GOMODCACHE=" + cache, "GOPROXY=off", "GONOPROXY=none", "GOTOOLCHAIN=local"}, cell.Share(allowed, cache)
}

// moduleCache returns a module cache with the allowed modules of a build, or "" if there are none.
func moduleCache(ctx context.Context, b *grade.Build) (string, error) {
	if len(b.Modules) == 0 {
		return "", nil
	}
	name := fmt.Sprintf("modules-%.8x", sha256.Sum256(fmt.Append(nil, b.Modules)))
	return cachedFolder(name, func(dir string) error { return downloadModules(ctx, b.Modules, "GOMODCACHE="+dir) })
}

// downloadModules downloads each module with its dependencies. No file of a submission takes part.
func downloadModules(ctx context.Context, modules []string, env ...string) error {
	empty, err := os.MkdirTemp("", "lab-module-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(empty)
	env = slices.Concat(env, []string{"GOWORK=off", "GOFLAGS=-modcacherw"})
	for _, module := range modules {
		os.Remove(filepath.Join(empty, "go.mod"))
		for _, args := range [][]string{{"mod", "init", "lab.invalid/build"}, {"get", module}, {"mod", "download", "all"}} {
			if _, err := goOutput(ctx, empty, env, args...); err != nil {
				return &statusError{Cannot, fmt.Errorf("cannot download the assignment's module %s:\n%w", module, err)}
			}
		}
	}
	return nil
}
