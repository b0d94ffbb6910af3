package ci

import (
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/internal/rotation"
)

// notSwitches are the variables and flags of tests that enable no check, with the reason.
var notSwitches = map[string]string{
	"LAB_KEY":              "replaces the secret seeds",
	"-renew":               "regenerates a file",
	"-rewrite":             "regenerates a file",
	"-save":                "writes a page to look at",
	"-hour":                "sets the size of a benchmark",
	"-measure-deductions":  "measures",
	"-measure-hits":        "measures",
	"-medians":             "measures",
	"-watched-time":        "lengthens a test that always runs",
	"LAB_CLASS":            "measures",
	"LAB_OTHER":            "names the peer of a benchmark",
	"LAB_SUBJECT":          "names the subject of a benchmark",
	"LAB_TIME":             "sets the size of a benchmark",
	"LAB_PATHS_EXECUTABLE": "tests another build",
	"LAB_PATHS_SEED":       "replaces the first seed",
}

var (
	variableRead = regexp.MustCompile(`os\.(?:Getenv|LookupEnv)\(("?\w+"?)\)`)
	flagDeclared = regexp.MustCompile(`(?m)^(?:var )?\s*\w+\s*= flag\.\w+\("([\w-]+)"`)
)

// unsetSwitches returns the variables LAB_... and the flags that only tests read, and that neither the scripts nor the Go
// code sets. The argument sources has the text of each Go file by its path.
func unsetSwitches(sources map[string]string, scripts string) (unset []string) {
	var tests, product strings.Builder
	relevant := []string{"LAB_", "os.Getenv", "os.LookupEnv", "= flag.", `"=`} // matching only such lines is much faster
	for name, text := range sources {
		kind := &product
		if strings.HasSuffix(name, "_test.go") || strings.HasSuffix(path.Dir(name), "labstest") {
			kind = &tests
		}
		for line := range strings.Lines(text) {
			if slices.ContainsFunc(relevant, func(word string) bool { return strings.Contains(line, word) }) {
				kind.WriteString(line)
			}
		}
	}
	matches := func(pattern, text string) bool { return regexp.MustCompile(pattern).MatchString(text) }
	found := map[string]bool{}
	for _, read := range variableRead.FindAllStringSubmatch(tests.String(), -1) {
		names := []string{strings.Trim(read[1], `"`)}
		if constant := read[1]; constant == names[0] {
			names = nil
			for _, value := range regexp.MustCompile(`\b`+constant+`\s*= "(\w+)"`).FindAllStringSubmatch(tests.String(), -1) {
				names = append(names, value[1])
			}
		}
		for _, name := range names {
			if !strings.HasPrefix(name, "LAB_") || strings.Contains(product.String(), `"`+name) {
				continue
			}
			setByTest := matches(`"`+name+`=\w*"[,)+]|Setenv\("`+name+`", [^"]|\b`+read[1]+` ?\+ ?"=`, tests.String())
			found[name] = found[name] || setByTest || matches(`\b`+name+`=\S`, scripts)
		}
	}
	for _, declared := range flagDeclared.FindAllStringSubmatch(tests.String(), -1) {
		found["-"+declared[1]] = matches(`(?m) -`+declared[1]+`( |=|$)`, scripts)
	}
	for _, name := range slices.Sorted(maps.Keys(found)) {
		if !found[name] {
			unset = append(unset, name)
		}
	}
	return unset
}

// scripts returns the text of the scripts in .ci, and the commands of the make targets that they run.
func scripts(t *testing.T) string {
	text := read(t, ".ci/run") + read(t, ".ci/long") + read(t, ".ci/arm64") + read(t, ".ci/arm64-init")
	args := []string{"make", "--dry-run"}
	for _, targets := range regexp.MustCompile(`(?m)^(?:step|start) .*\bmake ([a-z -]+)`).FindAllStringSubmatch(text, -1) {
		args = append(args, strings.Fields(targets[1])...)
	}
	for _, suite := range longSuites(t) {
		args = append(args, "test-"+suite)
	}
	return regexp.MustCompile(`(?m)^\s*#.*`).ReplaceAllString(text, "") + output(t, root, args...)
}

