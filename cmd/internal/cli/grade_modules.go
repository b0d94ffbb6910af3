package cli

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"faultlab/labs/grade"
	"faultlab/nodes/cluster/process"
)

// This file gives a build the Go modules that the assignment allows, and no others.

// moduleEnv returns the environment that restricts the build in root to its allowed modules. module is the folder
// of go.mod. cell is nil with --trust.
func moduleEnv(ctx context.Context, b *grade.Build, cell *process.Cell, module, root string) (env []string, err error) {
	if b.Modules == nil {
		return nil, nil
	}
	allowed := ""
	if isRegularFile(filepath.Join(module, "go.sum")) { // otherwise go uses no module, and the grader needs no network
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
	// The download has checked the sums of the allowed modules.
	env = []string{"GOMODCACHE=" + cache, "GOPROXY=off", "GONOPROXY=none", "GOSUMDB=off", "GOTOOLCHAIN=local"}
	return env, cell.Share(allowed, cache)
}

// useAllowedVersions changes the build in root to use the assignment's version of each allowed module, if the go.mod in the
// folder module requires another. It returns a line for each such module, each after a line break.
func useAllowedVersions(b *grade.Build, module, root string) (notice string, err error) {
	text, err := readSmall(filepath.Join(module, "go.mod"))
	if err != nil {
		return "", nil // the build reports it
	}
	file, err := modfile.Parse("go.mod", text, nil)
	if err != nil {
		return "", nil
	}
	for _, r := range file.Require {
		i := slices.IndexFunc(b.Modules, func(allowed string) bool { return strings.HasPrefix(allowed, r.Mod.Path+"@") })
		if i < 0 || slices.Contains(b.Modules, r.Mod.String()) {
			continue
		}
		notice += fmt.Sprintf("\nthe grader used the assignment's %s in place of your %s", b.Modules[i], r.Mod.Version)
		if err := file.AddRequire(r.Mod.Path, strings.TrimPrefix(b.Modules[i], r.Mod.Path+"@")); err != nil {
			return "", err
		}
	}
	if notice == "" {
		return "", nil
	}
	if len(b.Run) < 2 || !isGoTool(b.Run[0]) || b.Run[1] != "build" {
		return "", fmt.Errorf("%w\nits go.mod requires other versions than the assignment's %s", grade.ErrReview,
			strings.Join(b.Modules, ", "))
	}
	// go adds the sums of these versions to a file beside this one, and an isolated build can write only to root.
	const name = ".grader.mod"
	b.Run = slices.Insert(slices.Clone(b.Run), 2, "-mod=mod", "-modfile="+name)
	return notice, errors.Join(os.RemoveAll(filepath.Join(root, name)),
		os.WriteFile(filepath.Join(root, name), modfile.Format(file.Syntax), 0o644))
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
