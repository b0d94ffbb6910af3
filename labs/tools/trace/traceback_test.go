package trace

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/tracetext"
	"faultlab/nodes"
)

// logged returns the events of a node that logs the lines of a text, at the given interval.
func logged(text string, interval time.Duration) []Event {
	r := NewRecorder()
	for i, line := range strings.Split(text, "\n") {
		r.Record(nodes.Action{At: time.Duration(i) * interval, Kind: Log, Node: "n1", Body: line})
		r.Record(nodes.Action{At: time.Duration(i) * interval, Kind: Log, Node: "n2", Body: "another node"})
	}
	return slices.DeleteFunc(r.Finish(Simulator, nodes.System{}, &history.History{}).Events, func(e Event) bool { return e.Node != "n1" })
}

const pythonTraceback = `Traceback (most recent call last):
  File "node.py", line 9, in <module>
    load()
  File "node.py", line 3, in load
    x: int = state["next"]
KeyError: 'next'`

func TestTracebackIsOneEvent(t *testing.T) {
	for _, test := range []struct{ name, traceback, message string }{
		{"Python", pythonTraceback, "KeyError: 'next'"},
		{"Python after a prefix", "c9: " + pythonTraceback, "KeyError: 'next'"},
		{"chained Python", pythonTraceback + "\n\nDuring handling of the above exception, another exception occurred:\n\n" +
			"Traceback (most recent call last):\n  File \"node.py\", line 11, in <module>\nstruct.error: short", "struct.error: short"},
		{"Go with labels", "panic: bad index\n\ngoroutine 1 [running] {role: leader}:\nmain.load()\n\t/src/log.go:12 +0x1d", "panic: bad index"},
		{"Go", "panic: bad index\n\ngoroutine 1 [running]:\nmain.(*log).load(0xc0, {0x1, 0x2})\n\t/src/log.go:12 +0x1d\n" +
			"created by main.main in goroutine 1\n\t/src/main.go:7 +0x2", "panic: bad index"},
		{"Java", "java.io.EOFException\n\tat Log.read(Log.java:3)\nCaused by: Short\n\t... 2 more", "java.io.EOFException"},
		{"JavaScript", "SyntaxError: bad JSON\n    at JSON.parse (<anonymous>)\n    at /app/node.js:3:14", "SyntaxError: bad JSON"},
		{"Rust", "thread 'main' panicked at src/main.rs:2:5:\nshort read\nstack backtrace:\n   0: node::load",
			"thread 'main' panicked at src/main.rs:2:5: short read"},
	} {
		for _, unindented := range []bool{false, true} {
			var lines, want []string
			for line := range strings.SplitSeq(test.traceback, "\n") {
				if want = append(want, strings.Fields(line)...); unindented {
					line = strings.TrimSpace(line)
				}
				lines = append(lines, line)
			}
			events := logged("starting\n"+strings.Join(lines, "\n")+"\nshutting down", time.Millisecond)
			if len(events) != 3 || events[1].Type != tracetext.Traceback || events[1].Text != test.message || !slices.Equal(strings.Fields(events[1].Body), want) {
				t.Errorf("%s, unindented %t: %+v", test.name, unindented, events)
			}
		}
	}
}

func TestTracebackRegainsItsIndentation(t *testing.T) {
	stripped := strings.NewReplacer("\n    ", "\n", "\n  ", "\n").Replace(pythonTraceback)
	if events := logged(stripped, 0); len(events) != 1 || events[0].Body != pythonTraceback {
		t.Errorf("%+v", events)
	}
}

func TestOtherLinesStaySeparateEvents(t *testing.T) {
	for text, interval := range map[string]time.Duration{
		"apply(3)\napply(4)\nat index 4\n1: done\n\nError: none": 0,
		"Traceback (most recent call last):\nlab: killed":        0,
		pythonTraceback: time.Second,
	} {
		if events := logged(text, interval); len(events) != strings.Count(text, "\n")+1 {
			t.Errorf("%q: %+v", text, events)
		}
	}
}

func TestTracebackWithUnknownEndDoesNotHideLaterLines(t *testing.T) {
	text := strings.Replace(pythonTraceback, "KeyError: 'next'", "socket.timeout", 1) + strings.Repeat("\nserved a request", 100)
	if events := logged(text, time.Millisecond); len(events) < 100-maxSourceLines {
		t.Errorf("100 later lines are in %d events", len(events))
	}
}

func TestLateTraceKeepsLogLinesAfterRestart(t *testing.T) {
	r := NewRecorder()
	r.From = time.Second
	line := nodes.Action{Kind: Log, Node: "n1", Body: "a line"}
	r.Record(nodes.Action{Kind: nodes.ActionBoot, Node: "n1", Detail: nodes.New.String()})
	if r.Record(line) != 0 {
		t.Error("a line of the first life was kept")
	}
	r.Record(nodes.Action{Kind: nodes.ActionBoot, Node: "n1", Detail: nodes.Restart.String()})
	for i := range maxSpared + 1 {
		if kept := r.Record(line) != 0; kept != (i < maxSpared) {
			t.Fatalf("line %d after the restart was kept: %t", i, kept)
		}
	}
}
