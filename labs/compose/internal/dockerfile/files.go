package dockerfile

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"faultlab/labs/compose/internal/goprogram"
	"faultlab/nodes/cluster/gosim"
)

// This file follows the files of an image from the build context through COPY.

// An entry is a file or a folder of an image. The zero value is a folder.
type entry struct {
	host    string            // the file of the build context of which it is a copy
	program *goprogram.Source // it is the result of go build
	unknown error             // why its content is not known
}

// errMissing is the error of a file that the build context lacks.
var errMissing = errors.New("the build context has no such file")

// ErrPrebuilt means that the Dockerfile copies a program that must be built beforehand, and has not been built.
var ErrPrebuilt = errors.New("the program is built outside the Dockerfile")

// Program returns the Go program that the first word of a command starts in the folder dir.
func (m *Image) Program(word, dir string) (goprogram.Source, error) {
	switch e := m.files[m.find(word, dir)]; {
	case m.unknown != nil:
		return goprogram.Source{}, m.unknown
	case errors.Is(e.unknown, errMissing):
		return goprogram.Source{}, ErrPrebuilt
	case e.program == nil || e.unknown != nil:
		return goprogram.Source{}, cmp.Or(e.unknown, fmt.Errorf("no go build in the Dockerfile makes %q", word))
	default:
		return *e.program, nil
	}
}

// find returns the path of the file that the first word of a command starts, or "".
func (m *Image) find(word, dir string) string {
	if strings.Contains(word, "/") {
		return resolve(dir, word)
	}
	for folder := range strings.SplitSeq(m.Env["PATH"], ":") {
		if name := resolve(resolve(dir, folder), word); m.files[name] != (entry{}) {
			return name
		}
	}
	return ""
}

// maxMounts limits the files and folders of an image, because each run copies them.
const maxMounts = 2000

// omitted matches the paths that only the build reads, and those that a machine has of its own.
var omitted = regexp.MustCompile(`\.go$|/go\.(mod|sum|work)$|^/(|etc|tmp|dev|proc|sys|etc/(hosts|hostname|resolv\.conf))$`)

// Mounts returns the files and folders of the image, parents first. It omits Go programs, their source, and the file that
// the first word of a command starts in the folder dir.
func (m *Image) Mounts(word, dir string) (mounts []gosim.Mount, err error) {
	if m.unknown != nil {
		return nil, m.unknown
	}
	program := m.find(word, dir)
	for _, name := range slices.Sorted(maps.Keys(m.files)) {
		switch e := m.files[name]; {
		case name == program || e.program != nil || omitted.MatchString(name):
		case e.unknown != nil:
			return nil, e.unknown
		default:
			mounts = append(mounts, gosim.Mount{Target: name, Source: e.host, Plain: true})
		}
	}
	if len(mounts) > maxMounts {
		return nil, fmt.Errorf("the Dockerfile copies more than %d files into the image", maxMounts)
	}
	return mounts, nil
}

// HasFilesBelow reports whether the Dockerfile puts anything below a folder.
func (m *Image) HasFilesBelow(folder string) bool {
	for name := range m.files {
		if strings.HasPrefix(name, folder+"/") {
			return true
		}
	}
	return false
}

func (m *Image) makeFolders(dir string, names ...string) {
	for _, name := range names {
		m.files[resolve(dir, name)] = entry{}
	}
}

func (m *Image) isFolder(name string) bool {
	e, known := m.files[name]
	return known && e == entry{} || slices.Contains(strings.Split(searchPath+":/", ":"), name)
}

var (
	// systemFile matches the certificates, time zones, users, libraries and tools that an image takes from another.
	systemFile = regexp.MustCompile(`^/(etc/(ssl|pki|passwd|group|localtime|timezone|nsswitch)|(usr/(local/)?)?(s?bin|lib\d*)/|` +
		`tmp$)|zoneinfo|ca-certificates`)
	// unpacked matches the sources that ADD downloads or unpacks.
	unpacked = regexp.MustCompile(`://|^git@|\.(tar|tgz|gz|bz2|xz|zst)$`)
)

