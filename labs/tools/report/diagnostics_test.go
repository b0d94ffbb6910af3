package report

import (
	"strings"
	"testing"

	"faultlab/labs"
)

func TestAPageShowsTheDiagnosticsOfAUsersNodes(t *testing.T) {
	r := fake(20)
	if strings.Contains(write(t, r, Options{}), `id="diagnostics"`) {
		t.Error("a run without diagnostics has the section")
	}
	r.Diagnostics = &labs.Diagnostics{
		Messages:   []labs.MessageCount{{Type: "<gosip>", Sent: 731, Received: 729, UnhandledBy: "n2"}},
		Exceptions: []labs.Exception{{Node: "n1", Count: 1, Lines: []string{`File "node.py", line 3, in <module>`, "KeyError: 7"}}},
	}
	page := write(t, r, Options{})
	wellFormed(t, page)
	for _, want := range []string{
		"n2 does not handle messages of type", "&lt;gosip&gt;", "<td>731</td><td>729</td>", "in &lt;module&gt;\nKeyError: 7",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
