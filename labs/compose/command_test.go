package compose

import (
	"bytes"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"faultlab/checker/history"
)

func TestTheExitStatusOfTheCommandIsTheVerdict(t *testing.T) {
	const at = 5 * time.Second
	kill := []history.Window{{Kind: "kill", Nodes: []string{"db"}, Start: time.Second, Took: true}}
	late := []history.Window{{Kind: "kill", Start: at + 1, Took: true}}
	starting := []history.Window{{Kind: "kill", Start: at - 1, Struck: at + 1, Took: true}}
	missed := []history.Window{{Kind: "kill", Start: time.Second}}
	for _, c := range []struct {
		exit    commandExit
		windows []history.Window
		want    history.Verdict
		reason  string
	}{
		{commandExit{}, kill, history.Pass, "exited with status 0 at 5.0 s"},
		{commandExit{}, nil, history.Pass, "exited with status 0"},
		{commandExit{Status: 3}, nil, history.Fail, "status 3"},
		{commandExit{Status: 1, Tail: []string{"a", "b"}}, kill, history.Fail, "kill db from 1.0 s; its output ends with: a | b"},
		{commandExit{Status: -1, Signal: "aborted"}, kill, history.Fail, "signal (aborted)"},
		{commandExit{}, starting, history.Undetermined, "before any fault"},
		{commandExit{Status: 1}, starting, history.Fail, "status 1"},
		{commandExit{}, late, history.Undetermined, "before any fault"},
		{commandExit{Status: 1, Tail: []string{"no module"}}, missed, history.Fail, "no fault is the cause; its output ends with: no module"},
		{commandExit{Stopped: true}, kill, history.Pass, "status 0"},
		{commandExit{Stopped: true, Status: 1}, kill, history.Fail, "after lab sent SIGTERM"},
		{commandExit{Stopped: true, Status: statusTerminated}, kill, history.Undetermined, "still running"},
		{commandExit{Stopped: true, Status: -1, Signal: "terminated"}, kill, history.Undetermined, "still running"},
	} {
		c.exit.At = at
		got := judgeCommand(&history.History{Events: []history.Event{{At: at, Event: c.exit}}, Windows: c.windows})
		if got.Verdict != c.want || !strings.Contains(got.Reason, c.reason) {
			t.Errorf("%#v: got %s (%s), want %s (%s)", c.exit, got.Verdict, got.Reason, c.want, c.reason)
		}
	}
	if got := judgeCommand(&history.History{Windows: kill}); got.Verdict != history.Undetermined {
		t.Errorf("without an exit: %s", got.Verdict)
	}
}

func TestACommandThatCannotStartIsExplained(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, mode := range map[string]os.FileMode{"suite": 0o755, "text": 0o644} {
		if err := os.WriteFile(name, []byte("#!/bin/sh\n"), mode); err != nil {
			t.Fatal(err)
		}
	}
	for word, want := range map[string]string{
		"no-such-program": "not found", "pytest -x": "sh -c", "suite": "write ./suite", "./text": "permission denied",
	} {
		if err := checkCommand([]string{word}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", word, err, want)
		}
	}
	if err := checkCommand([]string{"./suite"}); err != nil {
		t.Error(err)
	}
}

// wholeWriter fails a test if a write ends within a character.
type wholeWriter struct {
	t    *testing.T
	text []byte
}

func (w *wholeWriter) Write(p []byte) (int, error) {
	if !utf8.Valid(p) {
		w.t.Errorf("a write has part of a character: %q", p)
	}
	w.text = append(w.text, p...)
	return len(p), nil
}

func TestJobOutputDoesNotDependOnWriteBoundaries(t *testing.T) {
	const output = "größe 😀\r\n\x1b[31;1mFAILED\x1b[0m a\n10%\r20%\n\n===== 1 failed ====="
	r := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		shown := &wholeWriter{t: t}
		o := &jobOutput{shown: shown}
		for rest := []byte(output); len(rest) > 0; {
			n := min(1+r.IntN(5), len(rest))
			o.Write(rest[:n])
			rest = rest[n:]
		}
		o.finish()
		if want := "größe 😀\nFAILED a\n10%\n20%\n\n===== 1 failed =====\n"; string(shown.text) != want {
			t.Fatalf("shown %q, want %q", shown.text, want)
		}
		if want := []string{"größe 😀", "FAILED a", "10%", "20%", "1 failed"}; !slices.Equal(o.tail(), want) {
			t.Fatalf("tail %q, want %q", o.tail(), want)
		}
		if string(o.text()) != output {
			t.Fatalf("saved %q", o.text())
		}
	}
}

func TestLongJobOutputKeepsHeadAndTail(t *testing.T) {
	o := &jobOutput{}
	o.Write([]byte("first\n"))
	block := bytes.Repeat([]byte("x"), 1<<16)
	for range 5 * keptLast / len(block) {
		if o.Write(block); len(o.last) > 2*keptLast {
			t.Fatalf("%d bytes are held", len(o.last))
		}
	}
	o.Write([]byte("\nlast\n"))
	o.finish()
	text := string(o.text())
	if !strings.HasPrefix(text, "first\n") || !strings.HasSuffix(text, "\nlast\n") || !strings.Contains(text, "were not kept") {
		t.Errorf("%d bytes: %q ... %q", len(text), text[:10], text[len(text)-10:])
	}
}
