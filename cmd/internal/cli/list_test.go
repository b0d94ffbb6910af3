package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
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
		{[]string{"list", "power-loss"}, Held, "Forms (power-loss:FORM): one, minority", "partition"},
		{[]string{"list", "start-crash"}, Held, "for=", "partition"},
		{[]string{"list", "--format", "yaml"}, Usage, `unknown format "yaml"`, "Details"},
		{[]string{"list", "other", "bugs"}, Usage, "lab list bugs other", "R1 keeps"},
	} {
		var out bytes.Buffer
		a := &app{labs: []labs.Lab{register.Lab(), other}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 200}}
		if status := a.run(context.Background(), c.args); status != c.status || !strings.Contains(out.String(), c.want) || strings.Contains(out.String(), c.not) {
			t.Errorf("%v: status %d: %s", c.args, status, &out)
		}
	}
}

func TestListPrintsTheSelectedItemsAsJSON(t *testing.T) {
	for args, want := range map[string]string{
		"":             `labs:register`,
		"register":     `bugs:ack-before-sync labs:register`,
		"register R1":  `bugs:ack-before-sync labs:register`,
		"bugs":         `bugs:ack-before-sync`,
		"faults":       `faults:partition operations:`,
		"wrong-hint":   `faults:wrong-hint operations:`,
		"plans":        `fault_fields:kind step_fields:name`,
		"system-calls": `system_calls:` + regexp.MustCompile(`(\w+)\t`).FindStringSubmatch(systemCalls)[1],
	} {
		var out bytes.Buffer
		a := &app{labs: []labs.Lab{register.Lab()}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
		status := a.run(t.Context(), strings.Fields("list --format json "+args))
		var fields map[string]any
		if err := json.Unmarshal(out.Bytes(), &fields); status != Held || err != nil || fields["format"] != 1.0 {
			t.Fatalf("%s: status %d, %v: %s", args, status, err, &out)
		}
		var got []string // the first item of each list
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			if items, isList := fields[name].([]any); len(items) > 0 {
				got = append(got, fmt.Sprint(name, ":", items[0].(map[string]any)["name"]))
			} else if isList {
				got = append(got, name+":")
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %s, want %s", args, got, want)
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

// listedEntries runs lab list on a screen of 80 columns. It returns one line for each entry, with single spaces.
func listedEntries(t *testing.T, list string) []string {
	t.Helper()
	var out bytes.Buffer
	a := &app{labs: []labs.Lab{register.Lab()}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
	if status := a.run(context.Background(), []string{"list", list}); status != Held {
		t.Fatalf("status %d: %s", status, &out)
	}
	var entries []string
	for line := range strings.SplitSeq(out.String(), "\n") {
		if utf8.RuneCountInString(line) > 80 {
			t.Errorf("a line is wider than 80 columns: %s", line)
		}
		text := strings.Join(strings.Fields(line), " ")
		if strings.HasPrefix(line, "    ") {
			entries[len(entries)-1] += " " + text
		} else {
			entries = append(entries, text)
		}
	}
	return entries
}

func TestListOfFaultsHasEveryFormAndOption(t *testing.T) {
	entries := listedEntries(t, "faults")
	// expect fails unless an entry starts with head, and has all the words after it.
	expect := func(head string, words ...string) {
		t.Helper()
		for _, entry := range entries {
			rest, found := strings.CutPrefix(entry, head)
			listed := regexp.MustCompile(`[\w=-]+`).FindAllString(rest, -1)
			if found && !slices.ContainsFunc(words, func(w string) bool { return !slices.Contains(listed, w) }) {
				return
			}
		}
		t.Errorf("no entry has %q with %q", head, words)
	}
	for _, o := range nemesis.Common() {
		expect(o.Name+"= "+o.Takes, "all")
	}
	for _, k := range faultKinds() {
		expect(k.Name+" "+k.About, k.Forms...)
		for _, o := range k.Options {
			expect(k.Name+" "+k.About, o.Name+"=")
			expect(o.Name+"= "+o.Takes, k.Name)
		}
	}
}

func TestListOfFaultsHasEveryFaultOfTheManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/faults.md")
	if err != nil {
		t.Fatal(err)
	}
	_, overview, _ := strings.Cut(string(page), "Not every fault works on every system:\n\n")
	overview, _, _ = strings.Cut(overview, "\n\n")
	names := regexp.MustCompile("`([a-z][a-z-]*)`").FindAllStringSubmatch(overview, -1)
	if len(names) < len(nemesis.Kinds) {
		t.Fatalf("the overview of faults names only %d faults", len(names))
	}
	entries := listedEntries(t, "faults")
	for _, name := range names {
		if !slices.ContainsFunc(entries, func(entry string) bool { return strings.HasPrefix(entry, name[1]+" ") }) {
			t.Errorf("no entry describes the fault %s", name[1])
		}
	}
}

func TestListOfFaultsNamesTheLabOfEachOperation(t *testing.T) {
	first, second := register.Lab(), register.Lab()
	first.Name, first.Operations = "first", []labs.Operation{{Kind: "ops", Name: "split", About: "splits"}}
	second.Name, second.Operations = "second", []labs.Operation{{Kind: "ops", Name: "merge", About: "merges"}}
	var out bytes.Buffer
	a := &app{labs: []labs.Lab{first, second}, name: "lab", out: &out, err: &out, screen: terminal.Screen{Width: 80}}
	a.run(context.Background(), []string{"list", "faults"})
	const want = "Admin operations of first: ops:split splits Admin operations of second: ops:merge merges"
	if !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("the list lacks %q:\n%s", want, &out)
	}
}

func TestListOfPlansHasEveryField(t *testing.T) {
	entries := listedEntries(t, "plans")
	for _, f := range slices.Concat(nemesis.FaultMembers(), nemesis.StepMembers()) {
		if f.About == "" || !slices.Contains(entries, f.Name+" "+f.About) {
			t.Errorf("no entry describes the field %s", f.Name)
		}
	}
}

// TestListOfSystemCallsIsCurrent in package gosim compares systemCalls with the simulator's table.
func TestListOfSystemCallsHasEveryCall(t *testing.T) {
	entries := listedEntries(t, "system-calls")
	want := []string{"fsync full", "sigaltstack partial: No SS_AUTODISARM.", "mlock ignored", "bpf refused", "mount unsupported"}
	for line := range strings.Lines(systemCalls) {
		if strings.Contains(line, "\t") {
			want = append(want, strings.Join(strings.Fields(line), " "))
		}
	}
	for _, entry := range want {
		if !slices.Contains(entries, entry) {
			t.Errorf("there is no entry %q", entry)
		}
	}
}
