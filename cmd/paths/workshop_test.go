//go:build linux && (amd64 || arm64)

package paths

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"sync"
	"testing"
)

// changesSource is added to each program, so that the benchmark's own files need not know the changes.
const changesSource = `package main

import "textbook/internal/changes"

var _ = changes.Apply()
`

// A workshop has the lab under test, and builds each program once for all cells.
type workshop struct {
	lab       string // the path of the executable
	module    string // the folder with the source of the programs
	output    string // the folder of the built programs
	hasDocker bool

	builds sync.Map // from the path of a program to the function that builds it once
}

func newWorkshop(t *testing.T) *workshop {
	w := &workshop{lab: os.Getenv(executableVariable), module: t.TempDir(), output: t.TempDir()}
	w.hasDocker = exec.Command("docker", "info").Run() == nil
	if w.lab == "" {
		w.lab = filepath.Join(w.output, "lab")
		must(t, runTool(root, nil, "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", w.lab, "./cmd/lab"))
	}
	if !filepath.IsAbs(w.lab) {
		t.Fatalf("%s must be an absolute path", executableVariable)
	}
	copyPrograms(t, w.module)
	for _, b := range corpus {
		if b.kind != goTest {
			must(t, os.WriteFile(filepath.Join(w.module, b.program, "changes.go"), []byte(changesSource), 0o666))
		}
	}
	return w
}

func copyPrograms(t *testing.T, module string) {
	must(t, os.CopyFS(module, os.DirFS(benchmarkPrograms)))
	must(t, os.CopyFS(module, os.DirFS(ownPrograms)))
}

// executable returns the path of a program that is built for the host.
func (w *workshop) executable(t *testing.T, program string, on host) string {
	suffix, tool, env := "", "go", []string(nil)
	switch on {
	case built:
		suffix, tool = ".built", w.lab
	case wasm:
		suffix, env = ".wasm", []string{"GOOS=wasip1", "GOARCH=wasm"}
	}
	path := filepath.Join(w.output, program+suffix)
	build, _ := w.builds.LoadOrStore(path, sync.OnceValue(func() error {
		return runTool(filepath.Join(w.module, program), env, tool, "build", "-trimpath", "-o", path, ".")
	}))
	must(t, build.(func() error)())
	return path
}

// imageArchive writes an image in the format of docker save, and returns the path of the archive. The image has only
// the program, which it starts with the given arguments.
func (w *workshop) imageArchive(t *testing.T, program, tag string, args ...string) string {
	server, err := os.ReadFile(w.executable(t, program, image))
	must(t, err)
	layer := tarOf(t, map[string][]byte{"server": server})
	config, err := json.Marshal(map[string]any{
		"os": "linux", "architecture": runtime.GOARCH,
		"config": map[string]any{"Cmd": append([]string{"/server"}, args...)},
		"rootfs": map[string]any{"type": "layers", "diff_ids": []string{fmt.Sprintf("sha256:%x", sha256.Sum256(layer))}},
	})
	must(t, err)
	manifest := fmt.Appendf(nil, `[{"Config": "config.json", "RepoTags": [%q], "Layers": ["layer.tar"]}]`, tag)
	archive := tarOf(t, map[string][]byte{"manifest.json": manifest, "config.json": config, "layer.tar": layer})
	path := filepath.Join(t.TempDir(), "image.tar")
	must(t, os.WriteFile(path, archive, 0o666))
	return path
}

// loadImage adds the image of a program to the Docker engine until the test ends.
func (w *workshop) loadImage(t *testing.T, program, tag string, args ...string) {
	must(t, runTool(".", nil, "docker", "load", "--input", w.imageArchive(t, program, tag, args...)))
	t.Cleanup(func() {
		// Docker keeps an image that the containers of another cell use, until that cell removes its own tag.
		if err := runTool(".", nil, "docker", "rmi", tag); err != nil {
			t.Log(err)
		}
	})
}

func tarOf(t *testing.T, files map[string][]byte) []byte {
	var archive bytes.Buffer
	writer := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		must(t, writer.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(files[name]))}))
		_, err := writer.Write(files[name])
		must(t, err)
	}
	must(t, writer.Close())
	return archive.Bytes()
}

func runTool(dir string, env []string, name string, args ...string) error {
	c := exec.Command(name, args...)
	c.Dir = dir
	c.Env = append(append(os.Environ(), "CGO_ENABLED=0"), env...)
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", c, err, out)
	}
	return nil
}
