package cli

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs/compose"
	"faultlab/labs/grade"
	"faultlab/nodes/cluster/gosim"
)

// This file finds the needs of lab grade. They depend on the builds that the submissions select, so WebAssembly needs no
// container just because its assignment also accepts Python.

func (r *router) inspectGrade(ctx context.Context, args []string) {
	if r.isSet("in-class") || !isRegularFile(args[0]) { // --all has decided; a pipe can be read only once
		return
	}
	a, err := grade.Read(args[0])
	if err != nil || a.Hunt != nil || !a.Allows(versionID()) && !r.isSet("any-version") {
		return
	}
	var submissions []grade.Submission
	var builds []*grade.Build
	switch {
	case r.isSet("warm"):
		builds = warmedBuilds(a)
	case !r.isSet("check") || r.flags.Changed("submission"):
		submissions, builds = r.chooseBuilds(ctx, a)
	}
	trust := r.isSet("trust")
	required := len(builds) > 0 && !trust || slices.ContainsFunc(builds, usesLabBuild)
	if !required && !slices.ContainsFunc(builds, runsBetterOnLinux) {
		return
	}
	folder := absolutePaths(filepath.Dir(args[0]))[0]
	r.add(compose.Needs{Paths: append(teacherFiles(a, folder), absolutePaths(r.value("all"))...)})
	r.needs.optional = !required || r.isSet("warm")
	r.needs.sandbox = !trust && !r.isSet("warm")
	for _, b := range builds {
		r.addTools(toolsOf(b, !trust || r.isSet("warm")), folder)
		downloadModules(ctx, b.Modules) // the container has no network; the grader there reports a missing module
	}
	for _, s := range submissions {
		r.needs.Paths = append(r.needs.Paths, absolutePaths(s.Paths...)...)
	}
	r.addGradeFiles()
	if a.Secret() {
		r.addKey()
	}
}

// warmedBuilds returns the builds that have a warm command, without their programs.
func warmedBuilds(a *grade.Assignment) (builds []*grade.Build) {
	for _, b := range a.Build {
		if len(b.Warm) > 0 {
			builds = append(builds, &grade.Build{Run: b.Run, Warm: b.Warm, Modules: b.Modules})
		}
	}
	return builds
}

// values returns the values of a flag that may be repeated.
func (r *router) values(flag string) []string {
	return r.flags.Lookup(flag).Value.(pflag.SliceValue).GetSlice()
}

// chooseBuilds returns the submissions that are files of the user, and the builds that any submission selects. It leaves
// invalid submissions to the grader.
func (r *router) chooseBuilds(ctx context.Context, a *grade.Assignment) (own []grade.Submission, builds []*grade.Build) {
	work, err := os.MkdirTemp("", "lab-route-")
	if err != nil {
		return nil, nil
	}
	defer os.RemoveAll(work)
	var exported []grade.Submission
	switch all := r.value("all"); {
	case all == "":
		own = []grade.Submission{{Paths: r.values("submission")}}
	case isRegularFile(all):
		exported, _ = grade.Extract(ctx, all, work)
	default:
		own, _ = grade.Submissions(all)
	}
	for _, s := range slices.Concat(own, exported) {
		box, err := os.MkdirTemp(work, ".submission-")
		if err != nil || ctx.Err() != nil {
			return nil, nil
		}
		if root, why, err := a.Unpack(s, box); err == nil && why == "" {
			b, _ := a.Choose(root)
			if b != nil && !slices.Contains(builds, b) {
				builds = append(builds, b)
			}
			if b != nil && b.Modules == nil && r.isSet("trust") { // an isolated build has no network on Linux either
				fetchModulesOf(ctx, b, box, root)
			}
		}
		os.RemoveAll(box)
	}
	return own, builds
}

// fetchModulesOf downloads the Go modules of the submission in root and of its kit, because the container has no network.
func fetchModulesOf(ctx context.Context, b *grade.Build, box, root string) {
	b, module := b.Within(box, root)
	if _, err := b.Assemble(root); err == nil && isRegularFile(filepath.Join(module, "go.sum")) {
		fetchModules(ctx, root, gosim.Arch, nil, []string{"./..."})
	}
}

func usesLabBuild(b *grade.Build) bool {
	return isLab(b.Run) && slices.Contains(b.Run, "build")
}

// runsBetterOnLinux reports whether the program of a build would otherwise run as processes, or not at all.
func runsBetterOnLinux(b *grade.Build) bool { return len(b.Program) > 0 && !isWebAssembly(b) }

// isWebAssembly guesses the kind of a program before it is built.
func isWebAssembly(b *grade.Build) bool {
	words := slices.Concat(b.Run, b.Program, []string{b.Env["GOARCH"]})
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(strings.ToLower(word), "wasm") })
}

