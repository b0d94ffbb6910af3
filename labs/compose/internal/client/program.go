package client

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"faultlab/internal/gohelper"
	"faultlab/internal/text"
	"faultlab/labs/compose/internal/client/launch"
)

// The helper libraries for Python and Go clients, and the file names that they have in a client's folder.
var (
	//go:embed _helpers/lab.py
	pythonHelper string
	//go:embed _helpers/lab.go
	goHelper string
)

const (
	pythonHelperName = "lab.py"
	goHelperName     = gohelper.FileName
)

// Helper returns the helper file for clients with the extension ".py" or ".go". The name is "" for other extensions.
func Helper(extension string) (name string, text []byte) {
	switch extension {
	case ".py":
		return pythonHelperName, []byte(pythonHelper)
	case ".go":
		return goHelperName, []byte(goHelper)
	}
	return "", nil
}

// A Program is a client that is ready to run on this machine.
type Program struct {
	command     []string
	dir         string
	interpreter string   // of a Python client
	built       bool     // from Go source
	buildEnv    []string // is added to the environment of go build
	guard       *launch.Guard
}

// Prepare finds the interpreter of a client, or builds it. The command runs in dir. The error is an *Error if the
// client is missing or does not compile. The caller calls Close.
func Prepare(ctx context.Context, command []string, dir string) (*Program, error) {
	if len(command) == 0 {
		return nil, &Error{Problem: "x-lab has no client", Advice: "lab init writes one to start from."}
	}
	guard, err := launch.NewGuard()
	if err != nil {
		return nil, err
	}
	p := &Program{command: slices.Clone(command), dir: dir, guard: guard}
	if err := p.prepare(ctx); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// PrepareForLinux builds a client that is Go source into a static executable for linux/arch; see [Program.Binary]. For any
// other client it returns nil, or an *Error if the client's file is missing. The caller calls Close.
func PrepareForLinux(ctx context.Context, command []string, dir, arch string) (_ *Program, err error) {
	p := &Program{command: slices.Clone(command), dir: dir}
	p.buildEnv = []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + arch}
	name := command[0]
	path := p.absolute(name)
	info, err := os.Stat(path)
	switch {
	case err != nil && isPath(name):
		return nil, cannotRead(path, err)
	case err != nil || !isPath(name) && len(command) > 1 && onPath(name):
		return nil, nil
	case !info.IsDir() && !strings.EqualFold(filepath.Ext(name), ".go"):
		return nil, nil
	}
	if p.guard, err = launch.NewGuard(); err != nil {
		return nil, err
	}
	if err := p.build(ctx, path, info.IsDir()); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// Binary returns the path of the executable of a client that was built from Go source.
func (p *Program) Binary() string { return p.command[0] }

// Close kills the program's processes and removes its temporary files.
func (p *Program) Close() { p.guard.Close() }

func (p *Program) prepare(ctx context.Context) error {
	helper := filepath.Join(p.guard.Dir, pythonHelperName)
	if err := os.WriteFile(helper, []byte(pythonHelper), 0o644); err != nil {
		return err
	}
	name := p.command[0]
	path := p.absolute(name)
	info, err := os.Stat(path)
	extension := strings.ToLower(filepath.Ext(name))
	switch {
	case err != nil && isPath(name):
		return cannotRead(path, err)
	case err != nil || !isPath(name) && len(p.command) > 1 && onPath(name):
	case info.IsDir() || extension == ".go":
		return p.build(ctx, path, info.IsDir())
	case extension == ".py":
		p.command = slices.Concat(p.python(path), []string{path}, p.command[1:])
	case runtime.GOOS != "windows" && len(shebang(path)) > 0: // works without the executable bit
		p.command = slices.Concat(shebang(path), []string{path}, p.command[1:])
	default:
		p.command[0] = path
	}
	if filepath.Base(p.command[0]) != p.command[0] {
		p.command[0] = p.absolute(p.command[0])
	}
	if p.command[0], err = exec.LookPath(p.command[0]); err != nil {
		return &Error{
			Problem: "cannot run the client: " + strings.TrimPrefix(err.Error(), "exec: "),
			Advice:  "If the client cannot run on this machine, run it in a container:\n" + ServiceForm,
		}
	}
	if script := pythonScript(p.command); script > 0 {
		path := p.absolute(p.command[script])
		if _, err := os.Stat(path); err != nil {
			return cannotRead(path, err)
		}
		p.interpreter = p.command[0]
		p.command = slices.Insert(p.command, script, helper)
	}
	return nil
}

// isPath reports whether the first word of a command can only be a file, and not a program in PATH.
func isPath(name string) bool {
	return isPython(name) || strings.EqualFold(filepath.Ext(name), ".go") || filepath.Base(name) != name
}

// cannotRead describes an error of os.Stat.
func cannotRead(path string, err error) error {
	return &Error{Problem: fmt.Sprintf("cannot read the client %s: %v", path, errors.Unwrap(err))}
}

// ServiceForm shows the settings for a client that runs in a container.
const ServiceForm = "    client: {service: tester, command: python3 client.py}\n" +
	"where tester is a service that has the driver and keeps running (docs/reference/clients.md)."

func onPath(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

func (p *Program) absolute(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(p.dir, path)
}

var pythonName = regexp.MustCompile(`^(python|pypy)[0-9.]*(\.exe)?$`)

// pythonScript returns the index of the script in a command such as "python3 -u client.py", or 0 for other commands.
func pythonScript(command []string) int {
	script := slices.IndexFunc(command[1:], func(word string) bool { return !strings.HasPrefix(word, "-") }) + 1
	if pythonName.MatchString(filepath.Base(command[0])) && strings.EqualFold(filepath.Ext(command[script]), ".py") {
		return script
	}
	return 0
}

// shebang returns the command in a file's #! line, without env.
func shebang(path string) []string {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	head := make([]byte, 512)
	n, _ := f.Read(head)
	line, _, _ := strings.Cut(string(text.Decode(head[:n])), "\n")
	line, found := strings.CutPrefix(line, "#!")
	words := strings.Fields(line)
	if !found || len(words) == 0 {
		return nil
	}
	if filepath.Base(words[0]) != "env" || len(words) == 1 {
		return words
	}
	rest := words[1:]
	if rest[0] == "-S" {
		rest = rest[1:]
	}
	if len(rest) == 0 || strings.HasPrefix(rest[0], "-") || strings.Contains(rest[0], "=") {
		return words
	}
	return rest
}

// python returns the interpreter of a script: that of its #! line, of the active virtualenv, of a virtualenv beside the
// script or the compose file, or python3. The line "#!/usr/bin/env python3" selects no particular interpreter.
func (p *Program) python(script string) []string {
	words := shebang(script)
	if len(words) > 0 && words[0] != "python3" && words[0] != "python" {
		return words
	}
	flags := words[min(1, len(words)):]
	environments := []string{os.Getenv("VIRTUAL_ENV")}
	for _, dir := range []string{filepath.Dir(script), p.dir} {
		environments = append(environments, filepath.Join(dir, ".venv"), filepath.Join(dir, "venv"))
	}
	for _, environment := range environments {
		for _, name := range []string{"bin/python", "Scripts/python.exe"} {
			if path := filepath.Join(environment, name); environment != "" && onPath(path) {
				return append([]string{path}, flags...)
			}
		}
	}
	if !onPath("python3") && onPath("python") {
		return append([]string{"python"}, flags...)
	}
	return append([]string{"python3"}, flags...)
}

var (
	callsServe   = regexp.MustCompile(`[^.\w]Serve\(`)
	definesServe = regexp.MustCompile(`(?m)^func Serve\(`)
)

// build compiles a Go file or folder. It adds the helper file if the client needs it and has no copy.
func (p *Program) build(ctx context.Context, path string, isDir bool) error {
	dir, files := filepath.Dir(path), []string{filepath.Base(path)}
	if isDir {
		dir = path
		files, _ = fs.Glob(os.DirFS(dir), "*.go")
		files = slices.DeleteFunc(files, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
	}
	if len(files) == 0 {
		return &Error{Problem: fmt.Sprintf("the client %s is a folder without Go files", path)}
	}
	if !onPath("go") {
		return &Error{Problem: fmt.Sprintf("cannot build the client %s: go is not on PATH", path)}
	}
	var source []byte
	for _, name := range files {
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			return &Error{Problem: "cannot read the client: " + err.Error()}
		}
		source = append(append(source, text...), '\n')
	}
	binary := filepath.Join(p.guard.Dir, "client.exe")
	args := []string{"build", "-buildvcs=false", "-o", binary}
	lacksHelper := callsServe.Match(source) && !definesServe.Match(source)
	usesHelper := lacksHelper || slices.Contains(files, goHelperName)
	isPackage := isDir && InModule(dir)
	if isPackage {
		files = []string{"."}
	}
	if usesHelper {
		overlay, err := p.overlayGoHelper(ctx, path, dir, files)
		if err != nil {
			return err
		}
		args = append(args, overlay...)
	}
	if lacksHelper && !isPackage {
		files = append(files, goHelperName)
	}
	if _, err := p.runGo(ctx, path, dir, append(args, files...)); err != nil {
		return err
	}
	p.command[0], p.built = binary, true
	return nil
}

// runGo runs the go command in dir for the client at path, and returns its standard output.
func (p *Program) runGo(ctx context.Context, path, dir string, args []string) (*bytes.Buffer, error) {
	var out, problems bytes.Buffer
	c := exec.Command("go", args...)
	c.Dir, c.Stdout, c.Stderr = dir, &out, &problems
	c.Env = slices.Concat(c.Environ(), []string{"GOTMPDIR=" + p.guard.Dir}, p.buildEnv)
	if err := p.guard.Start(c); err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { launch.Kill(c.Process.Pid) })
	err := c.Wait()
	stop()
	p.guard.Release(c)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, &Error{Problem: fmt.Sprintf("the client %s does not compile", path), Detail: Shorten(problems.String(), maxTail)}
	}
	return &out, nil
}

