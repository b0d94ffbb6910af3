package cli

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	goversion "go/version"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"

	"faultlab/nodes/cluster/docker"
)

// This file gives a container the Go of this machine: the same release, and the same caches. Downloads happen on this
// machine, which has the user's proxy settings and credentials.

// The folders of Go in the container.
const (
	containerGoRoot    = "/usr/.lab/go" // an isolated build finds tools only in the system's folders
	containerGoCache   = "/.lab/go-build"
	containerGoModules = "/.lab/go-modules"
)

// goSettings is the output of go env.
type goSettings struct {
	GOVERSION, GOROOT, GOHOSTOS, GOHOSTARCH, GOCACHE, GOMODCACHE, GOFLAGS, GOEXPERIMENT, GOWORK string
}

// release returns the release without the experiments that may follow it: "go1.27.5".
func (s goSettings) release() string {
	release, _, _ := strings.Cut(strings.ReplaceAll(s.GOVERSION, "-", " "), " ")
	return release
}

// provideGo adds a Go toolchain for linux/arch and the modules of the needed packages to a workspace. If this machine has
// no Go, the command in the container says so.
func provideGo(ctx context.Context, w *docker.Workspace, arch string, needs *linuxNeeds) error {
	if _, err := exec.LookPath("go"); err != nil || len(needs.Go) == 0 {
		return nil
	}
	var newest goSettings
	for _, dir := range slices.Sorted(maps.Keys(needs.Go)) {
		var s goSettings
		out, err := goOutput(ctx, dir, nil, "env", "-json")
		if err == nil {
			err = json.Unmarshal(out, &s)
		}
		if err != nil {
			return &docker.Cannot{Why: "go env fails: " + err.Error()}
		}
		if newest.GOROOT == "" || goversion.Compare(s.release(), newest.release()) > 0 {
			newest = s
		}
		w.Progress("downloading Go modules")
		for _, path := range append(fetchModules(ctx, dir, arch, needs.goFlags, needs.Go[dir]), workspaceFolders(ctx, dir, s)...) {
			if !strings.HasPrefix(path, s.GOMODCACHE+string(filepath.Separator)) {
				w.Folders = append(w.Folders, docker.Folder{Path: path})
			}
		}
	}
	root, err := linuxGoRoot(ctx, newest, arch, w.Progress)
	if err != nil {
		return err
	}
	if err := errors.Join(os.MkdirAll(newest.GOCACHE, 0o777), os.MkdirAll(newest.GOMODCACHE, 0o777)); err != nil {
		return &docker.Cannot{Why: "Go has no cache: " + err.Error()}
	}
	w.Folders = append(w.Folders,
		docker.Folder{Path: root, Target: containerGoRoot},
		docker.Folder{Path: newest.GOCACHE, Target: containerGoCache, Writable: true},
		docker.Folder{Path: newest.GOMODCACHE, Target: containerGoModules})
	maps.Copy(w.Env, map[string]string{
		"GOCACHE": containerGoCache, "GOMODCACHE": containerGoModules, "GOTOOLCHAIN": "local",
		"GOFLAGS": newest.GOFLAGS, "GOEXPERIMENT": newest.GOEXPERIMENT, "GOWORK": docker.ContainerPath(os.Getenv("GOWORK")),
		// The downloads were verified on this machine.
		"GOPROXY": "file://" + containerGoModules + "/cache/download", "GONOPROXY": "none", "GOSUMDB": "off",
	})
	return nil
}

// goOutput runs the go command in dir, with more environment variables, and returns its standard output.
func goOutput(ctx context.Context, dir string, env []string, args ...string) ([]byte, error) {
	c := exec.CommandContext(ctx, "go", args...)
	c.Dir = dir
	c.Env = append(c.Environ(), env...)
	out, err := c.Output()
	if exit, is := errors.AsType[*exec.ExitError](err); is && len(exit.Stderr) > 0 {
		err = errors.New(string(bytes.TrimSpace(exit.Stderr)))
	}
	return out, err
}

// fetchModules downloads the modules of the packages, and returns their folders. It ignores errors, because the build in
// the container reports a package that is missing.
func fetchModules(ctx context.Context, dir, arch string, flags, patterns []string) (folders []string) {
	env := []string{"GOOS=linux", "GOARCH=" + arch, "CGO_ENABLED=0"}
	list := slices.Concat([]string{"list", "-e", "-deps", "-buildvcs=false", "-f={{with .Module}}{{.Dir}}{{end}}"}, flags)
	patterns = slices.Compact(slices.Sorted(slices.Values(patterns)))
	var packages, files []string // go list does not accept both at once
	for _, pattern := range patterns {
		switch path, _, versioned := strings.Cut(pattern, "@"); {
		case strings.HasSuffix(pattern, ".go"):
			files = append(files, pattern)
		case !versioned || strings.HasPrefix(pattern, ".") || filepath.IsAbs(pattern):
			packages = append(packages, pattern)
		default: // as lab build does, in an empty module
			if empty, err := os.MkdirTemp("", "lab-module-"); err == nil {
				alone := append(slices.Clone(env), "GOWORK=off", "GOFLAGS=-mod=mod")
				goOutput(ctx, empty, alone, "mod", "init", "lab.invalid/build")
				goOutput(ctx, empty, alone, "get", pattern)
				goOutput(ctx, empty, alone, append(slices.Clone(list), path)...)
				os.RemoveAll(empty)
			}
		}
	}
	for _, group := range [][]string{packages, files} {
		if len(group) > 0 {
			out, _ := goOutput(ctx, dir, env, slices.Concat(list, group)...)
			folders = append(folders, outputLines(out)...)
		}
	}
	return folders
}

