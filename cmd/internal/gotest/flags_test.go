package gotest

import (
	"slices"
	"strings"
	"testing"
)

func parse(line, goflags string) (*Flags, []string, error) {
	return Parse(strings.Fields(line), goflags, func(name string) (bool, bool) { return name == "seeds", name == "seeds" })
}

func TestParseSeparatesTheFlagsOfBuildTestsAndCaller(t *testing.T) {
	f, own, err := parse("-v -tags a,b ./x --seeds 3 --run=A/b -test.short ./y -count 2 -word w -args -seeds 4", "-timeout=1m -p=1")
	if err != nil {
		t.Fatal(err)
	}
	if !f.Verbose || !slices.Equal(f.Packages, []string{"./x", "./y"}) || !slices.Equal(own, []string{"--seeds=3"}) {
		t.Errorf("verbose %t, packages %q, the caller's flags %q", f.Verbose, f.Packages, own)
	}
	const want = "-tags=a,b -run ^TestA$/b -short -count 2 -timeout 1m --seed 1 -args -word w -seeds 4"
	if got := strings.Join(f.only("TestA").words("--seed", "1"), " "); got != want {
		t.Errorf("the words are\n%s\nwant\n%s", got, want)
	}
}

func TestParseRefusesWrongFlags(t *testing.T) {
	for line, want := range map[string]string{
		"-run":         "needs a value",
		"-run (":       "-run (: expected regular expressions",
		"-timeout 5":   "expected a duration",
		"-count 0":     "at least 1",
		"-bench .":     "time is virtual",
		"-cpu 0":       "numbers from 1",
		"-shrot ./...": "go test has no flag -shrot",
	} {
		if _, _, err := parse(line, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: the error is %v, want %q", line, err, want)
		}
	}
}

func TestRunAndSkipSelectAsGoTestDoes(t *testing.T) {
	for _, c := range []struct{ line, want string }{
		{"", "-run ^TestA$"},
		{"-run B", ""},
		{"-run B/x|A/y|Test/z", "-run ^TestA$/y|^TestA$/z"},
		{"-run (B|A)/[/|]", "-run ^TestA$/[/|]"},
		{"-run /x", "-run ^TestA$/x"},
		{"-skip A", ""},
		{"-skip B|A/x", "-run ^TestA$ -skip ^TestA$/x"},
	} {
		f, _, err := parse(c.line, "")
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if f.Selects("TestA") {
			got = strings.Join(f.only("TestA").words(), " ")
		}
		if got != c.want {
			t.Errorf("%q selects %q, want %q", c.line, got, c.want)
		}
		// The command that repeats a run must give the binary the same arguments.
		again, _, _ := parse(got, "")
		if first, second := f.only("TestA").binaryArgs(), again.only("TestA").binaryArgs(); got != "" && !slices.Equal(first, second) {
			t.Errorf("%q is repeated with %q", first, second)
		}
	}
}
