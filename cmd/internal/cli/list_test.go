package cli

import (
	"bytes"
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestListCanBeRestrictedToOneLab(t *testing.T) {
	other := register.Lab()
	other.Name, other.System.Bugs = "other", nil
	for _, c := range []struct {
		args   []string
		status int
		want   string
		not    string
	}{
		{[]string{"list", "bugs", "register"}, Held, "lab run register --bug ack-before-sync", "other"},
		{[]string{"list", "bugs", "other"}, Held, "other has none", "ack-before-sync"},
		{[]string{"list", "labs", "other"}, Held, "R1 keeps", "register "},
		{[]string{"list", "bugs", "othre"}, Usage, `unknown lab "othre": did you mean other?`, "ack-before-sync"},
		{[]string{"list"}, Held, "lab list LAB", "R1 keeps"},
		{[]string{"list", "workloads"}, Held, "optionally cas(node, key, old, new)", "R1 keeps"},
		{[]string{"list", "register"}, Held, "R1 keeps", "other"},
		{[]string{"list", "register"}, Held, "lab run register --bug ack-before-sync", "other"},
		{[]string{"list", "other"}, Held, "R1 keeps", "Known bugs"},
		{[]string{"list", "all"}, Held, "CHECKERS", "Details:"},
		{[]string{"list", "all", "other"}, Held, "R1 keeps", "ack-before-sync"},
		{[]string{"list", "registre"}, Usage, `unknown lab "registre": did you mean register?`, "R1 keeps"},
		{[]string{"list", "r1"}, Held, "lab list other R1", "It states"},
		{[]string{"list", "register", "keeps"}, Held, "R1 keeps is a guarantee of register", "other"},
		{[]string{"list", "register", "R1"}, Held, "lab run register --bug ack-before-sync", "R2"},
		{[]string{"list", "register", "R9"}, Usage, `has no guarantee "R9" (choices: R1 keeps, R2 answers`, "It states"},
		{[]string{"list", "bugs", "register"}, Held, "violates R1 keeps (", "violates R1 ("},
		{[]string{"list", "other", "bugs"}, Usage, "lab list bugs other", "R1 keeps"},
	} {
		var out bytes.Buffer
		a := &app{labs: []labs.Lab{register.Lab(), other}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 200}}
		if status := a.run(context.Background(), c.args); status != c.status || !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), c.not) {
			t.Errorf("%v: status %d: %s", c.args, status, &out)
		}
	}
}

func TestEveryCheckerIsListed(t *testing.T) {
	files, err := filepath.Glob("../../../checker/*.go")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	method := regexp.MustCompile(`(?m)^func \(\w+ ([A-Z]\w*)(?:\[\w+\])?\) Check\(`)
	parts := []string{"All", "Func", "NonVacuous"} // which are made of other checkers
	found := 0
	for _, path := range files {
		for _, m := range method.FindAllStringSubmatch(contents(t, path), -1) {
			if slices.Contains(parts, m[1]) {
				continue
			}
			found++
			name := strings.ToLower(regexp.MustCompile(`([a-z])([A-Z])`).ReplaceAllString(m[1], "$1-$2"))
			if !slices.ContainsFunc(checkers, func(e terminal.Entry) bool { return e.Name == name }) {
				t.Errorf("lab list checkers has no %s", name)
			}
		}
	}
	if found != len(checkers) {
		t.Errorf("there are %d checkers, and %d are listed", found, len(checkers))
	}
}

func TestLongDescriptionOfALabOpensWithASummary(t *testing.T) {
	l := register.Lab()
	l.System.Bugs = slices.Repeat(l.System.Bugs, summaryAbove)
	for _, piped := range []bool{false, true} {
		var out bytes.Buffer
		a := &app{labs: []labs.Lab{l}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80, Piped: piped}}
		a.run(context.Background(), []string{"list", "register"})
		summary, _, hasDetails := strings.Cut(out.String(), "Known bugs:")
		if !strings.Contains(summary, "lab list register --verbose") || hasDetails != piped {
			t.Errorf("piped %v:\n%s", piped, &out)
		}
	}
}
