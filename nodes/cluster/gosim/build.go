package gosim

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/overlay"
)

// BuildOptions say what to build.
type BuildOptions struct {
	Dir        string   // the working directory of go build
	Args       []string // its flags
	Packages   []string
	NoCoverage bool      // leaves out the coverage counters
	Output     io.Writer // gets what it prints; nil adds that to the error
}

// Build runs go build with the simulator's runtime. It changes neither the program nor the installed Go.
func Build(ctx context.Context, o BuildOptions) error {
	env := exec.CommandContext(ctx, "go", "env", "GOROOT")
	env.Dir = o.Dir
	root, err := env.Output()
	if err != nil {
		return err
	}
	src := filepath.Join(strings.TrimSpace(string(root)), "src")
	files, err := overlay.Files(os.DirFS(src))
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "lab-build-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	replace := map[string]string{}
	for name, text := range files {
		to := ""
		if text != "" {
			to = filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
			if err := os.WriteFile(to, []byte(text), 0o666); err != nil {
				return err
			}
		}
		replace[filepath.Join(src, name)] = to
	}
	list, _ := json.Marshal(map[string]any{"Replace": replace})
	if err := os.WriteFile(filepath.Join(dir, "overlay.json"), list, 0o666); err != nil {
		return err
	}
	args := append([]string{"build", "-trimpath", "-overlay", filepath.Join(dir, "overlay.json")}, o.Args...)
	environment := append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH=amd64", "GOAMD64=v1")
	if !o.NoCoverage {
		list := exec.CommandContext(ctx, "go", append([]string{"list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}"}, o.Packages...)...)
		list.Dir, list.Env = o.Dir, environment
		names, err := list.Output()
		if err != nil {
			return err
		}
		args = append(args, "-covermode=set", "-coverpkg="+strings.Join(instrumented(strings.Fields(string(names))), ","))
	}
	args = append(args, o.Packages...)
	build := exec.CommandContext(ctx, "go", args...)
	build.Dir, build.Env = o.Dir, environment
	if out, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("go build: %w\n%s", err, out)
	}
	return nil
}