// toolsOf returns the installed commands that a build and its program need. If warms is true, the warm command runs too.
func toolsOf(b *grade.Build, warms bool) []string {
	const base = "python3" // its image also has a shell and the C library
	tools := slices.Clone(b.Tools)
	if warms && len(b.Warm) > 0 {
		tools = append(tools, b.Warm[0])
	}
	if len(b.Program) == 0 { // only the caches are filled
		return tools
	}
	builder := append(slices.Clip(b.Run), "")[0]
	switch {
	case (builder == "sh" || builder == "bash") && len(b.Tools) > 0: // without that list, a script may need anything
		tools = append(tools, base)
	case builder != "":
		tools = append(tools, builder)
	}
	program := b.Program[0]
	submitted := strings.ContainsAny(program, "./") || program == b.When || slices.Contains(b.Run, program)
	switch {
	case strings.HasPrefix(program, "/"), len(b.Program) > 1 && !submitted: // an interpreter has arguments
		tools = append(tools, program)
	case !isWebAssembly(b) && !isGoTool(builder):
		tools = append(tools, base)
	}
	return tools
}

func isGoTool(name string) bool { return name == "go" || name == "lab" }

// addTools records that the container needs these commands. The folder of the assignment selects the release of Go.
func (r *router) addTools(tools []string, folder string) {
	for _, tool := range tools {
		if isGoTool(tool) {
			r.needs.Go[folder] = nil
			continue
		}
		r.needs.tools = append(r.needs.tools, tool)
		if filepath.IsAbs(tool) && !isSystemPath(tool) {
			r.needs.Paths = append(r.needs.Paths, filepath.Dir(tool))
		}
	}
}

// teacherFiles returns the folder of an assignment, and the files that the assignment names, which may be outside it.
func teacherFiles(a *grade.Assignment, folder string) []string {
	paths := []string{folder}
	add := func(name string) { paths = append(paths, filepath.Join(folder, filepath.FromSlash(name))) }
	for _, b := range a.Build {
		for _, name := range b.Kit { // it may be a link
			add(name)
		}
	}
	for _, t := range a.Tasks {
		add(t.Plan)
	}
	return paths
}

// addGradeFiles records the files and folders to which the grades go.
func (r *router) addGradeFiles() {
	for _, format := range r.values("format") {
		_, file, _ := strings.Cut(format, "=")
		r.needs.outputs = append(r.needs.outputs, absolutePaths(file)...)
	}
	if runs := absolutePaths(r.value("store")); len(runs) > 0 {
		_ = os.MkdirAll(runs[0], 0o700) // as for --to
		r.needs.outputs = append(r.needs.outputs, runs...)
	}
	if r.isSet("public") || r.isSet("check") { // the examples are saved
		r.needs.outputs = append(r.needs.outputs, absolutePaths(store.Default())...)
	}
	if r.value("all") != "" {
		// Only a path that exists is translated on Windows. The grader reports a folder that cannot be created.
		to := absolutePaths(cmp.Or(r.value("to"), gradebooks))
		_ = os.MkdirAll(to[0], 0o755)
		r.needs.outputs = append(r.needs.outputs, to...)
		r.needs.folders = append(r.needs.folders, to...) // the default may be a link
	}
}

// addKey records how the key gets into the container. A key that is not in a file of the user goes to standard input,
// because the engine stores the arguments and the environment of a container.
func (r *router) addKey() {
	file := absolutePaths(r.value("key"))
	switch {
	case r.isSet("public"), r.isSet("check"), r.isSet("warm"):
	case len(file) > 0 && isRegularFile(file[0]) && !isSystemPath(file[0]):
		r.needs.Paths = append(r.needs.Paths, file...)
	default:
		r.needs.key = r.takeKey
	}
}

// takeKey returns the key. It replaces --key with the environment variable, because a direct run may follow, and a pipe
// can be read only once.
func (r *router) takeKey() ([]byte, error) {
	path := r.value("key")
	if path == "" {
		return []byte(os.Getenv(gradeKeyEnv)), nil
	}
	text, err := readSmall(path)
	if err == nil {
		err = errors.Join(os.Setenv(gradeKeyEnv, string(text)), r.flags.Set("key", ""))
	}
	if err != nil {
		return nil, usage.Errorf("--key %s: %w", path, usage.Cause(err))
	}
	return text, nil
}

// absolutePaths returns the absolute form of each path that is not "".
func absolutePaths(paths ...string) (all []string) {
	for _, path := range paths {
		if path != "" {
			path, _ = filepath.Abs(path) // runInContainer reports a missing working directory
			all = append(all, path)
		}
	}
	return all
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}
