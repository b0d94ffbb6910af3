package labs

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/diagnose"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func TestUnhandledTypesAreFoundInRepliesAndLogs(t *testing.T) {
	d := diagnose.New()
	tap := d.Tap(nil)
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
	d.Log(0, "n2", "unhandled message type: gosip")
	want := []string{
		`n1 does not handle messages of type "fech" (the nodes received 1)`,
		`n2 does not handle messages of type "gosip" (the nodes received 1)`,
	}
	if got := diagnosticsOf(d).Problems(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if got := diagnosticsOf(d).Sent(); got != "messages sent by the nodes: error 3, fech 1, gosip 1" {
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
		d := diagnose.New()
		for line := range strings.SplitSeq(log, "\n") {
			d.Log(time.Second, "n1", clean(line))
			d.Log(2*time.Second, "n2", clean(line))
		}
		if got := diagnosticsOf(d).Problems(); !slices.Equal(got, []string{want}) {
			t.Errorf("%s: %q", name, got)
		}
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
