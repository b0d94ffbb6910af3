package cli

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestHelpIsNoWiderThanItsScreen(t *testing.T) {
	a := &app{labs: []labs.Lab{register.Lab()}, name: "./lab"}
	names := []string{"", "go test"}
	for _, c := range a.root().Commands() {
		names = append(names, c.Name())
	}
	for _, width := range []int{60, 80, 120} {
		for _, name := range names {
			_, out, _ := labOf(t, context.Background(), register.Lab(), terminal.Screen{Width: width}, append(strings.Fields(name), "--help")...)
			if !strings.Contains(out, "Usage:\n  lab") {
				t.Errorf("lab %s --help:\n%s", name, out)
			}
			for _, line := range strings.Split(out, "\n") {
				if utf8.RuneCountInString(line) > width {
					t.Errorf("lab %s --help: a line of %d columns on a screen of %d: %s", name, utf8.RuneCountInString(line), width, line)
				}
			}
		}
	}
}

func TestRunHelpOpensWithOneScreenOfCommonFlags(t *testing.T) {
	_, out, _ := labOf(t, t.Context(), register.Lab(), terminal.Screen{Width: 80}, "run", "--help")
	screen := strings.Join(strings.Split(out, "\n")[:23], "\n") // a pager needs the 24th line
	wantAll(t, screen, "Usage:", "--nemesis faults", "--seeds N", "--on runtime", "(default 1m)", "all flags follow")
	wantAll(t, out, "To test your own system", "Examples:", "--porcupine-all")
}

// A module with labs of its own is another program, and shows its own labs.
func TestHelpExamplesUseLabsOfProgram(t *testing.T) {
	var out bytes.Buffer
	a := &app{labs: []labs.Lab{register.Lab()}, name: "./course", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
	a.run(context.Background(), []string{"run", "--help"})
	if text := out.String(); !strings.Contains(text, "\n  course run register --nemesis partition\n") || strings.Contains(text, "multi-master") || strings.Contains(text, "--bin ./mynode") {
		t.Errorf("%s", text)
	}
}

func TestHelpExampleMayStartWithAnotherProgram(t *testing.T) {
	if _, out, _ := lab(t, "regress", "--help"); !strings.Contains(out, "\n  git bisect run lab regress --bisect ") {
		t.Errorf("%s", out)
	}
}

// checkSections fails the test unless the sections have exactly the titles and names of the groups.
func checkSections[T any](t *testing.T, sections []section[T], nameOf func(T) string, want []group) {
	t.Helper()
	var got []group
	for _, s := range sections {
		var names []string
		for _, item := range s.items {
			names = append(names, nameOf(item))
		}
		got = append(got, group{s.title, strings.Join(names, " ")})
	}
	if !slices.Equal(got, want) {
		t.Errorf("the help lists\n%q\nbut help_groups.go has\n%q", got, want)
	}
}

func TestHelpGroupsNameEveryCommandAndFlagOnce(t *testing.T) {
	root := (&app{labs: []labs.Lab{register.Lab()}, name: "./lab"}).root()
	root.InitDefaultCompletionCmd()
	checkSections(t, commandSections(root), (*cobra.Command).Name, commandGroups)
	for name, groups := range flagGroups {
		c, _, err := root.Find(strings.Fields(name))
		if err != nil {
			t.Fatal(err)
		}
		checkSections(t, flagSections(c), func(f *pflag.Flag) string { return f.Name }, groups)
	}
}

func TestHelpPrintsCommandsAndFlagsUnderTheirHeadings(t *testing.T) {
	for command, want := range map[string]string{
		"":           "\nTest a system:\n  run ",
		"run":        "\nFaults:\n  --nemesis ",
		"shrink":     "\nOther:\n  -h, --help ",
		"export":     "\nFlags:\n  --format ",
		"completion": "\nCommands:\n  bash ",
	} {
		if _, out, _ := lab(t, append(strings.Fields(command), "--help")...); !strings.Contains(out, want) {
			t.Errorf("lab %s --help lacks %q:\n%s", command, want, out)
		}
	}
}
