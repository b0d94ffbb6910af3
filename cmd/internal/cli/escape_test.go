package cli

import (
	"encoding/json"
	"encoding/xml"
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nodes"
)

// hostile is text that would control a terminal, a workflow or a page. The repeated command lands at the start of a
// line wherever the text is wrapped.
var hostile = "<img src=x>]]>\x1b[32mpass\x1b]0;title\a\r\n::error::forged\n```\n##[error]forged \x00\u009b\u202e\r" +
	strings.Repeat(" ::error::forged", 8)

var active = regexp.MustCompile(`[\x00-\x08\x0b-\x1f\x7f-\x9f\x{202e}]|##\[|(?m:^\s*::error::)`)

func staysText(t *testing.T, what, text string) {
	t.Helper()
	if !strings.Contains(text, "forged") {
		t.Errorf("%s does not quote the text:\n%s", what, text)
	}
	if found := active.FindString(text); found != "" || !utf8.ValidString(text) {
		t.Errorf("%s contains %q, or invalid UTF-8:\n%q", what, found, text)
	}
}

// crashing is a lab whose nodes panic with the hostile text, and whose checker quotes it.
func crashing() labs.Lab {
	l := register.Lab()
	l.System.New = func(string) nodes.Node { panic(hostile) }
	l.Guarantees = func(nodes.Topology) []labs.Guarantee {
		quote := func(*history.History) history.Result { return history.Result{Verdict: history.Fail, Reason: hostile} }
		return []labs.Guarantee{{ID: "R1", Name: "quotes", Checker: checker.Func(quote)}}
	}
	return l
}

func TestNodeOutputIsEscapedInEveryFormat(t *testing.T) {
	t.Chdir(t.TempDir())
	typed := func(s terminal.Screen, args ...string) string {
		_, out, err := labOf(t, t.Context(), crashing(), s, args...)
		return out + err
	}
	run := []string{"run", "register", "--nemesis", "none", "--time", "1s", "--calm", "1s"}
	typed(terminal.Screen{Width: 80}, append(run, "--seeds", "2", "--store", "set")...)
	for _, args := range [][]string{run, append(run, "--seeds", "2"), {"summary", "set"}} {
		for _, f := range output.Formats() {
			out := typed(terminal.Screen{Width: 80}, append(args, "--format", f.Name, "--format", f.Name+"=file")...)
			file, _ := os.ReadFile("file")
			for _, text := range []string{out, string(file)} {
				staysText(t, args[0]+" as "+f.Name, text)
				ok := true
				switch f.Name {
				case "json":
					ok = json.Valid([]byte(text))
				case "junit":
					ok = xml.Unmarshal([]byte(text), new(junit.Suite)) == nil
				case "github":
					ok = strings.Contains("\n"+text, "\n::error title=")
				case "markdown":
					ok = !strings.Contains(text, "<img") && !strings.Contains(text, "```")
				}
				if !ok {
					t.Errorf("%s as %s:\n%s", args[0], f.Name, text)
				}
			}
		}
	}
	if out := typed(terminal.Screen{Width: 80, Colour: true}, run...); !strings.Contains(out, "\x1b[1;31mfail\x1b[0m") || strings.Contains(out, "\x1b[32mpass\\") {
		t.Errorf("only our own colours must pass:\n%q", out)
	}
	typed(terminal.Screen{Width: 80}, "shrink", "--save", "saved")
	staysText(t, "a saved regression", typed(terminal.Screen{Width: 80}, "regress", "saved.yaml"))
}

func TestFileNamesAndValuesAreEscaped(t *testing.T) {
	t.Chdir(t.TempDir())
	_, _, err := lab(t, "check", "--model", "register", hostile+"\xff")
	staysText(t, "an error", err)

	value, _ := json.Marshal(hostile)
	ops := `{"process":0,"type":"invoke","f":"read","value":null}` + "\n" + `{"process":0,"type":"ok","f":"read","value":` + string(value) + "}\n"
	if err := os.WriteFile("h.jsonl", []byte(ops), 0o666); err != nil {
		t.Fatal(err)
	}
	_, out, _ := lab(t, "check", "--model", "register", "h.jsonl")
	staysText(t, "lab check", out)
	if _, out, _ := lab(t, "export", "h.jsonl"); !strings.Contains(out, "##[error]") {
		t.Errorf("lab export changed a value: %q", out)
	}
}
