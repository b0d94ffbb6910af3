package report

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/logs"
	"faultlab/nodes"
)

type (
	crashed struct{}
	elected struct{}
)

func (crashed) Warning() string { return "exited with status 3" }

func (crashed) WarningKind() labs.WarningKind { return labs.WarningInformation }
func (elected) Notice() string                { return "became leader" }

// logged returns the fake run, whose failure starts in the partition from 12 s to 20.3 s, as the run of a user's system.
// a1 writes 1,000 lines per second.
func logged() *labs.Run {
	r := fake(40)
	r.Description = json.RawMessage(`{}`)
	var chatty []string
	for t := time.Duration(0); t < r.History.End; t += time.Millisecond {
		if chatty = append(chatty, logs.Format(t, fmt.Sprintf("GET /k%d served", t))); t == 19*time.Second {
			chatty = append(chatty, logs.Format(t, "stepping down"))
		}
	}
	r.Logs = map[nodes.ID][]string{"a1": chatty, "b1": {
		"1.000000 long before", "13.000000 \x1b[31mlost <b>contact</b>\x1b[0m \x00\u202e", "20.000000 truncating the log",
		"44.000000 out of memory",
	}}
	r.History.Events = []history.Event{
		{At: 14 * time.Second, Node: "b2", Event: elected{}}, {At: 45 * time.Second, Node: "b1", Event: crashed{}},
	}
	return r
}

func section(page, id string) string {
	_, text, _ := strings.Cut(page, `<section id="`+id+`">`)
	text, _, _ = strings.Cut(text, "</section>")
	return text
}

func TestTheHeaderHasTheWarningsAboutTheWholeRun(t *testing.T) {
	r := logged()
	r.History.Events = []history.Event{
		{At: time.Second, Node: "a1", Event: crashed{}}, {At: r.History.End, Node: "b1", Event: crashed{}},
	}
	r.Warnings = []labs.Warning{{Clause: "drops were excused", Detail: "<b>"}}
	header, _, _ := strings.Cut(write(t, r, given), "</header>")
	if !strings.Contains(header, "Warning:</strong> drops were excused: &lt;b&gt;.") {
		t.Errorf("the header lacks the run's own warning:\n%s", header)
	}
	if !strings.Contains(header, "Warning:</strong> b1 exited") || strings.Contains(header, "a1 exited") {
		t.Errorf("the header must have the event of b1, and not that of a1:\n%s", header)
	}
}

func TestLogsAroundAFailureAreMergedBoundedAndEscaped(t *testing.T) {
	page := write(t, logged(), given)
	wellFormed(t, page)
	text := section(page, "logs")
	rest := text
	for _, want := range []string{
		"partition:region starts", "lost &lt;b&gt;contact&lt;/b&gt; \\x00\\u202e", "became leader", "stepping down",
		"truncating the log", "partition:region has ended", " later", "#2512", `href="nodes/b1/log"`,
	} {
		var found bool
		if _, rest, found = strings.Cut(rest, want); !found {
			t.Fatalf("%q is missing or out of order in:\n%s", want, text)
		}
	}
	if strings.Contains(text, "long before") || strings.Count(text, "<tr") > maxLogLines {
		t.Errorf("too many lines:\n%s", text)
	}
}

func TestExitsAndLeaderChangesAreListedEvenIfTheRunPassed(t *testing.T) {
	r := logged()
	r.Verdict, r.Judged = history.Pass, nil
	page := write(t, r, given)
	for _, want := range []string{"became leader", "exited with status 3", "44.000 s  out of memory"} {
		if !strings.Contains(section(page, "events"), want) {
			t.Errorf("%q is missing in:\n%s", want, section(page, "events"))
		}
	}
	if section(page, "logs") != "" {
		t.Error("the page shows logs around a failure")
	}
}

func TestAFailureWithoutOperationsShowsTheLogsSinceTheLastFault(t *testing.T) {
	r := logged()
	for i := range r.Judged {
		r.Judged[i].Ops = nil
	}
	crash := r.Broken[0]
	r.Broken = nil
	text := section(write(t, r, given), "logs")
	if !strings.Contains(text, "out of memory") || strings.Contains(text, "truncating") {
		t.Errorf("got:\n%s", text)
	}
	r.Broken = append(r.Broken, crash)
	text = section(write(t, r, given), "logs")
	if !strings.Contains(text, at(crash.At)) || strings.Contains(text, "out of memory") {
		t.Errorf("after a crash, the logs are not those of its time:\n%s", text)
	}
}