func TestSomeScriptSetsEverySwitchOfATest(t *testing.T) {
	needRepository(t)
	sources := map[string]string{}
	files := output(t, root, "git", "ls-files", "--", "*.go", ":!*/testdata/*", ":!internal/ci")
	for _, name := range strings.Fields(files) {
		sources[name] = read(t, name)
	}
	unset := unsetSwitches(sources, scripts(t))
	for _, name := range unset {
		if notSwitches[name] == "" {
			t.Errorf("no script sets %s: add it to a suite of .ci/long, or to notSwitches if it enables no check", name)
		}
	}
	for name := range notSwitches {
		if !slices.Contains(unset, name) {
			t.Errorf("notSwitches lists %s, which a script sets or no test reads", name)
		}
	}
}

func TestUnsetSwitchesAreDetected(t *testing.T) {
	sources := map[string]string{
		"a/a.go": `var _ = os.Getenv("LAB_PRODUCT")`,
		"a/a_test.go": `
const heavy = "LAB_CONSTANT"
var many = flag.Int("many", 0, "")
var more = flag.Int("more", 0, "")
var _ = os.Getenv(heavy) + os.Getenv("LAB_SET") + os.Getenv("LAB_EMPTY") + os.Getenv("LAB_PRODUCT") + os.Getenv("LAB_CHILD")
var _ = append(env, "LAB_CHILD=1")
var _ = t.Skip("LAB_EMPTY=1 runs this test")`,
	}
	got := unsetSwitches(sources, "LAB_SET=1 LAB_EMPTY= go test -many 5 -more-often\n")
	if want := []string{"-more", "LAB_CONSTANT", "LAB_EMPTY"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTenRotationsNameEveryTestAndPageOnContainers(t *testing.T) {
	needRepository(t)
	var commands string
	for number := range rotation.Cycle {
		commands += output(t, root, "make", "--dry-run", "test-docker", fmt.Sprint("LAB_ROTATION=", number))
	}
	// The tests of labs/examples choose their own turns.
	declarations := output(t, root, "git", "grep", "-hoE", `^func TestCompose\w*`, "--", "*_test.go", ":!labs/examples")
	for line := range strings.Lines(declarations) {
		name := strings.Fields(line)[1]
		if !regexp.MustCompile(`(?m)^if docker .*[(|]` + name + `[|)]`).MatchString(commands) {
			t.Errorf("no rotation of make test-docker runs %s", name)
		}
	}
	smokeTests := output(t, root, "git", "grep", "-hoE", `^func TestSmoke\w+`, "--", "*_test.go")
	pages := output(t, root, "git", "grep", "-lE", "^```(sh|console) docker", "--", "*.md")
	for name := range strings.FieldsSeq(strings.ReplaceAll(smokeTests, "func ", "") + pages) {
		if !regexp.MustCompile(`(?m)^LAB_DOCKER=1 .*[(|/]` + regexp.QuoteMeta(name) + `[|)]`).MatchString(commands) {
			t.Errorf("no rotation of make test-docker runs %s", name)
		}
	}
}

func TestTenRotationsRunTheSlowTestsAndPagesThatCISkips(t *testing.T) {
	needRepository(t)
	var commands string
	for number := range rotation.Cycle {
		commands += output(t, root, "make", "--dry-run", "test-rest", fmt.Sprint("LAB_ROTATION=", number))
	}
	brief := output(t, root, "make", "--dry-run", "test-manual-brief")
	for _, name := range append(regexp.MustCompile(`Test[\w/.-]+`).FindAllString(brief, -1), " -race ") {
		if !strings.Contains(commands, name) {
			t.Errorf("no rotation of make test-rest has %s", name)
		}
	}
	for _, name := range regexp.MustCompile(`(?m)^Test\w+`).FindAllString(read(t, ".ci/slow-tests"), -1) {
		if command(t, root, "git", "grep", "-qF", "func "+name+"(", "--", "*_test.go").Run() != nil {
			t.Errorf(".ci/slow-tests lists %s, which does not exist", name)
		}
	}
}

func needRepository(t *testing.T) {
	if command(t, root, "git", "ls-files", "--error-unmatch", "Makefile").Run() != nil {
		t.Skip("*** SKIPPED: the scripts need a git repository")
	}
}
