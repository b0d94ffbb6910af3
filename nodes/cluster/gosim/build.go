package gosim

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"faultlab/internal/gohelper"
	"faultlab/internal/scratch"
	"faultlab/nodes/cluster/gosim/internal/abi"
)

// Arch is the architecture of the programs that the simulator runs on this machine: arm64 on arm64, and otherwise amd64.
const Arch = abi.Arch

// BuildOptions say what to build.
type BuildOptions struct {
	Dir        string   // the working directory of go build
	Args       []string // its flags and -arch, which packages may follow
	Packages   []string
	NoCoverage bool      // leaves out the coverage counters, as -cover=false does
	Output     io.Writer // gets warnings and what go prints; nil adds that to the error

	// Helper is a Go file. It is added as lab.go to each main package that calls Serve without declaring it.
	Helper []byte

	// Native builds a static program for real Linux on this machine's architecture, without the simulator's runtime,
	// the coverage counters and Helper.
	Native bool

	instead func(*builder, toolchain) error // replaces go build, once the toolchain and the flags are checked
}

// A BuildError means that Build refused its input, or that the program does not compile.
type BuildError struct {
	Machine bool // the cause is the installed Go, not the program or the flags
	Cgo     bool // the program needs cgo
	Text    string
}

func (e *BuildError) Error() string { return e.Text }

func buildErrorf(format string, args ...any) error {
	return &BuildError{Text: fmt.Sprintf(format, args...)}
}

func machineErrorf(format string, args ...any) error {
	return &BuildError{Machine: true, Text: fmt.Sprintf(format, args...)}
}

// A builder is the state of one call of Build.
type builder struct {
	BuildOptions
	flags   buildFlags        // of the command line
	all     buildFlags        // of GOFLAGS, then of the command line
	arch    string            // of the flag -arch, or else Arch
	temp    string            // is removed at the end
	goPath  string            // of the go command
	env     []string          // added to lab's environment
	replace map[string]string // the overlay, by absolute path
	raced   []string          // the patterns of the packages whose accesses -race checks; nil without -race
	plain   []string          // the packages that did not compile with coverage counters
	tests   bool              // the programs are test binaries
	printed bytes.Buffer      // by the last go command
}

// Build runs go build with the simulator's runtime, for Linux. It changes neither the program nor the
// installed Go. If ctx ends, Build stops the compiler and returns the error of ctx.
func Build(ctx context.Context, o BuildOptions) (err error) {
	b := &builder{BuildOptions: o, replace: map[string]string{}}
	if err := b.readArguments(); err != nil {
		return err
	}
	if b.goPath, err = exec.LookPath("go"); err != nil {
		return machineErrorf("there is no go command on PATH;\ninstall %s from https://go.dev/dl", supportedRelease)
	}
	temp, err := scratch.Renew(os.Getenv("GOTMPDIR"), "lab-build-")
	if err != nil {
		return err
	}
	defer temp.Remove()
	b.temp = temp.Path
	if err = b.build(ctx); err != nil && ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

func (b *builder) build(ctx context.Context) error {
	b.env = []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + b.arch, "GOAMD64=v1", "GOARM64=v8.0"}
	if !b.flags.enabled("work") {
		b.env = append(b.env, "GOTMPDIR="+b.temp) // go leaves its files behind when it is interrupted
	}
	userDir := b.Dir
	if err := b.fetchVersions(ctx); err != nil {
		return err
	}
	if b.Native {
		b.env = append(b.env, "GOARCH="+runtime.GOARCH)
		return b.run(ctx, nil, slices.Concat([]string{"build", "-trimpath", "-buildvcs=false"}, b.flags.args(), b.Packages)...)
	}
	tools, err := b.selectToolchain(ctx)
	if err != nil {
		return err
	}
	b.all = append(environmentFlags(tools.GOFLAGS), b.flags...)
	if err := b.all.refusal(); err != nil {
		return err
	}
	if err := b.readUserOverlay(userDir); err != nil {
		return err
	}
	if err := b.readRace(); err != nil {
		return err
	}
	if err := b.refuseListedCgo(); err != nil {
		return err
	}
	if !tools.supported() {
		if err := b.requireSelfTest(ctx, tools); err != nil {
			return err
		}
	}
	if b.instead != nil {
		return b.instead(b, tools)
	}
	return b.compile(ctx, tools)
}

