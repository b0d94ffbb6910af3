package labs

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func TestAHeaderIsReadPastAnyPayload(t *testing.T) {
	line := `{"body": {"x": [{"type": "inner"}, "\"}", 1], "type": "gr\u00fc\u00df", "y": {"code": 3}, "msg_id": 7 },` +
		` "other": {"type": "no"}, "dest": "n1", "src":"c1"}` + "\n"
	want := header{kind: "grüß", src: []byte(`"c1"`), dest: []byte(`"n1"`), id: []byte("7")}
	if got := readHeader([]byte(line)); !reflect.DeepEqual(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for i := range line { // malformed lines must not panic
		readHeader([]byte(line[:i]))
		readHeader([]byte(line[i:]))
	}
}

func TestAHeaderAgreesWithTheJSONDecoder(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	words := []string{"type", "body", "msg_id", "src", "a", `"`, `\`, "{", "],", ":", "ü", ""}
	word := func() string { return words[r.IntN(len(words))] }
	var value func(depth int) any
	value = func(depth int) any {
		switch kind := r.IntN(4); {
		case kind == 0 && depth > 0:
			return []any{value(depth - 1), value(depth - 1)}
		case kind == 1 && depth > 0:
			return map[string]any{word(): value(depth - 1), word(): value(depth - 1)}
		case kind == 2:
			return r.IntN(100)
		}
		return word() + word()
	}
	for range 2000 {
		kind, id, src := word()+word(), r.IntN(100), word()
		body := map[string]any{word(): value(3), word(): value(3), "type": kind, "msg_id": id}
		line, _ := json.Marshal(map[string]any{word(): value(3), "src": src, "body": body})
		quotedSrc, _ := json.Marshal(src)
		if h := readHeader(line); h.kind != kind || string(h.id) != fmt.Sprint(id) || string(h.src) != string(quotedSrc) {
			t.Fatalf("got %q from %s", h, line)
		}
	}
}

func TestUnhandledTypesAreFoundInRepliesAndLogs(t *testing.T) {
	d := newDiagnoser()
	tap := d.tapping(nil)
	send := func(from, to nodes.ID, body string) {
		line := fmt.Appendf(nil, `{"src":%q,"dest":%q,"body":{%s}}`, from, to, body)
		if from != "c1" {
			tap(from, true, line)
		}
		if to != "c1" {
			tap(to, false, line)
		}
	}
	send("c1", "n0", `"type":"read","msg_id":1`)
	send("n0", "n1", `"type":"fech","msg_id":1`)
	send("n1", "n0", `"type":"error","code":10,"in_reply_to":1`)
	send("n0", "c1", `"type":"error","code":10,"in_reply_to":1`) // n0 has a handler for read, and passes the error on
	send("c1", "n2", `"type":"add","msg_id":2`)
	send("n2", "c1", `"type":"error","code":11,"in_reply_to":2`)
	send("n0", "n2", `"type":"gosip"`)
	d.log(0, "n2", "unhandled message type: gosip")
	want := []string{
		`n1 does not handle messages of type "fech" (the nodes received 1)`,
		`n2 does not handle messages of type "gosip" (the nodes received 1)`,
	}
	if got := d.diagnostics().Problems(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := d.diagnostics().Sent(); got != "messages sent by the nodes: error 3, fech 1, gosip 1" {
		t.Error(got)
	}
}

func TestATracebackIsFoundAmongOtherLogLines(t *testing.T) {
	const log = `starting: now
Traceback (most recent call last):
  File "main.py", line 9, in add
    total: int = m["x"]
                 ~^^^^^
another thread logs this
KeyError: 'x'
done: yes`
	const want = `n1 raised an exception at 1.000 s (the nodes logged it 2 times):
File "main.py", line 9, in add
  total: int = m["x"]
KeyError: 'x'`
	for name, clean := range map[string]func(string) string{"processes": strings.Clone, "simulator": strings.TrimSpace} {
		d := newDiagnoser()
		for line := range strings.SplitSeq(log, "\n") {
			d.log(time.Second, "n1", clean(line))
			d.log(2*time.Second, "n2", clean(line))
		}
		if got := d.diagnostics().Problems(); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: %q", name, got)
		}
	}
}

func TestDiagnosticsAreBounded(t *testing.T) {
	d := newDiagnoser()
	long := strings.Repeat("x", 1000)
	for i := range 3 * maxRequests {
		d.tapping(nil)("n0", false, fmt.Appendf(nil, `{"src":"n1","body":{"type":"%d%s","msg_id":%[1]d}}`, i, long))
	}
	for i := range 10 {
		d.log(0, "n0", tracebackHeader)
		for range 100 {
			d.log(0, "n0", fmt.Sprintf(`  File "%d%s"`, i, long))
		}
		d.log(0, "n0", "RecursionError")
	}
	all := d.diagnostics()
	if len(all.Messages) != maxTypes+1 || len(all.Exceptions) != maxExceptions || len(d.recent)+len(d.older) > 2*maxRequests {
		t.Errorf("%d types, %d exceptions, %d requests", len(all.Messages), len(all.Exceptions), len(d.recent)+len(d.older))
	}
	if text, _ := JSON(all); len(text) > 20_000 {
		t.Errorf("%d bytes", len(text))
	}
}

func TestFaultsAreCitedOnTheClockOfOperations(t *testing.T) {
	run := &Run{History: &history.History{Windows: []history.Window{
		{Kind: "pause", Start: 9 * time.Second, Took: true},
		{Kind: "slow"},
		{Kind: "kill", Form: "one", Nodes: []string{"n1"}, Start: 6 * time.Second, End: 7400 * time.Millisecond, Took: true},
	}}}
	want := []string{"fault from 6.000 s to 7.400 s: kill:one on n1", "later faults: 1"}
	if got := run.CitedFaults(1); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if note := (Lab{}).PlanNote(nemesis.Schedule{{At: time.Second}}); !strings.Contains(note, `"at: 1s" is 6.000 s`) {
		t.Error(note)
	}
}
