package cli

import (
	"bytes"
	"cmp"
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
	names := []string{"--help", "help all", "help run", "go test --help"}
	for _, c := range a.root().Commands() {
		names = append(names, c.Name()+" --help")
	}
	for _, width := range []int{60, 80, 120} {
		for _, name := range names {
			_, out, _ := labOf(t, context.Background(), register.Lab(), terminal.Screen{Width: width}, strings.Fields(name)...)
			if !strings.Contains(out, "Usage:\n  lab") {
				t.Errorf("lab %s:\n%s", name, out)
			}
			for _, line := range strings.Split(out, "\n") {
				if utf8.RuneCountInString(line) > width {
					t.Errorf("lab %s: a line of %d columns on a screen of %d: %s", name, utf8.RuneCountInString(line), width, line)
				}
			}
		}
	}
}

func TestShortHelpFitsFortyLinesAndNamesTheFullHelp(t *testing.T) {
	root := []string{"lab help all", "lab help COMMAND", "Exit status", "!tables"}
	commands := map[string]string{}
	for _, c := range (&app{}).root().Commands() {
		commands[c.Name()] = c.Short
	}
	for name := range strings.FieldsSeq(commonCommands.names) {
		root = append(root, name+" "+cmp.Or(commands[name], "is not a command"))
	}
	run := []string{"lab help run", "Examples:", "--nemesis faults", "--seeds N", "(default 1m)", "!--nats-ca"}
	for command, want := range map[string][]string{"": root, "--help": root, "help": root, "run --help": run, "run -h": run} {
		if out := expect(t, register.Lab(), command, Held, want...); strings.Count(out, "\n") > 40 {
			t.Errorf("lab %s prints more than 40 lines:\n%s", command, out)
		}
	}
}

func TestHelpCommandPrintsTheFullHelp(t *testing.T) {
	l := register.Lab()
	expect(t, l, "help all", Held, "tables Regenerate", "--version")
	expect(t, l, "help run", Held, "To test your own system", "--porcupine-all", "--nats-ca", "!--vary")
	expect(t, l, "help run register", Held, "--porcupine-all")
	expect(t, l, "help go test", Held, "--leaks")
}

func TestHelpDescribesFlagOfRun(t *testing.T) {
	expect(t, register.Lab(), "help nemesis", Held, "--nemesis faults", "lab list faults", "!Usage:")
	expect(t, register.Lab(), "help vary", Held, "--vary numbers")
}

func TestHelpRefusesUnknownTopic(t *testing.T) {
	expect(t, register.Lab(), "help shrnk", Usage, "did you mean shrink?", "!Usage:")
	expect(t, register.Lab(), "help register", Usage, "did you mean lab list register?")
}

func TestErrorsWrapOnlyOnTerminal(t *testing.T) {
	for width, lines := range map[int]int{0: 1, 40: 2} {
		var out bytes.Buffer
		a := &app{labs: []labs.Lab{register.Lab()}, name: "./lab", out: &out, err: &out, errWidth: width}
		a.run(t.Context(), []string{"register"})
		if text := out.String(); strings.Count(text, "\n") != lines || !strings.Contains(text, "lab run register") {
			t.Errorf("width %d: got %q, want %d lines and an unbroken command", width, text, lines)
		}
	}
}

// A module with labs of its own is another program, and shows its own labs.
func TestHelpExamplesUseLabsOfProgram(t *testing.T) {
	var out bytes.Buffer
	a := &app{labs: []labs.Lab{register.Lab()}, name: "./course", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
	a.run(context.Background(), []string{"help", "run"})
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
		"all":        "\nTest a system:\n  run ",
		"run":        "\nFaults:\n  --nemesis ",
		"shrink":     "\nOther:\n  -h, --help ",
		"export":     "\nFlags:\n  --format ",
		"completion": "\nCommands:\n  bash ",
	} {
		if _, out, _ := lab(t, strings.Fields("help "+command)...); !strings.Contains(out, want) {
			t.Errorf("lab help %s lacks %q:\n%s", command, want, out)
		}
	}
}
