package gosim

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A buildFlag is a flag of go build. A boolean flag that was given without a value has the value "true".
type buildFlag struct{ name, value string }

// buildFlags are in the order in which go build reads them: a later flag overrides an earlier one.
type buildFlags []buildFlag

// takesValue reports whether a flag of go build, or one of lab's own, may have its value in the next argument.
func takesValue(name string) bool {
	return slices.Contains([]string{
		"C", "arch", "o", "p", "asmflags", "buildmode", "compiler", "covermode", "coverpkg", "gccgoflags", "gcflags",
		"installsuffix", "ldflags", "mod", "modfile", "overlay", "pgo", "pkgdir", "racepkg", "tags", "toolexec",
	}, name)
}

// parseFlags separates flags from packages. Unknown flags are kept, so that go build can accept or reject them.
func parseFlags(args []string) (flags buildFlags, packages []string, err error) {
	for i := 0; i < len(args); i++ {
		if args[i] == "--" {
			return flags, append(packages, args[i+1:]...), nil
		}
		if !strings.HasPrefix(args[i], "-") {
			packages = append(packages, args[i])
			continue
		}
		name, value, hasValue := strings.Cut(strings.TrimPrefix(args[i][1:], "-"), "=")
		switch {
		case hasValue:
		case !takesValue(name):
			value = "true"
		case i+1 == len(args):
			return nil, nil, buildErrorf("the flag -%s needs a value", name)
		default:
			i++
			value = args[i]
		}
		flags = append(flags, buildFlag{name, value})
	}
	return flags, packages, nil
}

// environmentFlags parses the value of GOFLAGS. It ignores errors, which the go command reports later.
func environmentFlags(text string) buildFlags {
	words := regexp.MustCompile(`"[^"]*"|'[^']*'|\S+`).FindAllString(text, -1)
	for i, word := range words {
		if word[0] == '"' || word[0] == '\'' {
			words[i] = strings.Trim(word, word[:1])
		}
	}
	flags, _, _ := parseFlags(words)
	return flags
}

// readArguments parses Args, and makes Dir the absolute folder in which go runs.
func (b *builder) readArguments() error {
	flags, packages, err := parseFlags(b.Args)
	if err != nil {
		return err
	}
	b.flags, b.Packages = flags.without("C", "arch"), append(packages, b.Packages...)
	b.arch = cmp.Or(flags.value("arch"), Arch)
	if b.arch != "amd64" && b.arch != "arm64" {
		return buildErrorf("-arch %s: the simulator runs programs for amd64 and arm64", b.arch)
	}
	if b.Dir, err = filepath.Abs(b.Dir); err != nil {
		return err
	}
	b.Dir = absolute(b.Dir, flags.value("C"))
	if info, err := os.Stat(b.Dir); err != nil || !info.IsDir() {
		return buildErrorf("cannot build in %s: there is no such folder", b.Dir)
	}
	return nil
}

// refusal returns an error for a flag that would make a program that the simulator cannot run.
func (f buildFlags) refusal() error {
	for _, name := range []string{"msan", "asan", "linkshared"} {
		if f.enabled(name) {
			return buildErrorf("-%s needs cgo, which the simulator does not support;\n"+
				"remove it from the command and from GOFLAGS", name)
		}
	}
	if mode := f.value("buildmode"); mode != "" && mode != "default" && mode != "exe" {
		return buildErrorf("-buildmode=%s: the simulator runs only -buildmode=exe", mode)
	}
	if compiler := f.value("compiler"); compiler != "" && compiler != "gc" {
		return buildErrorf("-compiler=%s: the simulator needs the standard compiler, gc", compiler)
	}
	if f.disabled("trimpath") {
		return buildErrorf("-trimpath=false would make a run depend on the folder of its source")
	}
	return nil
}

// value returns the last value of a flag, or "".
func (f buildFlags) value(name string) string {
	if given := f.only(name); len(given) > 0 {
		return given[len(given)-1].value
	}
	return ""
}

func (f buildFlags) enabled(name string) bool {
	on, _ := strconv.ParseBool(f.value(name))
	return on
}

// disabled reports whether a boolean flag was explicitly set to false.
func (f buildFlags) disabled(name string) bool {
	on, err := strconv.ParseBool(f.value(name))
	return err == nil && !on
}

func (f buildFlags) only(names ...string) buildFlags {
	return slices.DeleteFunc(slices.Clone(f), func(flag buildFlag) bool { return !slices.Contains(names, flag.name) })
}

func (f buildFlags) without(names ...string) buildFlags {
	return slices.DeleteFunc(slices.Clone(f), func(flag buildFlag) bool { return slices.Contains(names, flag.name) })
}

func (f buildFlags) args() (args []string) {
	for _, flag := range f {
		args = append(args, "-"+flag.name+"="+flag.value)
	}
	return args
}
