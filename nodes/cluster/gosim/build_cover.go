package gosim

import (
	"cmp"
	"context"
	"go/build"
	"io"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// noCoverage is the flag that also overrides coverage flags in GOFLAGS.
const noCoverage = "-cover=false"

// buildTargets runs go build for each target. go's cover tool breaks some valid source, such as a file with a byte order
// mark, so a package that fails with counters is built again without them.
func (b *builder) buildTargets(ctx context.Context, args []string, packages []listedPackage) error {
	for _, target := range b.targets(packages) {
		output, known := b.Output, len(b.plain)
		covered := target[0] != noCoverage
		held := covered && output != nil && !b.all.enabled("v") && !b.all.enabled("x")
		if held { // until its errors are known to be final
			b.Output = io.Discard
		}
		err := b.run(ctx, nil, slices.Concat(args, target)...)
		b.Output = output
		for _, p := range packages {
			failed := err != nil && strings.Contains(b.printed.String(), "# "+p.ImportPath+"\n")
			if covered && failed && !b.uncovered(p) {
				b.plain = append(b.plain, p.ImportPath)
			}
		}
		if len(b.plain) > known {
			return b.buildTargets(ctx, args, packages)
		}
		if held {
			output.Write(b.printed.Bytes())
		}
		if err != nil {
			return err
		}
	}
	for _, name := range b.plain {
		b.warn("package " + name + " has no coverage counters:\ngo build -cover fails on it, as it does on a byte order mark")
	}
	return nil
}

// uncovered reports whether go's cover tool must not read a package.
func (b *builder) uncovered(p listedPackage) bool {
	return b.overlaid(p) || slices.Contains(b.plain, p.ImportPath)
}

// targets returns the last arguments of each call of go build: the coverage flags and the packages.
//
// go's cover tool ignores overlays, and reads the main package even if it gets no counters. So a main package with an
// overlay is built without coverage, in a call of its own if there are other programs.
func (b *builder) targets(packages []listedPackage) [][]string {
	var plain, others []string
	programs := 0
	for _, p := range packages {
		switch {
		case p.DepOnly:
		case p.Name == "main" && b.uncovered(p):
			plain = append(plain, p.ImportPath)
		case p.Name == "main":
			programs++
			fallthrough
		default:
			others = append(others, p.ImportPath)
		}
	}
	switch {
	case len(plain) == 0:
		return [][]string{append(b.coverageFlags(packages), b.Packages...)}
	case programs == 0 || !b.writesFolder():
		return [][]string{append([]string{noCoverage}, b.Packages...)}
	}
	return [][]string{append(b.coverageFlags(packages), others...), append([]string{noCoverage}, plain...)}
}

// coverageFlags returns the flags of go build that add the coverage counters.
func (b *builder) coverageFlags(packages []listedPackage) []string {
	if b.NoCoverage || b.all.disabled("cover") {
		return []string{noCoverage}
	}
	var names []string
	patterns := b.all.value("coverpkg")
	for _, p := range packages {
		matches := func(pattern string) bool { return b.matches(pattern, p) }
		switch {
		case b.uncovered(p):
		case p.ImportPath == fileListPackage: // its counters would put absolute paths into the binary
		case patterns == "" || slices.ContainsFunc(strings.Split(patterns, ","), matches):
			names = append(names, p.ImportPath)
		}
	}
	if patterns == "" {
		names = instrumented(names)
	} else if len(names) == 0 {
		b.warn("-coverpkg=" + patterns + " matches no package that can have counters")
	}
	if len(names) == 0 {
		return []string{noCoverage}
	}
	mode := cmp.Or(b.all.value("covermode"), "set")
	return []string{"-covermode=" + mode, "-coverpkg=" + strings.Join(abbreviate(names, packages), ",")}
}

// abbreviate returns a shorter list of package patterns that selects the same packages as the given names, because
// Windows limits a command line to 32,767 characters.
func abbreviate(names []string, packages []listedPackage) (patterns []string) {
	mixed := map[string]bool{} // prefixes of the packages that are not selected
	for _, p := range packages {
		if !slices.Contains(names, p.ImportPath) {
			for prefix := p.ImportPath; prefix != "." && prefix != "/"; prefix = path.Dir(prefix) {
				mixed[prefix] = true
			}
		}
	}
	for _, name := range names {
		pattern := name
		// A prefix without a dot could match the standard library, and a wildcard does not match vendor.
		if host, _, _ := strings.Cut(name, "/"); strings.Contains(host, ".") && !strings.Contains(name, "/vendor") {
			for prefix := name; prefix != "." && prefix != "/" && !mixed[prefix]; prefix = path.Dir(prefix) {
				pattern = prefix + "/..."
			}
		}
		patterns = append(patterns, pattern)
	}
	slices.Sort(patterns)
	return slices.Compact(patterns)
}

// matches reports whether a pattern of -coverpkg selects a package; see go help packages.
func (b *builder) matches(pattern string, p listedPackage) bool {
	name := p.ImportPath
	switch {
	case pattern == "all":
		return true
	case build.IsLocalImport(pattern):
		pattern, name = filepath.ToSlash(filepath.Join(b.Dir, pattern)), filepath.ToSlash(p.Dir)
	}
	expression := regexp.QuoteMeta(pattern)
	if parent, ok := strings.CutSuffix(expression, `/\.\.\.`); ok {
		expression = parent + `(/.*)?`
	}
	matched, _ := regexp.MatchString("^"+strings.ReplaceAll(expression, `\.\.\.`, ".*")+"$", name)
	return matched
}

// instrumented returns the packages that get coverage counters: those outside the standard library, except for
// widely used libraries of serialization, transport and telemetry. Their code is large, and says little about the state
// of a system.
func instrumented(packages []string) []string {
	libraries := []string{
		"golang.org/x/", "google.golang.org/", "go.opentelemetry.io/", "go.uber.org/", "gopkg.in/", "go.yaml.in/",
		"sigs.k8s.io/yaml", "modernc.org/", "github.com/golang/", "github.com/gogo/", "github.com/grpc-ecosystem/",
		"github.com/prometheus/", "github.com/klauspost/", "github.com/spf13/", "github.com/sirupsen/",
		"github.com/json-iterator/", "github.com/modern-go/", "github.com/cespare/", "github.com/beorn7/",
	}
	return slices.DeleteFunc(slices.Clone(packages), func(name string) bool {
		return slices.ContainsFunc(libraries, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
	})
}
