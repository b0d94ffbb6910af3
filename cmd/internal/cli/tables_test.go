package cli

import (
	"os"
	"strings"
	"testing"
)

func TestTablesAreRegeneratedAndKeepHandWrittenColumns(t *testing.T) {
	t.Chdir(t.TempDir())
	write := func(text string) {
		if err := os.WriteFile("page.md", []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	write("# Page\n\n<!-- table promises register -->\n| id | name | statement | refuted by |\n|---|---|---|---|\n| R1 | old | old | a read \\| two |\n<!-- /table -->\nThe end.\n")
	if status, _, err := lab(t, "tables", "--check", "page.md"); status != Failed || !strings.Contains(err, "./lab tables page.md") {
		t.Errorf("status %d: %s", status, err)
	}
	if status, out, err := lab(t, "tables", "page.md"); status != Held || out != "wrote page.md\n" {
		t.Errorf("status %d: %s%s", status, out, err)
	}
	text := contents(t, "page.md")
	for _, want := range []string{"# Page\n", "\n| id | name | statement | refuted by |\n", "\n| R1 | keeps | ", ` | a read \| two |` + "\n", "\nThe end.\n"} {
		if !strings.Contains(text, want) {
			t.Errorf("there is no %q in\n%s", want, text)
		}
	}
	if status, out, err := lab(t, "tables", "--check", "page.md"); status != Held || out+err != "" || contents(t, "page.md") != text {
		t.Errorf("status %d: %s%s", status, out, err)
	}
	for page, want := range map[string]string{
		"<!-- table promise register -->\n<!-- /table -->\n":   `page.md:1: unknown table "promise": did you mean promises?`,
		"\n<!-- table promises registr -->\n<!-- /table -->\n": `page.md:2: unknown lab "registr"`,
		"<!-- table faults -->\n":                              "page.md:1: the closing line <!-- /table --> is missing",
	} {
		write(page)
		if status, _, err := lab(t, "tables", "page.md"); status != Usage || !strings.Contains(err, want) {
			t.Errorf("status %d: %s; want %s", status, err, want)
		}
	}
}

// No page of the manual has these tables, so its tests do not cover them.
func TestTablesThatTheManualDoesNotUse(t *testing.T) {
	t.Chdir(t.TempDir())
	for table, rows := range map[string][]string{
		"flags grade": {"\n| **Submissions** |", "\n| --to folder | ", " | . |\n"},
		"commands":    {"\n| **Investigate a run** |", "\n| lab replay | Repeat a saved run |\n"},
		"checkers":    {"\n| unique | no id is issued twice |\n"},
		"faults":      {"\n| pause | processes are suspended ", " | jump, drift, strobe | offset, drift, every |\n"},
		"options":     {"\n| every | a duration of 10ms or more | partition, clock |\n"},
		"plan":        {"\n| for | how long the fault lasts |\n"},
		"step":        {"\n| after | the delay between the step and the injection |\n"},
		"models":      {"\n| register | a register is linearizable | `read v, write v` |\n"},
	} {
		if err := os.WriteFile("page.md", []byte("<!-- table "+table+" -->\n<!-- /table -->\n"), 0o666); err != nil {
			t.Fatal(err)
		}
		if status, _, err := lab(t, "tables", "page.md"); status != Held {
			t.Fatalf("%s: status %d: %s", table, status, err)
		}
		text := contents(t, "page.md")
		for _, want := range rows {
			if !strings.Contains(text, want) {
				t.Errorf("%s: there is no %q in\n%s", table, want, text)
			}
		}
	}
}
