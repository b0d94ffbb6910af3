package dockerfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"faultlab/labs/compose/internal/goprogram"
)

// This file interprets the go command.

// A goBuild is the part of a call of go build that decides what the programs do.
type goBuild struct {
	dir, output string
	flags       []string
	packages    []string
}

// goCommand applies a call of the go command.
func (s *script) goCommand(verb string, args []string, env types.Mapping) error {
	switch {
	case slices.Contains([]string{"version", "vet", "test", "clean"}, verb):
		return nil
	case verb == "mod" && len(args) > 0 && slices.Contains([]string{"download", "verify", "tidy", "vendor"}, args[0]):
		return nil
	case verb == "env" && !slices.ContainsFunc(args, changesBuild.MatchString):
		return nil
	case verb != "build" && verb != "install":
		return errors.New("lab cannot apply go " + verb)
	case env["GOEXPERIMENT"] != "":
		return errors.New("lab cannot apply GOEXPERIMENT")
	}
	b := goBuild{dir: s.dir}
	if err := b.parse(slices.Concat(strings.Fields(env["GOFLAGS"]), args)); err != nil {
		return err
	}
	if verb == "install" {
		b.output = cmp.Or(env["GOBIN"], env["GOPATH"]+"/bin") + "/"
	}
	programs, err := s.programs(b)
	for _, program := range programs {
		program.Flags = b.flags
		s.current().place(map[string]entry{"": {program: &program}}, program.Name, b.dir, cmp.Or(b.output, "."))
	}
	return err
}

var (
	// changesBuild matches the settings of go env -w that change a program.
	changesBuild = regexp.MustCompile(`^(GOFLAGS|GOEXPERIMENT|GOBIN)=`)
	// definition matches a flag of the linker that sets a variable. The other flags of the linker do not change what a
	// program does.
	definition = regexp.MustCompile(`'-X[ =][^']*'|"-X[ =][^"]*"|-X(=|\s+)('[^']*'|"[^"]*"|\S+)`)

	// These flags of go build do not change what a program does.
	harmlessSwitches = strings.Fields("a v x trimpath buildvcs modcacherw cover race")
	harmlessValues   = strings.Fields("installsuffix gcflags asmflags buildmode mod p pgo covermode coverpkg")
)

// parse reads the arguments of go build.
func (b *goBuild) parse(args []string) error {
	for len(args) > 0 && strings.HasPrefix(args[0], "-") {
		name, value, hasValue := strings.Cut(strings.TrimLeft(args[0], "-"), "=")
		args = args[1:]
		if slices.Contains(harmlessSwitches, name) {
			continue
		}
		if !hasValue && len(args) > 0 {
			value, args = args[0], args[1:]
		}
		switch {
		case name == "o":
			b.output = value
		case name == "C":
			b.dir = resolve(b.dir, value)
		case name == "tags":
			b.flags = append(b.flags, "-tags="+value)
		case name == "ldflags":
			b.flags = append(b.flags, "-ldflags="+strings.Join(definition.FindAllString(value, -1), " "))
		case !slices.Contains(harmlessValues, name):
			return errors.New("lab cannot apply go build -" + name)
		}
	}
	b.packages = args
	if len(args) == 0 {
		b.packages = []string{"."}
	}
	return nil
}

// programs returns the programs that a call of go build makes.
func (s *script) programs(b goBuild) (programs []goprogram.Source, err error) {
	if first := b.packages[0]; path.Ext(first) == ".go" {
		folder, err := s.hostFolder(path.Dir(resolve(b.dir, first)))
		if err != nil {
			return nil, err
		}
		if len(b.packages) == 1 && !strings.Contains(first, "*") {
			folder = filepath.Join(folder, path.Base(first))
		}
		program, err := goprogram.Find(s.base, goprogram.Relative(s.base, folder))
		return []goprogram.Source{program}, err
	}
	for _, name := range b.packages {
		dir, texts := s.base, []string{name}
		top, recursive := strings.CutSuffix(name, "/...")
		switch {
		case strings.Contains(name, "@"):
		case !strings.HasPrefix(name, ".") && !path.IsAbs(name):
			dir, err = s.hostFolder(b.dir)
		default:
			top, err = s.hostFolder(resolve(b.dir, top))
			texts = []string{top}
			if recursive {
				texts = goprogram.MainPackages(top)
			}
			for i, folder := range texts {
				texts[i] = goprogram.Relative(s.base, folder)
			}
		}
		if err != nil {
			return nil, err
		}
		for _, text := range texts {
			program, err := goprogram.Find(dir, text)
			if err != nil {
				return nil, err
			}
			programs = append(programs, program)
		}
	}
	return programs, nil
}

// hostFolder returns the folder on this machine that has the source of a folder in the image. It returns an error unless
// all Go files of the module are in the same places in both, because lab builds the files on this machine.
func (s *script) hostFolder(dir string) (string, error) {
	files := s.current().files
	root := dir
	for root != "/" && files[path.Join(root, "go.mod")].host == "" {
		root = path.Dir(root)
	}
	hostRoot := ""
	if module := files[path.Join(root, "go.mod")].host; module != "" {
		hostRoot = filepath.Dir(module)
	} else {
		root = dir
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		below, inside := strings.CutPrefix(name, strings.TrimSuffix(root, "/")+"/")
		if !inside || path.Ext(name) != ".go" {
			continue
		}
		host := files[name].host
		hostRoot = cmp.Or(hostRoot, filepath.Clean(strings.TrimSuffix(host, below)))
		if host != filepath.Join(hostRoot, below) {
			return "", fmt.Errorf("%s has another place in the build context", name)
		}
	}
	if hostRoot == "" {
		return "", fmt.Errorf("the Dockerfile copies no Go source to %s", dir)
	}
	return filepath.Join(hostRoot, strings.TrimPrefix(dir, root)), nil
}
