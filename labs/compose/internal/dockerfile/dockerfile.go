// Package dockerfile works out, without Docker, the image that the Dockerfile of a Go service would build. It knows the
// instructions and commands of ordinary Dockerfiles, and reports an error for anything else that could change the service.
package dockerfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/buildkit/frontend/dockerfile/parser"
	"github.com/moby/buildkit/frontend/dockerfile/shell"

	"faultlab/nodes/cluster/gosim"
)

// An Image is the result of one stage of a Dockerfile.
type Image struct {
	Env             types.Mapping
	Entrypoint, Cmd []string
	WorkingDir      string
	StopSignal      string

	name        string
	args        types.Mapping    // the values of ARG
	inheritsCmd bool             // Cmd is from the parent stage
	files       map[string]entry // by absolute path; it lacks the files of the base image
	unknown     error            // the first step whose effect is not known, or nil
}

// A reader is the state of one call of Read.
type reader struct {
	build   *types.BuildConfig
	path    string // of the Dockerfile
	base    string // the folder to which the labels of programs are relative
	lex     *shell.Lex
	globals types.Mapping // the arguments that precede the first stage
	stages  []*Image
	context map[string]entry // the files of the build context; nil until they are needed
	line    int              // of the current instruction
}

// Read returns the image of a build. The labels of its programs are relative to the folder base. The error matches
// fs.ErrNotExist if there is no Dockerfile.
func Read(build *types.BuildConfig, base string) (*Image, error) {
	r := &reader{build: build, path: cmp.Or(build.Dockerfile, "Dockerfile"), base: base, globals: types.Mapping{}}
	if !filepath.IsAbs(r.path) {
		r.path = filepath.Join(build.Context, r.path)
	}
	text := build.DockerfileInline
	if text == "" {
		data, err := os.ReadFile(r.path)
		if err != nil {
			return nil, err
		}
		text = string(data)
	}
	parsed, err := parser.Parse(strings.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Base(r.path), err)
	}
	r.lex = shell.NewLex(parsed.EscapeToken)
	for _, side := range []string{"BUILD", "TARGET"} {
		r.globals[side+"OS"], r.globals[side+"ARCH"], r.globals[side+"PLATFORM"] = "linux", gosim.Arch, "linux/"+gosim.Arch
	}
	for _, instruction := range parsed.AST.Children {
		r.line = instruction.StartLine
		err := r.apply(instruction)
		if err != nil && len(r.stages) == 0 {
			return nil, r.located(err)
		} else if err != nil {
			r.current().unknown = cmp.Or(r.current().unknown, r.located(err))
		}
	}
	if image := r.stage(cmp.Or(build.Target, strconv.Itoa(len(r.stages)-1))); image != nil {
		return image, nil
	}
	return nil, fmt.Errorf("%s has no stage %q", filepath.Base(r.path), build.Target)
}

// located adds the current line to an error.
func (r *reader) located(err error) error {
	return fmt.Errorf("%s:%d: %w", filepath.Base(r.path), r.line, err)
}

func (r *reader) current() *Image { return r.stages[len(r.stages)-1] }

// stage returns the stage with a name or an index, or nil.
func (r *reader) stage(name string) *Image {
	for i, image := range r.stages {
		if name != "" && strings.EqualFold(image.name, name) || name == strconv.Itoa(i) {
			return image
		}
	}
	return nil
}

// variables returns a copy of the arguments and variables that the current instruction sees.
func (r *reader) variables() types.Mapping {
	if len(r.stages) == 0 {
		return r.globals.Clone()
	}
	return r.current().Env.Clone().Merge(r.current().args)
}

// expand substitutes variables in a word, and removes its quotes.
func (r *reader) expand(word string, variables types.Mapping) (string, error) {
	text, _, err := r.lex.ProcessWord(word, shell.EnvsFromSlice(variables.Values()))
	return text, err
}

func (r *reader) expandAll(words []string, variables types.Mapping) (all []string, err error) {
	for _, word := range words {
		text, err := r.expand(word, variables)
		if err != nil {
			return nil, err
		}
		all = append(all, text)
	}
	return all, nil
}

