package report

import (
	"strings"
	"testing"

	"faultlab/checker/history"
)

func TestControlCharactersAppearAsEscapes(t *testing.T) {
	r := fake(40)
	r.Judged[3].Reason = "k7\x00 is lost"
	r.History.Ops[r.Judged[3].Ops[0]].In = Txn{1, []step{{Do: "scan", Key: "k7\x00"}}}
	for _, page := range []string{write(t, r, given), Picture(r, "O5")} {
		if strings.Contains(page, "\ufffd") || !strings.Contains(page, `>scan k7\x00`) {
			t.Error("a label does not show the zero byte as an escape")
		}
	}
}

func TestQuotedTracebackKeepsItsLines(t *testing.T) {
	const (
		flat  = `Traceback: | File "a.py", line 2, in f | m[7] | ~^^^ | KeyError: 7`
		lines = "Traceback:\n  File &#34;a.py&#34;, line 2, in f\n    m[7]\nKeyError: 7</pre>"
	)
	r := fake(20)
	r.Broken[0].What = "exited; its last lines on standard error: " + flat
	r.Judged[3].Result = history.Refuted(nil, "the command exited; its output ends with: %s", flat)
	page := write(t, r, given)
	if strings.Count(page, lines) != 2 || strings.Contains(page, " | ") || !strings.Contains(page, "ends with: … KeyError: 7</li>") {
		t.Error("the node failure and the violation should have the lines, and the header only the last one")
	}
}
