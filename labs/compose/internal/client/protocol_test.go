package client

import (
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

func FuzzDecode(f *testing.F) {
	for _, seed := range []string{
		`{"id":1,"ok":null}`, `{"id":1,"fail":"a\nb"}`, `{"id":-1,"ok":1}`, `{"id":null,"ok":1}`,
		`{"id":1,"unknown":null}`, `null`, `[]`,
		`{"id":1,"unknown":"` + strings.Repeat("é", 400) + `","traceback":"x"}`, `{"id":0,"ok":[],"timeouts":1}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, line []byte) {
		r, err := decode(line)
		if err != nil || r.Outcome == bug {
			return
		}
		if (r.Outcome == OK) != (r.Value != nil) {
			t.Errorf("outcome %q with the value %q", r.Outcome, r.Value)
		}
		if len(r.Text) > maxText+len("...") || strings.Contains(r.Text, "\n") || !utf8.ValidString(r.Text) {
			t.Errorf("the text %q is not one short line", r.Text)
		}
	})
}

func TestServiceNamesOverrideHostsFileEntries(t *testing.T) {
	got := hosts(map[string]string{"db": "10.0.0.2", "localhost": "10.0.0.3"}, "127.0.0.1 localhost DB # x\r\n::1 db\n")
	if want := "10.0.0.2 db\n127.0.0.1 localhost\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestServicesAreExemptFromProxies(t *testing.T) {
	for own, want := range map[string]string{"a, .b": ".b,10.0.0.2,127.0.0.1,a,db,localhost", "*": "*"} {
		got := noProxy(map[string]string{"db": "10.0.0.2"}, func(string) string { return own })
		if got[0] != "no_proxy="+want || got[1] != "NO_PROXY="+want {
			t.Errorf("no_proxy=%s becomes %v", own, got)
		}
	}
}

func TestLongClientLogKeepsHeadAndTail(t *testing.T) {
	s := &stream{log: &log{}, name: "c1"}
	for i := range 5000 {
		fmt.Fprintf(s, "line %d %s\n", i, strings.Repeat("x", 1000))
	}
	text := s.log.String()
	if len(text) > 4*maxLogHalf || !strings.Contains(text, "c1: line 0 ") || !strings.Contains(text, "c1: line 4999 ") {
		t.Errorf("the log has %d bytes, or lacks a line", len(text))
	}
	if tail := s.tail(); len(tail) > maxTail || !strings.HasPrefix(tail, "line 499") {
		t.Errorf("the tail has %d bytes and starts with %.20q", len(tail), tail)
	}
}

func TestAFunctionIsBlamedOnlyIfFaultsDoNotExplainItsFailures(t *testing.T) {
	// Each letter is the outcome of a call in one second: ok, failed, unknown, suspect or timed out. A dot is no call.
	// Faults start after four seconds.
	for _, test := range []struct{ name, read, write, early, atEnd string }{
		{"always raises", "oooo", "uuuu", "", "all 4 calls raised an exception"},
		{"hangs from the first call", "....", "tttt", "", "all 4 calls timed out"},
		{"raises for a long time", "", strings.Repeat("u", 16), "all 16 calls", "all 16 calls"},
		{"worked before the faults", "", "o" + strings.Repeat("t", 30), "", ""},
		{"worked after the faults", "", "uuuuuo", "", ""},
		{"reports definite failures", "", "ffff", "", ""},
		{"stops working before the faults", "oooooooo", "ouuuuuuu", "", "its last 7 calls"},
		{"stops working with the faults", "oooooooo", "oooouuuu", "", ""},
		{"the whole system stops before the faults", "ouuuuuuu", "ouuuuuuu", "", ""},
		{"ends in type errors", "oooooooo", "ooooosuss", "", "its last 4 calls"},
		{"has type errors during a fault", "oooooooo", "oooosssso", "", ""},
		{"too few calls", "oo", "uu", "", ""},
		{"first called when the system was down", "ouuuuuuuu", ".....uuuu", "", ""},
		{"first called when the system was up", "ooooo....", ".....uuuu", "", "all 4 calls"},
	} {
		h, began := newHealth(), time.Unix(0, 0)
		h.begin(began, 4*time.Second)
		outcomes := map[byte]Outcome{'o': OK, 'f': Failed, 'u': Unknown, 's': Unknown, 't': TimedOut}
		var early error
		for i := range len(test.write) {
			for _, calls := range [][2]string{{"read", test.read}, {"write", test.write}} {
				if i < len(calls[1]) && calls[1][i] != '.' && early == nil {
					reply := Reply{Outcome: outcomes[calls[1][i]], suspect: calls[1][i] == 's'}
					now := began.Add(time.Duration(i) * time.Second)
					_, early = h.record(now, Request{Function: calls[0]}, reply)
				}
			}
		}
		for i, err := range []error{early, h.review()} {
			want := []string{test.early, test.atEnd}[i]
			if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s: got %v, want %q", test.name, err, want)
			}
		}
	}
}

func TestFunctionThatNeverWorkedListsErrorsOnlyIfTheyDiffer(t *testing.T) {
	for last, listed := range map[string]bool{"closed": true, "no such table": false} {
		h, began := newHealth(), time.Unix(0, 0)
		h.begin(began, time.Minute)
		for _, text := range []string{"no such table", "no such table", last} {
			if _, err := h.record(began, Request{Function: "add", Node: "n1"}, Reply{Outcome: Unknown, Text: text}); err != nil {
				t.Fatal(err)
			}
		}
		if err := h.review(); err == nil || strings.Contains(err.Error(), `n1: "no such table" (`) != listed {
			t.Errorf("after the last error %q: %v", last, err)
		}
	}
}

func TestAViolationNeedsNoDetails(t *testing.T) {
	for line, want := range map[string]bool{
		`{"id":1,"ok":false,"violated":""}`: true,
		`{"id":1,"ok":true,"violated":""}`:  false,
		`{"id":1,"ok":false}`:               false,
	} {
		reply, err := decode([]byte(line))
		if err != nil || (reply.Violated != "") != want {
			t.Errorf("%s: got %+v and the error %v; want a violation: %t", line, reply, err, want)
		}
	}
}
