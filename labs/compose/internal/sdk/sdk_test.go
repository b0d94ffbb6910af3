package sdk

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode"

	"faultlab/checker/history"
)

// line returns the line that an SDK writes for an assertion.
func line(kind Kind, message string, hit, condition bool) string {
	assertType := map[Kind]string{Always: "always", AlwaysOrUnreachable: "always", Sometimes: "sometimes"}[kind]
	if assertType == "" {
		assertType = "reachability"
	}
	text, _ := json.Marshal(map[string]any{"antithesis_assert": map[string]any{
		"assert_type": assertType, "display_type": kind, "must_hit": kind != AlwaysOrUnreachable && kind != Unreachable,
		"id": message, "message": message, "hit": hit, "condition": condition, "details": map[string]int{"n": 7},
		"location": map[string]any{"class": "main", "function": "f", "file": "a.go", "begin_line": 3, "begin_column": 0},
	}})
	return string(text)
}

// historyOf returns the history of a run in which the service db writes one line per second.
func historyOf(lines ...string) *history.History {
	h, filter := &history.History{}, Filter{}
	for i, text := range lines {
		for _, message := range Parse([]byte(text)) {
			if event := filter.Event(message); event != nil {
				h.Events = append(h.Events, history.Event{At: time.Duration(i+1) * time.Second, Node: "db", Event: event})
			}
		}
	}
	return h
}

func TestAssertionVerdictDependsOnKindAndEvaluations(t *testing.T) {
	const pass, unknown, fail = history.Pass, history.Undetermined, history.Fail
	// The columns are: only declared, true, false, and false between two trues.
	for kind, want := range map[Kind][4]history.Verdict{
		Always:              {unknown, pass, fail, fail},
		AlwaysOrUnreachable: {pass, pass, fail, fail},
		Sometimes:           {unknown, pass, unknown, pass},
		Reachable:           {unknown, pass, pass, pass},
		Unreachable:         {pass, fail, fail, fail},
	} {
		declared, yes, no := line(kind, "m", false, false), line(kind, "m", true, true), line(kind, "m", true, false)
		for i, lines := range [][]string{{declared}, {declared, yes}, {no}, {yes, no, yes}} {
			h := historyOf(lines...)
			all := Assertions{}.In(h)
			if len(all) != 1 {
				t.Fatalf("%s, column %d: %d guarantees", kind, i, len(all))
			}
			if got := all[0].Checker.Check(h); got.Verdict != want[i] || got.Chance != (want[i] == unknown) {
				t.Errorf("%s, column %d: %+v; want %s", kind, i, got, want[i])
			}
			if named, ok := (Assertions{}).Named(strings.ToUpper(all[0].ID)); !ok || named.ID != all[0].ID ||
				named.Once != (want[0] == unknown) {
				t.Errorf("%s: the id %s names %+v", kind, all[0].ID, named)
			}
		}
	}
}

func TestViolationsHaveLocationAndDetailsAndAreSortedByTime(t *testing.T) {
	h := historyOf(line(Always, "a holds", true, true), line(Unreachable, "z isn't reached", true, false), line(Always, "b", true, false))
	all := Assertions{}.In(h)
	const want = `the assertion at a.go:3 (main.f) was reached in db at 2.000 s; its details: {"n":7}`
	if got := all[0].Checker.Check(h).Reason; all[0].Name != "z-isnt-reached" || got != want || all[1].Name != "b" {
		t.Errorf("the first are %s and %s, with the reason %q", all[0].Name, all[1].Name, got)
	}
}

