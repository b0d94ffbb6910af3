package excerpt

import "testing"

func TestAddedClauseStaysOutOfQuotedOutput(t *testing.T) {
	output := Output([]string{"a; b", "c"})
	for reason, want := range map[string]string{
		"lost; late":        "lost; late; killed",
		"exited; " + output: "exited; killed; " + output,
	} {
		if got := AddClause(reason, "; killed"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestSplitRestoresQuotedLines(t *testing.T) {
	traceback := []string{"Traceback:", `File "a.py", line 2`, "m[7]", "~^^^", "KeyError: 7"}
	for _, c := range []struct{ reason, text, output string }{
		{"exited; " + Stderr(traceback), "exited; its last lines on standard error:", "Traceback:\n  File \"a.py\", line 2\n    m[7]\nKeyError: 7"},
		{Output([]string{"a\r", "b\r"}), "its output ends with:", "a\nb"},
		{Output([]string{"a"}), "its output ends with: a", ""},
		{Output([]string{"~~~", "^^^"}), "its output ends with: ~~~ | ^^^", ""},
		{"read a | b", "read a | b", ""},
	} {
		if text, output := Split(c.reason); text != c.text || output != c.output {
			t.Errorf("%q: got %q and %q, want %q and %q", c.reason, text, output, c.text, c.output)
		}
	}
}

func TestPrintableEscapesControlCharacters(t *testing.T) {
	if got, want := Printable("\x1b[1mé\x1b[0m\x00\xff\u202e\t\r\n"), `é\x00\xff\u202e`+"\t\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
