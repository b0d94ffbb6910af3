package cmd

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"unicode/utf8"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestHelpIsNoWiderThanItsScreen(t *testing.T) {
	a := &app{labs: []labs.Lab{register.Lab()}, name: "./lab"}
	names := []string{""}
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

// A module with labs of its own is another program, and shows its own labs.
func TestExamplesAreOfTheLabsThereAre(t *testing.T) {
	var out bytes.Buffer
	a := &app{labs: []labs.Lab{register.Lab()}, name: "./course", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
	a.run(context.Background(), []string{"run", "--help"})
	if text := out.String(); !strings.Contains(text, "\n  course run register --nemesis partition\n") || strings.Contains(text, "multi-master") || strings.Contains(text, "--bin ./mynode") {
		t.Errorf("%s", text)
	}
}

func TestAnExampleMayBeginWithAnotherProgram(t *testing.T) {
	if _, out, _ := lab(t, "regress", "--help"); !strings.Contains(out, "\n  git bisect run lab regress --bisect ") {
		t.Errorf("%s", out)
	}
}
