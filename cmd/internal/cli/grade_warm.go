package cli

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"faultlab/labs/grade"
)

// warmCaches fills the tool caches for every build of the assignment. With --trust, builds use the user's own caches.
func (m *grader) warmCaches(ctx context.Context) (err error) {
	for i := range m.assignment.Build {
		b := &m.assignment.Build[i]
		if m.trust && len(b.Warm) > 0 {
			err = runWarm(ctx, b, nil)
		} else {
			_, err = m.warmCache(ctx, b)
		}
		if err == nil {
			_, err = moduleCache(ctx, b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// warmCache returns a home directory for builds, with tool caches that the assignment's warm command has filled. The
// directory is created once, and reused until the tool or the command changes. warmCache returns "" if there is no warm
// command.
func (m *grader) warmCache(ctx context.Context, b *grade.Build) (string, error) {
	if len(b.Warm) == 0 {
		return "", nil
	}
	name, err := warmName(b)
	if err != nil {
		return "", err
	}
	return cachedFolder(name, func(home string) error {
		env := []string{"HOME=" + home, "XDG_CACHE_HOME=", "GOCACHE=", "GOMODCACHE=", "GOPATH=", "GOFLAGS=-buildvcs=false"}
		if isLab(b.Warm) { // another release of Go would fill the cache in vain
			env = append(env, "GOTOOLCHAIN=local")
		}
		return runWarm(ctx, b, env)
	})
}

// cachedFolder returns a folder in the user's cache. If the folder is missing, fill writes its files first.
func cachedFolder(name string, fill func(dir string) error) (string, error) {
	caches, err := os.UserCacheDir()
	if err != nil {
		caches = os.TempDir()
	}
	dir := filepath.Join(caches, "faultlab", "warm", name)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	tmp, err := os.MkdirTemp(filepath.Dir(dir), ".unfinished-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(tmp)
	if err := fill(tmp); err != nil {
		return "", err
	}
	if err := os.Rename(tmp, dir); err != nil && !errors.Is(err, os.ErrExist) {
		if _, there := os.Stat(dir); there != nil { // and no other process created it first
			return "", err
		}
	}
	return dir, nil
}

// warmName returns a hash of the warm command and of its tools. Those of lab build are this build of lab, and Go.
func warmName(b *grade.Build) (_ string, err error) {
	name, lab := b.Warm[0], ""
	if isLab(b.Warm) {
		name = "go"
		lab, err = buildID()
		if err != nil {
			return "", err
		}
	}
	tool, err := exec.LookPath(name)
	if err != nil {
		return "", &statusError{Cannot, fmt.Errorf("cannot fill the build cache: %s is not installed", name)}
	}
	info, err := os.Stat(tool)
	if err != nil {
		return "", err
	}
	of, err := json.Marshal([]any{tool, info.Size(), info.ModTime(), lab, b.Warm, b.Env})
	return fmt.Sprintf("%x", sha256.Sum256(of))[:16], err
}

// runWarm runs the warm command of a build in an empty folder. env is added to the grader's environment.
func runWarm(ctx context.Context, b *grade.Build, env []string) error {
	empty, err := os.MkdirTemp("", "lab-warm-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(empty)
	output, err := runTrusted(ctx, empty, b.Warm, slices.Concat(env, []string{"TMPDIR=" + empty}, envOf(b)))
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return fmt.Errorf("fill the build cache: %w", ctx.Err())
	}
	status := Usage
	if labCannot(b.Warm, err) {
		status = Cannot
	}
	return &statusError{status, fmt.Errorf("the assignment's warm command %v failed: %w\n%s", b.Warm, err, output)}
}
