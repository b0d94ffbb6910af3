package diagram

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
)

func TestTheSameTraceGivesTheSameBytes(t *testing.T) {
	one, other := lostWrite(""), lostWrite("")
	if fragment(t, one, pageLimits) != fragment(t, other, pageLimits) {
		t.Error("the fragments differ")
	}
}

func TestNoTraceIsAnError(t *testing.T) {
	if _, err := HTML(nil, Options{}); err == nil {
		t.Error("no error")
	}
}

func TestTheDataStaysWithinItsLimits(t *testing.T) {
	s := busy(1000)
	s.Slice = append(s.Slice, 0, trace.ID(len(s.Events)+1)) // ids that do not exist are ignored
	for _, l := range []limits{{40_000, 1 << 30}, {10_000, 1 << 30}, {2000, 1 << 30}} {
		if data, err := packWithin(s.Trace, s.Options, l); err != nil || len(data) > l.packed || len(data) < l.packed/4 {
			t.Errorf("limit %d: %d bytes, error %v", l.packed, len(data), err)
		}
	}
}

func TestAFaultListsItsLinksBySets(t *testing.T) {
	w := history.Window{Nodes: []string{"c"}, Cuts: []history.Link{
		{From: "a", To: "c"}, {From: "c", To: "a"}, {From: "b", To: "c"}, {From: "c", To: "b"},
	}}
	if got, want := faultText(w), "on c; cuts a, b → c; cuts c → a, b"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestALogLineKeepsItsTimestampOnlyInItsBody(t *testing.T) {
	const line = "2026-01-01T00:00:20Z no vote"
	e := &trace.Event{Kind: trace.Log, Text: line}
	if got := withoutTimestamp(e); got.Text != "no vote" || got.Body != line || e.Text != line {
		t.Errorf("got %+v from %+v", got, e)
	}
}

// The scripts are inside a script element, which these strings would end or change.
func TestScriptsCanBeInlined(t *testing.T) {
	for _, name := range scripts {
		for _, forbidden := range []string{"</script", "<!--", "innerHTML", "insertAdjacentHTML"} {
			if strings.Contains(asset(name+".js"), forbidden) {
				t.Errorf("%s.js contains %s", name, forbidden)
			}
		}
	}
}

func fragment(t testing.TB, s *sample, l limits) string {
	t.Helper()
	html, err := render(s.Trace, s.Options, l)
	if err != nil {
		t.Fatal(err)
	}
	return string(html)
}