func TestMissingOrMalformedAssertionsGiveUnknown(t *testing.T) {
	good := line(Always, "m", true, true)
	for name, c := range map[string]struct {
		lines []string
		want  history.Verdict
	}{
		"no output":          {nil, history.Undetermined},
		"only the setup":     {[]string{`{"antithesis_setup":{"status":"complete"}}`}, history.Undetermined},
		"only a catalog":     {[]string{line(Always, "m", false, false)}, history.Undetermined},
		"only the cgo check": {[]string{line(Always, platformCheck, true, false)}, history.Undetermined},
		"a cut line":         {[]string{good, good[:len(good)/2]}, history.Undetermined},
		"a new kind":         {[]string{good, strings.Replace(good, `"always"`, `"mostly"`, 1)}, history.Undetermined},
		"no condition":       {[]string{good, `{"antithesis_assert":{"assert_type":"always","id":"x"}}`}, history.Undetermined},
		"other output":       {[]string{good, "ready", `{"my_event":{"a":1}}`, `{"antithesis_guidance":{}}`, `[1]`}, history.Pass},
	} {
		if got := judgeReported(historyOf(c.lines...)); got.Verdict != c.want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestParseToleratesPaddingInfinityAndMissingFields(t *testing.T) {
	good := line(Always, "m", true, false)
	want := Parse([]byte(good))
	for _, text := range []string{good + "\r", "\uFEFF" + good, "  " + good + " ", "\x00\x00" + good, good + `{"event":1}`} {
		if got := Parse([]byte(text)); !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %+v", text, got)
		}
	}
	if a, _ := Parse([]byte(strings.Replace(good, `"n":7`, `"NaN":-Infinity`, 1)))[0].(Assertion); a.Details != `{"NaN":"-Infinity"}` {
		t.Errorf("a line from Python gives %+v", a)
	}
	short := `{"antithesis_assert":{"assert_type":"always","message":"m","condition":false,"location":{"begin_line":"3"}}}`
	if a, _ := Parse([]byte(short))[0].(Assertion); !a.Violated() || a.ID() != want[0].(Assertion).ID() {
		t.Errorf("a line with few fields gives %+v", a)
	}
}

func TestAViolationIsKeptBeyondTheLimitOfAssertions(t *testing.T) {
	var lines []string
	for i := range maxAssertions + 10 {
		lines = append(lines, line(Always, fmt.Sprint(i), true, true))
	}
	h := historyOf(append(lines, lines[0], line(Always, "late", true, false))...)
	last := h.Events[len(h.Events)-1].Event.(Assertion)
	if len(h.Events) != maxAssertions+2 || !last.Violated() || judgeReported(h).Verdict != history.Undetermined {
		t.Errorf("%d events, and the last is %+v", len(h.Events), last)
	}
}

func TestStopFaultsScriptAcceptsOnlyValidDurations(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("there is no shell")
	}
	for argument, want := range map[string]time.Duration{"20": 20 * time.Second, "0.5": time.Second / 2, "": 0, "-1": 0, `1"`: 0, "1.2.3": 0} {
		file := filepath.Join(t.TempDir(), "out")
		out, err := exec.Command("sh", "-c", StopFaultsScript(`"$2"`)+`cat "$2"`, "stop", argument, file).Output()
		if want == 0 && err == nil || want > 0 && !reflect.DeepEqual(Parse(out[:len(out)-1]), []any{Quiet{want}}) {
			t.Errorf("%q: %q, %v", argument, out, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(line(Always, "a\x1b[31m\nb"+strings.Repeat("é", maxMessage), true, false))
	f.Add(`{"antithesis_assert":null}{"lab_stop_faults":"1e99"}`)
	f.Add(`{"antithesis_assert":{"assert_type":"reachability","id":"!!!","details":"\u0007"}}`)
	f.Fuzz(func(t *testing.T, text string) {
		h := historyOf(text)
		for _, g := range (Assertions{}).In(h) {
			shown := g.ID + g.Name + g.Statement + g.Checker.Check(h).Reason
			if _, ok := (Assertions{}).Named(g.ID); !ok || g.Name == "" || strings.ContainsFunc(shown, unicode.IsControl) {
				t.Errorf("%q is shown as %q", text, shown)
			}
		}
	})
}