// apply runs one instruction.
func (r *reader) apply(n *parser.Node) (err error) {
	var words []string
	for next := n.Next; next != nil; next = next.Next {
		words = append(words, next.Value)
	}
	name := strings.ToUpper(n.Value)
	switch {
	case len(words) == 0 && !n.Attributes["json"]:
		return fmt.Errorf("%s has no argument", name)
	case name == "ARG":
		return r.declare(words)
	case name == "FROM":
		return r.from(words)
	case len(r.stages) == 0:
		return fmt.Errorf("%s precedes FROM", name)
	}
	image := r.current()
	if image.unknown != nil && slices.Contains([]string{"RUN", "COPY", "ADD"}, name) {
		return nil // the files of the stage are no longer known
	}
	switch name {
	case "RUN":
		return r.run(n, words)
	case "CMD":
		image.Cmd, image.inheritsCmd = commandOf(n, words), false
		return nil
	case "ENTRYPOINT":
		if image.inheritsCmd {
			image.Cmd = nil
		}
		image.Entrypoint = commandOf(n, words)
		return nil
	case "EXPOSE", "HEALTHCHECK", "LABEL", "MAINTAINER", "SHELL", "USER":
		return nil
	}
	words, err = r.expandAll(words, r.variables())
	if err != nil || len(words) == 0 {
		return err
	}
	switch name {
	case "ENV":
		for item := range slices.Chunk(words, 3) { // the name, the value and their separator
			image.Env[item[0]] = item[1]
		}
	case "WORKDIR":
		image.WorkingDir = resolve(image.WorkingDir, words[0])
		image.makeFolders("/", image.WorkingDir)
	case "VOLUME":
		image.makeFolders("/", words...)
	case "STOPSIGNAL":
		image.StopSignal = words[0]
	case "COPY", "ADD":
		return r.copy(n, words)
	default:
		return fmt.Errorf("lab cannot apply %s", name)
	}
	return nil
}

// commandOf returns the value of CMD or ENTRYPOINT.
func commandOf(n *parser.Node, words []string) []string {
	if n.Attributes["json"] {
		return words
	}
	return []string{"/bin/sh", "-c", words[0]}
}

// declare applies ARG.
func (r *reader) declare(words []string) (err error) {
	args := r.globals
	if len(r.stages) > 0 {
		args = r.current().args
	}
	for _, word := range words {
		name, value, hasDefault := strings.Cut(word, "=")
		switch given := r.build.Args[name]; {
		case given != nil:
			value = *given
		case hasDefault:
			value, err = r.expand(value, r.variables())
			if err != nil {
				return err
			}
		default:
			value = cmp.Or(args[name], r.globals[name])
		}
		args[name] = value
	}
	return nil
}

// plainBase matches the images that have no entry point, and no variable or file that configures a Go program.
var plainBase = regexp.MustCompile(`(^|/)(scratch|alpine|busybox|debian|ubuntu|golang|fedora|rockylinux|almalinux|` +
	`amazonlinux|ubi\d*(-minimal|-micro)?|distroless/(static|base|cc)[\w-]*|chainguard/(static|glibc-dynamic|wolfi-base))` +
	`(:[^/]*|@.*)?$`)

// from starts a stage.
func (r *reader) from(words []string) error {
	base, err := r.expand(words[0], r.globals)
	image := &Image{Env: types.Mapping{"PATH": searchPath}, WorkingDir: "/", args: types.Mapping{}, files: map[string]entry{}}
	switch parent := r.stage(base); {
	case parent != nil:
		*image = *parent
		image.Env, image.args, image.files = parent.Env.Clone(), parent.args.Clone(), maps.Clone(parent.files)
		image.inheritsCmd = true
	case !plainBase.MatchString(base):
		err = cmp.Or(err, errors.New("lab does not know the settings of the image "+base))
	case strings.HasPrefix(path.Base(base), "golang"):
		image.WorkingDir, image.Env["GOPATH"] = "/go", "/go"
		image.Env["PATH"] = "/go/bin:/usr/local/go/bin:" + searchPath
	}
	image.name = ""
	if len(words) == 3 {
		image.name = words[2]
	}
	r.stages = append(r.stages, image)
	return err
}

// searchPath is the PATH of an image that sets none.
const searchPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// resolve returns the absolute form of a path in an image.
func resolve(dir, name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join(dir, name)
}
