package judging

import (
	"testing"

	"faultlab/checker/history"
)

func TestNoValidReplySaysWhatIsMissing(t *testing.T) {
	for want, ops := range map[string][]history.Op{
		"no request was sent":      nil,
		"no request got a reply":   {{}},
		"every reply was an error": {{}, {Out: "error"}},
	} {
		if r := NoValidReply(&history.History{Ops: ops}); r.Reason != want || r.Verdict != history.Undetermined {
			t.Errorf("got %s: %s, want %s", r.Verdict, r.Reason, want)
		}
	}
}