// compile runs go build with the overlay.
func (b *builder) compile(ctx context.Context, tools toolchain) error {
	packages, err := b.list(ctx)
	if err != nil {
		return err
	}
	if err := errors.Join(b.refuseCgo(packages), b.addHelper(packages)); err != nil {
		return err
	}
	if err := b.addRuntime(tools); err != nil {
		return err
	}
	overlay, err := b.writeOverlay()
	if err != nil {
		return err
	}
	// Version control information would make the binary depend on more than its source.
	args := append([]string{"build", "-trimpath", "-buildvcs=false", overlay},
		b.flags.without("overlay", "cover", "covermode", "coverpkg").args()...)
	if err := b.buildTargets(ctx, args, packages); err != nil {
		return b.blameCgo(packages, err)
	}
	roots := slices.DeleteFunc(packages, func(p listedPackage) bool { return p.DepOnly })
	if b.all.value("o") == "" && (len(roots) != 1 || roots[0].Name != "main") {
		b.warn("no binary was written; name one main package, or a folder as in -o bin/")
	}
	return nil
}

// fetchVersions handles package arguments of the form PATH@VERSION. It moves the build to an empty module that requires
// these versions.
func (b *builder) fetchVersions(ctx context.Context) error {
	var paths []string
	for _, name := range b.Packages {
		path, _, versioned := strings.Cut(name, "@")
		if versioned && !strings.HasPrefix(name, ".") && !filepath.IsAbs(name) && !strings.HasSuffix(name, ".go") {
			paths = append(paths, path)
		}
	}
	if len(paths) == 0 {
		return nil
	}
	if len(paths) != len(b.Packages) {
		return buildErrorf("either all packages or none must have the form PATH@VERSION")
	}
	target := absolute(b.Dir, b.flags.value("o"))
	if b.writesFolder() {
		target += string(filepath.Separator)
	}
	b.flags = append(b.flags, buildFlag{"o", target}, buildFlag{"mod", "mod"})
	b.Dir, b.env = filepath.Join(b.temp, "module"), append(b.env, "GOWORK=off")
	if err := os.Mkdir(b.Dir, 0o777); err != nil {
		return err
	}
	if err := b.run(ctx, nil, "mod", "init", "lab.invalid/build"); err != nil {
		return err
	}
	err := b.run(ctx, nil, append([]string{"get"}, b.Packages...)...)
	b.Packages = paths
	return err
}

// writesFolder reports whether -o names a folder.
func (b *builder) writesFolder() bool {
	output := b.flags.value("o")
	if output == "" {
		return false
	}
	info, err := os.Stat(absolute(b.Dir, output))
	return os.IsPathSeparator(output[len(output)-1]) || err == nil && info.IsDir()
}

// A listedPackage is the output of go list for one package.
type listedPackage = gohelper.Package

// list returns the packages of the build outside the standard library. It leaves their errors to go build.
func (b *builder) list(ctx context.Context) ([]listedPackage, error) {
	packages, err := listAs[listedPackage](ctx, b, "", "")
	return slices.DeleteFunc(packages, func(p listedPackage) bool { return p.Standard }), err
}

// listAs runs go list -deps with one more flag, unless that is "". T has the fields of listedPackage, and those in more.
func listAs[T any](ctx context.Context, b *builder, flag, more string) (packages []T, err error) {
	overlay, err := b.writeOverlay()
	if err != nil {
		return nil, err
	}
	fields := strings.TrimSuffix("ImportPath,Name,Dir,Standard,DepOnly,GoFiles,IgnoredGoFiles,"+more, ",")
	args := slices.Concat([]string{"list", "-e", "-deps", "-buildvcs=false", overlay, "-json=" + fields},
		strings.Fields(flag), b.flags.only("race", "tags", "mod", "modfile", "modcacherw").args(), b.Packages)
	var out bytes.Buffer
	if err := b.run(ctx, &out, args...); err != nil {
		return nil, err
	}
	for decoder := json.NewDecoder(&out); decoder.More(); {
		var p T
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		packages = append(packages, p)
	}
	return packages, nil
}

// run runs the go command. If stdout is nil, standard output is treated like standard error.
func (b *builder) run(ctx context.Context, stdout io.Writer, args ...string) error {
	c := exec.CommandContext(ctx, b.goPath, args...)
	c.Dir = b.Dir
	c.Env = append(c.Environ(), b.env...)
	b.printed.Reset()
	if c.Stderr = &b.printed; b.Output != nil {
		c.Stderr = io.MultiWriter(&b.printed, b.Output)
	}
	if c.Stdout = stdout; stdout == nil {
		c.Stdout = c.Stderr
	}
	cancelWithChildren(c)
	err := c.Run()
	switch exit := (*exec.ExitError)(nil); {
	case err == nil:
		return nil
	case !errors.As(err, &exit):
		return machineErrorf("run go %s: %v", args[0], err)
	case b.Output != nil:
		return buildErrorf("go %s failed", args[0])
	}
	return buildErrorf("go %s failed:\n%s", args[0], bytes.TrimSpace(b.printed.Bytes()))
}

func (b *builder) warn(text string) {
	if b.Output != nil {
		fmt.Fprintf(b.Output, "lab: warning: %s\n", text)
	}
}

// absolute resolves a path in the absolute folder dir.
func absolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(dir, path)
}
