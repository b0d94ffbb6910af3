package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/terminal"
	"faultlab/nodes/cluster/docker"
)

// This file runs a command in a Linux container, with the paths, the output and the exit status of a direct run.

// callerEnv has the [caller] of a lab in a container, as JSON.
const callerEnv = "LAB_CALLER"

// containerCache is the user's cache folder in the container.
const containerCache = "/.lab/cache"

// A caller describes the lab that has started a container, and its terminal.
type caller struct {
	Name, Version string
	Screen        terminal.Screen
	Progress      bool
	Agreed        bool // the caller has listed the programs of a saved run, and the user has agreed to execute them
	// OneStream is true if standard output and standard error are one file. Two streams of the engine would not keep the
	// order of the lines.
	OneStream bool
	Umask     int          // applies to the files that the container writes into the caller's folders
	Key       bool         // standard input has the key of secret seeds
	Sandbox   *sandboxHost // nil unless the command isolates programs
}

// adoptCaller makes a lab in a container act for the lab that has started the container. Elsewhere it does nothing.
func (a *app) adoptCaller() error {
	text, inside := os.LookupEnv(callerEnv)
	if !inside {
		return nil
	}
	var c caller
	if err := json.Unmarshal([]byte(text), &c); err != nil {
		return fmt.Errorf("read %s: %w", callerEnv, err)
	}
	if own := versionID(); !mayBeOneBuild(own, c.Version) {
		return &statusError{Cannot, fmt.Errorf("lab-linux-%s has version %s, but %s has %s; install both files from one build",
			runtime.GOARCH, own, c.Name, c.Version)}
	}
	a.name, a.screen, a.progress, a.agreed = c.Name, c.Screen, c.Progress, c.Agreed
	setUmask(c.Umask)
	if c.OneStream {
		a.err = a.out
	}
	if c.Key {
		key, err := io.ReadAll(os.Stdin)
		if err == nil {
			err = os.Setenv(gradeKeyEnv, string(key))
		}
		if err != nil {
			return fmt.Errorf("receive the key: %w", err)
		}
	}
	if c.Sandbox != nil {
		if err := c.Sandbox.open(); err != nil {
			return err
		}
		a.closers = append(a.closers, c.Sandbox)
	}
	return errors.Join(os.Unsetenv(callerEnv), os.Setenv("PATH", containerGoRoot+"/bin:"+os.Getenv("PATH")))
}

// mayBeOneBuild reports whether two results of [versionID] agree. A plain go build may not know its commit.
func mayBeOneBuild(a, b string) bool {
	return strings.HasPrefix(a+"+", b+"+") || strings.HasPrefix(b+"+", a+"+")
}

// runInContainer runs the command line in a container, and returns an error with its exit status.
func (a *app) runInContainer(ctx context.Context, line []string, needs *linuxNeeds, quiet bool) error {
	if needs.confirm != nil { // preparing the container already downloads modules, and pip executes the code of packages
		if err := needs.confirm(); err != nil {
			return err
		}
	}
	progress := &startProgress{bar: a.bar(quiet)}
	done := sync.OnceFunc(progress.begin("starting a Linux container"))
	defer done()
	w := docker.Workspace{Programs: needs.Programs, Tools: needs.tools, Progress: func(step string) {
		if progress.step(step); step == "" {
			done()
		}
	}}
	command := docker.Command{Args: containerWords(line), Stdout: escape.Raw(a.out), Stderr: escape.Raw(a.err)}
	if slices.ContainsFunc(line, func(word string) bool { return strings.HasSuffix(word, "/dev/stdin") }) {
		command.Stdin = os.Stdin
	}
	status := 0
	err := a.furnish(ctx, &w, line, needs)
	if err == nil && needs.key != nil {
		var key []byte
		key, err = needs.key()
		command.Args, command.Stdin = withoutKeyFlag(command.Args), bytes.NewReader(key)
	}
	if err == nil {
		status, err = w.RunLab(ctx, command, needs.Engine)
	}
	const interrupted, killed = 128 + 2, 128 + 9 // the engine's statuses for SIGINT and SIGKILL
	switch {
	case ctx.Err() != nil && (err != nil || status == interrupted):
		return errInterrupted()
	case errors.As(err, new(*docker.Cannot)):
		return &statusError{Cannot, fmt.Errorf("this command runs in a Linux container, but %w", err)}
	case err != nil:
		return err
	case status == killed:
		return &statusError{Cannot, errors.New("the container was killed; if it ran out of memory, give Docker more")}
	}
	return silentExit{status}
}

// withoutKeyFlag returns a command line without --key and its value.
func withoutKeyFlag(line []string) (rest []string) {
	for i := 0; i < len(line); i++ {
		switch {
		case line[i] == "--key":
			i++
		case !strings.HasPrefix(line[i], "--key="):
			rest = append(rest, line[i])
		}
	}
	return rest
}

