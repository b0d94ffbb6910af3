package escape

import (
	"encoding/json"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
)

// written writes the pieces one by one through a Writer.
func written(pieces ...string) string {
	var b strings.Builder
	w := NewWriter(&b)
	for _, p := range pieces {
		io.WriteString(w, p)
	}
	return b.String()
}

func TestAWriterEscapesControlsAndCommands(t *testing.T) {
	const ordinary = "Zoë 李 می\u200cخواهم\t[::1]:80 std::error::Error ## [x] a[#1] C:\\x\n"
	for in, want := range map[string]string{
		ordinary:                    ordinary,
		"\x1b[31m\x1b]0;T\a\x00\b":  `\x1b[31m\x1b]0;T\a\x00\b`,
		"a\rb\r\n":                  "a\\rb\n",
		"\x7f\u009b\u0085\x9b":      `\u007f\u009b\u0085` + "\ufffd",
		"\u202e\u2066\u2028":        `\u202e\u2066\u2028`,
		"::error::x":                `:\u003aerror::x`,
		"a\n \t\u00a0::add-mask::x": "a\n \t\u00a0:\\u003aadd-mask::x",
		"\u200b:\u200b:error::x":    "\u200b:\u200b\\u003aerror::x",
		"a ###[error] ##vso[task]":  `a ###\u005berror] ##vso\u005btask]`,
	} {
		if got := written(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
		if again := written(want); again != want {
			t.Errorf("%q escaped twice is %q", in, again)
		}
	}
	if got := written("a\n ", ":", ":x #", "#", "[y"); got != "a\n :\\u003ax ##\\u005by" {
		t.Errorf("commands split over writes: %q", got)
	}
}

func TestOnlyTrustedCharactersPass(t *testing.T) {
	green := Trusted("\x1b") + "[32m"
	if got := written(Line(green+"\x1b[32m\n"), "\n", Trusted(":"), ":error::"); got != "\x1b[32m\\x1b[32m\\n\n::error::" {
		t.Errorf("got %q", got)
	}
}

func TestJSONKeepsItsValues(t *testing.T) {
	pieces := []string{"#", "##", "[", ":", "::", "\\", "\"", "\n", "\r", "\x1b", "\x7f", "\u009b", "\u202e", "\uffff", "u", "é", "😀"}
	r := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		var value, back string
		for range r.IntN(8) {
			value += pieces[r.IntN(len(pieces))]
		}
		text, _ := json.Marshal(value)
		out := written(string(text))
		if err := json.Unmarshal([]byte(out), &back); err != nil || back != value || strings.ContainsFunc(out, Control) {
			t.Fatalf("%q was written as %s: %v", value, out, err)
		}
	}
}

func TestMarkdownRendersAsText(t *testing.T) {
	for in, want := range map[string]string{
		"3 of 4 runs: n1, 1.5 s":   "3 of 4 runs: n1, 1.5 s",
		"<img src=x> &lt;":         "&lt;img src=x> &amp;lt;",
		"![i](x) | `a`\n```":       "\\!\\[i\\](x) \\| \\`a\\` \\`\\`\\`",
		"http://a.test WWW.a.test": `http\://a.test WWW\.a.test`,
		"@all ::error::":           `\@&#8288;all \:\:error\:\:`,
		"> a":                      `\> a`,
		"12. a":                    `12\. a`,
		"\x1b\u202e":               `\\x1b\\u202e`,
	} {
		if got := Markdown(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
}

func TestSpreadsheetCellCannotBeFormula(t *testing.T) {
	for in, want := range map[string]string{
		"": "", "Ann-Marie": "Ann-Marie", "2.5": "2.5", "=1+1": "'=1+1", "-2": "'-2", " @x": "' @x", "＝1": "'＝1",
		"a;=1": "a;'=1", "\t+1": "\t'+1", "a\n=1": "a\n'=1", "\r=1": `\r=1`,
	} {
		if got := Cell(in); got != want {
			t.Errorf("%q: got %q, want %q", in, got, want)
		}
	}
}