// overlayGoHelper returns the flags of go build that put a helper file in dir which fits the client's files.
func (p *Program) overlayGoHelper(ctx context.Context, path, dir string, files []string) ([]string, error) {
	listed, err := p.runGo(ctx, path, dir, append([]string{"list", "-e", "-deps", "-buildvcs=false", "-json"}, files...))
	if err != nil {
		return nil, err
	}
	var build gohelper.Build
	var client gohelper.Package // go list prints it last
	for packages := json.NewDecoder(listed); packages.More(); {
		client = gohelper.Package{}
		if err := packages.Decode(&client); err != nil {
			return nil, fmt.Errorf("list the packages of %s: %w", path, err)
		}
		build.Packages = append(build.Packages, client)
	}
	fitted := build.Overlay(client, []byte(goHelper))
	if fitted == nil {
		return nil, nil
	}
	helper, overlay := filepath.Join(p.guard.Dir, goHelperName), filepath.Join(p.guard.Dir, "overlay.json")
	text, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(dir, goHelperName): helper}})
	err = errors.Join(err, os.WriteFile(helper, fitted, 0o644), os.WriteFile(overlay, text, 0o644))
	return []string{"-overlay", overlay}, err
}

// InModule reports whether a folder belongs to a Go module.
func InModule(dir string) bool {
	dir, _ = filepath.Abs(dir)
	if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
		return true
	}
	return filepath.Dir(dir) != dir && InModule(filepath.Dir(dir))
}
