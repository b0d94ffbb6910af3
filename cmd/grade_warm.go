package cmd

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"faultlab/labs/grade"
	"faultlab/nodes/cluster/process"
)

// warmCaches fills the tool caches for every build of the assignment.
func (m *grader) warmCaches(ctx context.Context) error {
	for i := range m.assignment.Build {
		if _, err := m.warmCache(ctx, &m.assignment.Build[i]); err != nil {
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
	caches, err := os.UserCacheDir()
	if err != nil {
		caches = os.TempDir()
	}
	tool, err := exec.LookPath(b.Warm[0])
	if err != nil {
		return "", &statusError{Cannot, fmt.Errorf("cannot fill the build cache: %s is not installed", b.Warm[0])}
	}
	info, err := os.Stat(tool)
	if err != nil {
		return "", err
	}
	of, err := json.Marshal([]any{tool, info.Size(), info.ModTime(), b.Warm, b.Env})
	if err != nil {
		return "", err
	}
	dir := filepath.Join(caches, "faultlab", "warm", fmt.Sprintf("%x", sha256.Sum256(of))[:16])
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
	empty, err := os.MkdirTemp("", "lab-warm-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(empty)
	env := []string{
		"HOME=" + tmp, "TMPDIR=" + empty, "XDG_CACHE_HOME=", "GOCACHE=", "GOMODCACHE=", "GOPATH=",
		"GOFLAGS=-buildvcs=false",
	}
	for name, value := range b.Env {
		env = append(env, name+"="+value)
	}
	if said, err := (*process.Cell)(nil).Run(ctx, empty, b.Warm, env); err != nil {
		return "", &statusError{Usage, fmt.Errorf("the assignment's warm command %v failed: %w\n%s", b.Warm, err, said)}
	}
	if err := os.Rename(tmp, dir); err != nil && !errors.Is(err, os.ErrExist) {
		if _, there := os.Stat(dir); there != nil { // and no other process created it first
			return "", err
		}
	}
	return dir, nil
}
