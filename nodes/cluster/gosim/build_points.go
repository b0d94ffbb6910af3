package gosim

import (
	"go/build"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/overlay"
)

// pointFlags returns the -gcflags that make the program's atomic operations preemption points. They must follow the
// user's flags. A package gets only the last -gcflags that matches it, so the result repeats those of the user. No
// pattern means "outside the standard library", so later flags restore the user's flags for that library. The
// packages that match a pattern of raced also report their accesses to the race detector.
func (f buildFlags) pointFlags(goroot string, raced ...string) buildFlags {
	general := "" // the user's last flags for the named packages, or for all
	program, standard := buildFlags{{"gcflags", "all=" + overlay.ProgramFlags}}, buildFlags{{"gcflags", "std="}}
	for _, flag := range f.only("gcflags") {
		value := strings.TrimSpace(flag.value)
		pattern, flags, _ := strings.Cut(value, "=")
		root, _, _ := strings.Cut(pattern, "/")
		switch {
		case value == "" || value[0] == '-': // for the packages on the command line
			general = value + " "
		case pattern == "all" || pattern == "std" || pattern == "...":
			general = flags + " "
			standard = append(standard, buildFlag{"gcflags", "std=" + flags})
		case isStandardRoot(goroot, root):
			standard = append(standard, flag)
		}
		program = append(program, buildFlag{"gcflags", value + " " + overlay.ProgramFlags})
	}
	atomic := buildFlag{"gcflags", "sync/atomic=" + overlay.AtomicFlags}
	if slices.Contains(raced, "all") { // RaceFlags also keep the calls of atomic functions
		flags := append(buildFlags{{"gcflags", "all="}}, f.only("gcflags")...)
		for i := range flags {
			flags[i].value += " " + overlay.RaceFlags
		}
		return append(flags, atomic)
	}
	for _, pattern := range raced {
		flag := buildFlag{"gcflags", strings.TrimPrefix(pattern+"="+general+overlay.RaceFlags, "=")}
		program = append(program, flag)
		if root, _, _ := strings.Cut(pattern, "/"); root == "std" || isStandardRoot(goroot, root) {
			standard = append(standard, flag)
		}
	}
	if raced != nil && !slices.Contains(raced, "std") {
		for _, pattern := range overlay.RacePackages() {
			standard = append(standard, buildFlag{"gcflags", pattern + "=" + overlay.RaceFlags})
		}
	}
	return append(append(program, standard...), atomic)
}

// byImportPath repeats each -gcflags with import paths, for the packages that only tests import. Go 1.27 chooses the flags
// of such a package when it knows only its import path, so the patterns std, work and ./... miss it.
func (f buildFlags) byImportPath(listed []listedTest, dir string) (all buildFlags) {
	imported := map[string]bool{} // without the tests
	for _, l := range listed {
		if len(l.Match) > 0 && l.ForTest == "" {
			for _, path := range append(l.Deps, l.ImportPath) {
				imported[path] = true
			}
		}
	}
	for _, flag := range f {
		all = append(all, flag)
		pattern, flags, hasPattern := strings.Cut(flag.value, "=")
		if flag.name != "gcflags" || !hasPattern {
			continue
		}
		patterns := map[string]bool{}
		for _, l := range listed {
			path, _, _ := strings.Cut(l.ImportPath, " ") // "p [q.test]" is p, compiled for the tests of q
			if imported[path] || !l.matches(pattern, dir) {
				continue
			}
			// Go compiles each pattern again for each package, so the standard library gets only a few.
			if root, _, _ := strings.Cut(path, "/"); l.Standard && root != "vendor" {
				path = root + "/..."
			}
			patterns[path] = true
		}
		for _, path := range slices.Sorted(maps.Keys(patterns)) {
			all = append(all, buildFlag{"gcflags", path + "=" + flags})
		}
	}
	return all
}

// matches reports whether the pattern is std, work or relative to dir, and has the package.
func (l listedTest) matches(pattern, dir string) bool {
	if !build.IsLocalImport(pattern) {
		return pattern == "std" && l.Standard || pattern == "work" && l.Module.Main
	}
	folder, withSubfolders := strings.CutSuffix(pattern, "/...")
	folder, _ = filepath.Abs(absolute(dir, folder))
	below, err := filepath.Rel(folder, l.Dir)
	return err == nil && l.Module.Main && (below == "." || withSubfolders && filepath.IsLocal(below))
}

// isStandardRoot reports whether name is the first element of an import path in the standard library.
func isStandardRoot(goroot, name string) bool {
	info, err := os.Stat(filepath.Join(goroot, "src", name))
	return err == nil && info.IsDir() && !strings.Contains(name, ".")
}
