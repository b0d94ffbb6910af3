// Package gotest runs the tests of Go packages in the simulator with many seeds, and judges the runs. Each top-level test
// gets a new machine for each seed, so a run does not depend on which other tests were selected. Tests that pass then also
// run together.
package gotest

import (
	"cmp"
	"flag"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/usage"
)

// The defaults of -timeout and -parallel. On a machine with one CPU, package testing would run parallel subtests one after
// the other.
const (
	defaultTimeout  = 10 * time.Minute
	defaultParallel = 8
)

// Flags are the arguments of go test.
type Flags struct {
	Packages     []string
	Dir          string   // -C
	Build        []string // the flags of go build, each as one word
	List         string
	Verbose      bool
	JSON         bool
	FailFast     bool
	CoverProfile string
	SampleRaces  bool // some seeds also run with -race=effects

	run, skip                pattern
	short, fullPath          bool
	shuffle, vet             string
	cover                    bool
	coverMode, coverPackages string
	cpus                     []int
	count, parallel          uint
	timeout                  time.Duration
	args                     []string // for the test binary
}

// testFlags returns the flags that go test does not pass to go build.
func (f *Flags) testFlags() *flag.FlagSet {
	set := flag.NewFlagSet("go test", flag.ContinueOnError)
	set.SetOutput(io.Discard)
	set.StringVar(&f.Dir, "C", "", "a folder")
	set.StringVar(&f.List, "list", "", "a regular expression")
	set.Var(&f.run, "run", "regular expressions, separated by slashes")
	set.Var(&f.skip, "skip", "regular expressions, separated by slashes")
	for name, value := range map[string]*bool{
		"v": &f.Verbose, "json": &f.JSON, "failfast": &f.FailFast, "short": &f.short, "fullpath": &f.fullPath,
		"cover": &f.cover,
	} {
		set.BoolVar(value, name, false, "true or false")
	}
	set.UintVar(&f.count, "count", 1, usage.Expected("int"))
	set.UintVar(&f.parallel, "parallel", defaultParallel, usage.Expected("int"))
	set.DurationVar(&f.timeout, "timeout", defaultTimeout, usage.Expected("duration"))
	f.shuffle = "off"
	set.Func("shuffle", "off, on or a number", f.setShuffle)
	set.StringVar(&f.vet, "vet", "off", "")
	set.StringVar(&f.coverMode, "covermode", "", "")
	set.StringVar(&f.coverPackages, "coverpkg", "", "")
	set.StringVar(&f.CoverProfile, "coverprofile", "", "")
	set.Func("cpu", "numbers from 1 to 1024, separated by commas", f.setCPUs)
	return set
}

func (f *Flags) setShuffle(value string) (err error) {
	if value != "off" && value != "on" {
		_, err = strconv.ParseInt(value, 10, 64)
	}
	f.shuffle = value
	return err
}

func (f *Flags) setCPUs(list string) error {
	const most = 1024
	f.cpus = nil
	for word := range strings.SplitSeq(list, ",") {
		n, err := strconv.Atoi(strings.TrimSpace(word))
		if err != nil || n < 1 || n > most {
			return strconv.ErrRange
		}
		f.cpus = append(f.cpus, n)
	}
	return nil
}

// addCoverage adds the build flags for coverage. Each of the flags on coverage implies -cover.
func (f *Flags) addCoverage() {
	if f.cover || f.coverMode+f.coverPackages+f.CoverProfile != "" {
		f.Build = append(f.Build, "-cover=true", "-covermode=set")
	}
	if f.coverPackages != "" {
		f.Build = append(f.Build, "-coverpkg="+f.coverPackages)
	}
}

// Ignored returns a sentence about each flag that has no effect. No such flag could change a verdict.
func (f *Flags) Ignored() (sentences []string) {
	if f.coverMode != "" && f.coverMode != "set" {
		sentences = append(sentences, "-covermode is always set: lab records whether a statement ran with any seed")
	}
	return sentences
}

// buildFlag reports whether go build has a flag, and whether the flag takes a value.
func buildFlag(name string) (exists, takesValue bool) {
	takesValue = slices.Contains(strings.Fields("p asmflags buildmode compiler gccgoflags gcflags installsuffix ldflags "+
		"mod modfile overlay pgo pkgdir racepkg tags toolexec"), name)
	boolean := slices.Contains(strings.Fields("a race msan asan buildvcs linkshared modcacherw trimpath"), name)
	return takesValue || boolean, takesValue
}

// refusal returns why lab cannot honour a flag of go test, or "".
func refusal(name string) string {
	switch {
	case strings.HasPrefix(name, "bench"), strings.HasSuffix(name, "profile"), name == "trace":
		return "time is virtual in the simulator; use go test for benchmarks and profiles"
	case slices.Contains([]string{"fuzz", "fuzztime", "fuzzminimizetime"}, name):
		return "the simulator runs only the seed corpus of a fuzz target; use go test"
	case slices.Contains([]string{"c", "o", "exec", "n", "x", "work", "outputdir", "artifacts"}, name):
		return "the test binary and its files exist only in the simulator"
	}
	return ""
}

// OwnFlag reports whether a name belongs to a flag of the caller, and whether that flag takes a value.
type OwnFlag func(name string) (exists, takesValue bool)