// workspaceFolders returns the folders whose go.mod the go command reads in dir, even if it builds none of their packages:
// the modules of go.work, and the targets of replace directives.
func workspaceFolders(ctx context.Context, dir string, s goSettings) (folders []string) {
	out, _ := goOutput(ctx, dir, nil, "list", "-m", "-f={{.GoMod}}")
	files := outputLines(out)
	if filepath.IsAbs(s.GOWORK) {
		files = append(files, s.GOWORK)
	}
	for _, path := range files {
		text, err := os.ReadFile(path)
		if err != nil || !filepath.IsAbs(path) || path == os.DevNull {
			continue
		}
		folders = append(folders, filepath.Dir(path))
		for _, target := range replacedFolders(path, text) {
			if !filepath.IsAbs(target) {
				target = filepath.Join(filepath.Dir(path), target)
			}
			folders = append(folders, target)
		}
	}
	return folders
}

func outputLines(out []byte) []string {
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' || r == '\r' })
}

// replacedFolders returns the local folders that the replace directives of a go.mod or a go.work name.
func replacedFolders(path string, text []byte) (folders []string) {
	var replaced []*modfile.Replace
	if mod, err := modfile.Parse(path, text, nil); err == nil {
		replaced = mod.Replace
	} else if work, err := modfile.ParseWork(path, text, nil); err == nil {
		replaced = work.Replace
	}
	for _, r := range replaced {
		if r.New.Version == "" {
			folders = append(folders, r.New.Path)
		}
	}
	return folders
}

// linuxGoRoot returns a folder of this machine that has the release of Go for linux/arch. Unless that is the installed Go,
// it is the toolchain module, which the go command downloads and verifies.
func linuxGoRoot(ctx context.Context, s goSettings, arch string, progress func(string)) (string, error) {
	// Distributions link src to a folder outside GOROOT.
	if src, err := os.Lstat(filepath.Join(s.GOROOT, "src")); err == nil && src.IsDir() && s.GOHOSTOS+s.GOHOSTARCH == "linux"+arch {
		return s.GOROOT, nil
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", &docker.Cannot{Why: "there is no folder for Go for Linux: " + err.Error()}
	}
	name := s.release() + ".linux-" + arch
	root := filepath.Join(cache, "lab", "go", name)
	if _, err := os.Stat(root); err == nil {
		return root, nil
	}
	progress("downloading " + name)
	if err := os.MkdirAll(filepath.Dir(root), 0o777); err != nil {
		return "", err
	}
	module := "golang.org/toolchain@v0.0.1-" + name
	var download struct{ Zip, Error string }
	out, err := goOutput(ctx, filepath.Dir(root), []string{"GOWORK=off", "GOFLAGS=-mod=mod"}, "mod", "download", "-json", module)
	if json.Unmarshal(out, &download) == nil && download.Error != "" {
		err = errors.New(download.Error)
	}
	if err != nil {
		return "", &docker.Cannot{
			Why: fmt.Sprintf("Go for Linux cannot be downloaded: %v", err),
			Fix: "check GOPROXY, or unpack " + name + ".tar.gz from https://go.dev/dl as " + root,
		}
	}
	if err := unpackToolchain(download.Zip, module, root); err != nil {
		return "", fmt.Errorf("unpack %s: %w", download.Zip, err)
	}
	return root, nil
}

// unpackToolchain turns the archive of a toolchain module into a GOROOT. The folder root appears only when it is complete.
func unpackToolchain(archive, module, root string) error {
	z, err := zip.OpenReader(archive)
	if err != nil {
		return err
	}
	defer z.Close()
	files, err := fs.Sub(z, module)
	if err != nil {
		return err
	}
	unfinished, err := os.MkdirTemp(filepath.Dir(root), ".unpack-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(unfinished)
	if err := os.CopyFS(unfinished, files); err != nil {
		return err
	}
	// A module cannot have executable files, or the go.mod of another module.
	err = fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		switch path := filepath.Join(unfinished, name); {
		case err != nil:
			return err
		case name == "." || strings.HasPrefix(name, "bin/") || strings.HasPrefix(name, "pkg/tool/"):
			return os.Chmod(path, 0o755)
		case entry.Name() == "_go.mod":
			return os.Rename(path, filepath.Join(filepath.Dir(path), "go.mod"))
		}
		return nil
	})
	if err != nil {
		return err
	}
	err = os.Rename(unfinished, root)
	if _, missing := os.Stat(root); missing == nil { // another lab may have been faster
		return nil
	}
	return err
}