// copy applies COPY or ADD.
func (r *reader) copy(n *parser.Node, words []string) error {
	unpacks := strings.EqualFold(n.Value, "ADD") && slices.ContainsFunc(words, unpacked.MatchString)
	if len(words) < 2 || len(n.Heredocs) > 0 || unpacks {
		return fmt.Errorf("lab cannot apply this form of %s", n.Value)
	}
	flags, err := r.expandAll(n.Flags, r.variables())
	if err != nil {
		return err
	}
	stage := ""
	for _, flag := range flags {
		switch name, value, _ := strings.Cut(flag, "="); name {
		case "--from":
			stage = value
		case "--chown", "--chmod", "--link":
		default:
			return fmt.Errorf("lab cannot apply %s %s", n.Value, name)
		}
	}
	return r.copyFrom(stage, words[:len(words)-1], words[len(words)-1])
}

// copyFrom copies files from a stage or another image, or from the build context if stage is "".
func (r *reader) copyFrom(stage string, sources []string, target string) error {
	image, from := r.current(), r.stage(stage)
	switch {
	case stage == "":
		if err := r.readContext(); err != nil {
			return err
		}
		from = &Image{files: r.context}
	case from == nil:
		from = &Image{unknown: r.located(errors.New("lab does not know the files of the image " + stage))}
	}
	for _, source := range sources {
		source = resolve("/", source)
		copied := map[string]entry{} // by the path below the target; "" for the target itself
		for name, e := range from.files {
			if below, ok := match(source, name, e); ok {
				e.unknown = cmp.Or(e.unknown, from.unknown)
				copied[below] = e
			}
		}
		switch {
		case len(copied) > 0 || stage != "" && systemFile.MatchString(source):
		case stage == "" && !strings.ContainsAny(source, "*?["):
			copied[""] = entry{unknown: r.located(fmt.Errorf("%s: %w", source[1:], errMissing))}
		case from.unknown != nil:
			copied[""] = entry{unknown: from.unknown}
		}
		image.place(copied, path.Base(source), image.WorkingDir, target)
	}
	return nil
}

// match reports whether the source of a COPY, which may be a pattern, covers an entry. below is the entry's path relative to
// the target: "" for a file that source names, and "." for a folder that it names.
func match(source, name string, e entry) (below string, ok bool) {
	for top := name; ; top = path.Dir(top) {
		switch matches, _ := path.Match(source, top); {
		case matches && (top != name || e == entry{}):
			return path.Join(".", strings.TrimPrefix(name, top)), true
		case matches && source != name:
			return path.Base(name), true
		case matches:
			return "", true
		case top == "/":
			return "", false
		}
	}
}

// place adds copied entries to the image. The file "" gets the name base if the target is a folder.
func (m *Image) place(copied map[string]entry, base, dir, target string) {
	to := resolve(dir, target)
	inFolder := strings.HasSuffix(target, "/") || path.Base(target) == "." || m.isFolder(to)
	for below, e := range copied {
		if below == "" && inFolder {
			below = base
		}
		m.files[path.Join(to, below)] = e
	}
}

// readContext lists the files of the build context that .dockerignore does not exclude. It also leaves out the history of
// git and lab's results, which change between runs.
func (r *reader) readContext() error {
	if r.context != nil {
		return nil
	}
	root, err := filepath.EvalSymlinks(r.build.Context)
	if err != nil {
		return err
	}
	rules, err := os.ReadFile(r.path + ".dockerignore")
	if err != nil {
		rules, _ = os.ReadFile(filepath.Join(root, ".dockerignore")) // it is optional
	}
	patterns, err := ignorefile.ReadAll(bytes.NewReader(rules))
	if err != nil {
		return fmt.Errorf("read .dockerignore: %w", err)
	}
	excluded, err := patternmatcher.New(patterns)
	if err != nil {
		return fmt.Errorf("read .dockerignore: %w", err)
	}
	r.context = map[string]entry{}
	return fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		host := filepath.Join(r.build.Context, name)
		skip, _ := excluded.MatchesOrParentMatches(name) // the patterns are valid
		switch {
		case name == ".":
			return err
		case d.IsDir() && (skip && !excluded.Exclusions() || d.Name() == ".git" || isResults(host)):
			return fs.SkipDir
		case skip:
			return nil
		case d.IsDir():
			r.context["/"+name] = entry{}
		case isFile(host):
			r.context["/"+name] = entry{host: host}
		default:
			r.context["/"+name] = entry{unknown: r.located(errors.New(name + " is not a regular file"))}
		}
		return err
	})
}

// isResults reports whether a folder is a store of lab, which has a .gitignore that lists itself.
func isResults(folder string) bool {
	rules, _ := os.ReadFile(filepath.Join(folder, ".gitignore"))
	return slices.Contains(strings.Fields(string(rules)), "/.gitignore")
}

// isFile reports whether a path is a regular file, or a link to one.
func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