// Parse reads the arguments of go test, and returns those that belong to the caller's flags. As with go test, a flag may
// have one dash or two, and an unknown flag goes to the test binary. An unknown flag with two dashes goes to the caller.
// goflags is the value of GOFLAGS.
func Parse(args []string, goflags string, isOwn OwnFlag) (f *Flags, own []string, err error) {
	f = &Flags{}
	set := f.testFlags()
	for word := range strings.FieldsSeq(goflags) {
		if name, value, hasValue := splitFlag(word); set.Lookup(name) != nil && name != "C" {
			if !hasValue {
				value = "true"
			}
			_ = set.Set(name, value) // the go command reports a wrong value
		}
	}
	for len(args) > 0 {
		word := args[0]
		args = args[1:]
		name, value, hasValue := splitFlag(word)
		test := set.Lookup(strings.TrimPrefix(name, "test."))
		isBuild, buildValue := buildFlag(name)
		mine, ownValue := isOwn(name)
		if takes := buildValue || ownValue || test != nil && !isBoolean(test); takes && !hasValue {
			if len(args) == 0 {
				return nil, nil, usage.Errorf("the flag %s needs a value", word)
			}
			value, args = args[0], args[1:]
		} else if !hasValue {
			value = "true"
		}
		switch {
		case !strings.HasPrefix(word, "-") && len(f.args) > 0: // the value of an unknown flag
			f.args = append(f.args, word)
		case !strings.HasPrefix(word, "-"):
			f.Packages = append(f.Packages, word)
		case name == "args" || word == "--":
			f.args, args = append(f.args, args...), nil
		case mine:
			own = append(own, "--"+name+"="+value)
		case test != nil:
			if test.Value.Set(value) != nil {
				return nil, nil, usage.Errorf("-%s %s: expected %s", name, value, test.Usage)
			}
		case isBuild:
			f.Build = append(f.Build, "-"+name+"="+value)
		case refusal(name) != "":
			return nil, nil, usage.Errorf("-%s is not supported: %s", name, refusal(name))
		case strings.HasPrefix(word, "--"):
			own = append(own, word)
		default:
			f.args = append(f.args, word)
		}
	}
	f.addCoverage()
	return f, own, f.validate()
}

func (f *Flags) validate() error {
	var list pattern
	switch {
	case f.count == 0 || f.parallel == 0:
		return usage.Errorf("-count and -parallel must be at least 1")
	case f.vet != "off":
		return usage.Errorf("-vet is not supported: run go vet separately")
	case list.Set(f.List) != nil:
		return usage.Errorf("-list %s: expected a regular expression", f.List)
	case len(f.Packages) == 0 && slices.ContainsFunc(f.args, func(arg string) bool { return strings.HasSuffix(arg, "/...") }):
		return usage.Errorf("go test has no flag %s; a flag of the tests must follow the packages", f.args[0])
	case f.List != "":
		f.run, f.skip = list, nil
	}
	return nil
}

// splitFlag returns the parts of -NAME=VALUE. The name is "" if the word is not a flag.
func splitFlag(word string) (name, value string, hasValue bool) {
	if !strings.HasPrefix(word, "-") {
		return "", "", false
	}
	return strings.Cut(strings.TrimPrefix(word[1:], "-"), "=")
}

func isBoolean(f *flag.Flag) bool {
	_, is := f.Value.(interface{ IsBoolFlag() bool })
	return is
}

// Selects reports whether -run and -skip select a top-level test, or some of its subtests.
func (f *Flags) Selects(test string) bool {
	skipsAll := slices.ContainsFunc(f.skip.narrow(test), func(levels []string) bool { return len(levels) == 1 })
	return (f.run == nil || f.run.narrow(test) != nil) && !skipsAll
}

// only returns flags that select no top-level tests but these, with the same subtests as f.
func (f *Flags) only(tests ...string) *Flags {
	narrowed := *f
	narrowed.run, narrowed.skip = nil, nil
	for _, test := range tests {
		run := f.run.narrow(test)
		if run == nil {
			run = pattern{{exactly(test)}}
		}
		narrowed.run, narrowed.skip = append(narrowed.run, run...), append(narrowed.skip, f.skip.narrow(test)...)
	}
	return &narrowed
}

// testArgs returns the flags of go test that determine a run, without their dash.
func (f *Flags) testArgs() (args []string) {
	add := func(given bool, word string) {
		if given {
			args = append(args, word)
		}
	}
	add(true, "run="+cmp.Or(f.run.String(), "."))
	add(f.skip != nil, "skip="+f.skip.String())
	add(f.short, "short")
	add(f.fullPath, "fullpath")
	add(f.cpus != nil, "cpu="+strings.ReplaceAll(strings.Trim(fmt.Sprint(f.cpus), "[]"), " ", ","))
	add(f.shuffle != "off", "shuffle="+f.shuffle)
	add(f.count != 1, "count="+strconv.Itoa(int(f.count)))
	add(f.parallel != defaultParallel, "parallel="+strconv.Itoa(int(f.parallel)))
	add(f.timeout != defaultTimeout, "timeout="+phrase.Duration(f.timeout))
	return args
}

// binaryArgs returns the arguments of the test binary. They do not depend on -v or -json, since those must not change a run.
func (f *Flags) binaryArgs() []string {
	args := []string{
		"-test.paniconexit0", "-test.v=test2json", "-test.timeout=" + defaultTimeout.String(),
		"-test.parallel=" + strconv.Itoa(defaultParallel),
	}
	for _, arg := range f.testArgs() {
		args = append(args, "-test."+arg)
	}
	return append(args, f.args...)
}

// words returns the flags that repeat the runs of the selected tests. The words in own come before -args.
func (f *Flags) words(own ...string) []string {
	var words []string
	for _, flag := range f.Build {
		if flag == "-race=true" || flag == "-cover=true" {
			flag = strings.TrimSuffix(flag, "=true")
		}
		words = append(words, flag)
	}
	for _, arg := range f.testArgs() {
		words = append(words, strings.SplitN("-"+arg, "=", 2)...)
	}
	if words = append(words, own...); len(f.args) > 0 {
		words = append(words, "-args")
	}
	return append(words, f.args...)
}