// furnish gives a workspace the folders, the Go toolchain and the environment of a command.
func (a *app) furnish(ctx context.Context, w *docker.Workspace, line []string, needs *linuxNeeds) error {
	engine, err := docker.FindInstallation(ctx)
	if err != nil {
		return err
	}
	if w.Dir, err = os.Getwd(); err != nil {
		return err
	}
	for _, path := range slices.Concat([]string{w.Dir}, needs.folders, namedFolders(w.Dir, line)) {
		w.Folders = append(w.Folders, docker.Folder{Path: path, Writable: true})
	}
	read := needs.Paths
	if !needs.sandbox {
		read = append(repositoryOf(w.Dir), read...)
	}
	for _, path := range read {
		w.Folders = append(w.Folders, docker.Folder{Path: path})
	}
	w.Env = map[string]string{docker.ContainerEnv: "never", gradeKeyEnv: ""}
	if cache, err := os.UserCacheDir(); err == nil { // without it, the container works as a machine without a cache does
		w.Env["XDG_CACHE_HOME"] = containerCache
		for _, name := range []string{"lab", "faultlab"} {
			path := filepath.Join(cache, name)
			_ = os.MkdirAll(path, 0o700)
			w.Folders = append(w.Folders, docker.Folder{Path: path, Target: containerCache + "/" + name, Writable: true})
		}
	}
	if err := provideGo(ctx, w, engine.Arch, needs); err != nil {
		return err
	}
	self := caller{
		Name: a.name, Version: versionID(), Screen: a.screen, Progress: a.progress, Agreed: needs.confirm != nil,
		OneStream: isOneStream(os.Stdout, os.Stderr), Key: needs.key != nil, Umask: setUmask(0o077),
	}
	setUmask(self.Umask) // only setting the umask returns it
	if needs.sandbox {
		self.Sandbox, err = hostSandbox(w, engine.User, needs.outputs)
		if err != nil {
			return err
		}
	}
	text, err := json.Marshal(self)
	w.Env[callerEnv] = string(text)
	return err
}

// isOneStream reports whether two open files have one destination.
func isOneStream(a, b *os.File) bool {
	first, _ := a.Stat()
	second, _ := b.Stat()
	switch {
	case first == nil || second == nil:
		return false
	case runtime.GOOS == "windows" && !first.Mode().IsRegular(): // there, os.SameFile equates all pipes and consoles
		return terminal.Is(a) && terminal.Is(b)
	}
	return os.SameFile(first, second)
}

// repositoryOf returns the root of the Git repository that contains dir, or nil.
func repositoryOf(dir string) []string {
	for ; filepath.Dir(dir) != dir; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, ".git")); err == nil {
			return []string{dir}
		}
	}
	return nil
}

// namedFolders returns the folders of the paths outside dir that a command line names. For a path that does not exist yet,
// that is the nearest folder above it.
func namedFolders(dir string, line []string) (folders []string) {
	for i, word := range line {
		flag, _, _ := strings.Cut(word, "=")
		if !strings.HasPrefix(word, "-") && i > 0 {
			flag = line[i-1]
		}
		if slices.Contains([]string{"--set", "--env", "-run", "--run", "-skip", "--skip"}, flag) { // their values are not paths
			continue
		}
		for path := range strings.FieldsFuncSeq(word, func(r rune) bool { return r == '=' || r == ',' }) {
			if path = filepath.Clean(path); !filepath.IsAbs(path) {
				path = filepath.Join(dir, path)
			}
			for ; filepath.Dir(path) != path && !isSystemPath(path); path = filepath.Dir(path) {
				if info, err := os.Stat(path); err == nil && info.IsDir() {
					folders = append(folders, path)
					break
				}
			}
		}
	}
	return folders
}

// isSystemPath reports whether a path is in a folder of the operating system, of which a container has its own.
func isSystemPath(path string) bool {
	first, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return slices.Contains([]string{"bin", "dev", "etc", "lib", "lib64", "proc", "sbin", "sys", "usr", "System"}, first)
}

// containerWords returns a command line with the paths that its files have in the container.
func containerWords(line []string) []string {
	if runtime.GOOS != "windows" {
		return line
	}
	exists := func(path string) bool { _, err := os.Stat(path); return err == nil }
	words := make([]string, len(line))
	for i, word := range line {
		words[i] = translatePaths(word, exists, docker.ContainerPath)
	}
	return words
}

// translatePaths translates the Windows paths in a word such as junit=out\lab.xml. A text with a backslash is a path if
// its first element is a drive or exists, so the backslashes of a regular expression stay.
func translatePaths(word string, exists func(string) bool, translate func(string) string) string {
	if strings.Contains(word, `\`) && exists(word) { // the name of a folder may have a comma
		return translate(word)
	}
	var translated strings.Builder
	for word != "" {
		end := strings.IndexAny(word+"=", "=,")
		part := word[:end]
		first, _, hasBackslash := strings.Cut(part, `\`)
		if drive := len(part) > 2 && part[1] == ':' && strings.ContainsAny(part[2:3], `\/`); drive || hasBackslash && exists(first) {
			part = translate(part)
		}
		next := min(end+1, len(word))
		translated.WriteString(part + word[end:next])
		word = word[next:]
	}
	return translated.String()
}

// checkRoute returns whether the container of the commands that need Linux works, by running lab doctor in it. The result
// describes the simulator there.
func (a *app) checkRoute(ctx context.Context) (runtimeSupport, error) {
	var w docker.Workspace
	if err := a.furnish(ctx, &w, nil, &linuxNeeds{}); err != nil {
		return runtimeSupport{}, err
	}
	var stdout, stderr strings.Builder
	command := docker.Command{Args: []string{"doctor", "--on", onSim, "--format", "json"}, Stdout: &stdout, Stderr: &stderr}
	if _, err := w.RunLab(ctx, command, false); err != nil {
		return runtimeSupport{}, err
	}
	var d diagnosis
	if json.Unmarshal([]byte(stdout.String()), &d) != nil || len(d.Runtimes) == 0 {
		return runtimeSupport{}, errors.New(strings.TrimPrefix(strings.TrimSpace(stdout.String()+stderr.String()), "lab: "))
	}
	return d.Runtimes[0], nil
}
