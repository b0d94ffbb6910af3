package gotest

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/nodes/cluster/gosim"
)

func TestJudgeReadsTheOutputAndTheExit(t *testing.T) {
	const (
		start  = "\x16=== RUN   TestA\n"
		passed = start + "\x16--- PASS: TestA (0.00s)\n"
		failed = start + "    a_test.go:3: wrong\n" + gosim.FailureMark + "TestA\n    a_test.go:9: cleaning up\n\x16--- FAIL: TestA (0.00s)\n"
	)
	status := func(n int, unsupported ...string) gosim.TestExit {
		return gosim.TestExit{Status: n, Unsupported: unsupported}
	}
	for _, c := range []struct {
		name, output string
		exit         gosim.TestExit
		verdict      history.Verdict
		reason       string
	}{
		{"a pass", passed, status(0), history.Pass, ""},
		{"a pass despite an unsupported call", passed, status(0, "mount"), history.Pass, ""},
		{"a subtest that skips after one", start + "\x16--- SKIP: TestA/b (0.00s)\n" + passed, status(0, "mount"),
			history.Undetermined, "TestA/b skipped itself"},
		{"no selected subtest", passed + noTestsWarning + "\n", status(0), history.NotJudged, "none of its subtests"},
		{"an error", failed, status(1), history.Fail, "a_test.go:3: wrong"},
		{"an error that TestMain ignores", failed, status(0), history.Fail, "a_test.go:3: wrong"},
		{"an error after an unsupported call", failed, status(1, "mount"), history.Fail, "a_test.go:3: wrong"},
		{"an error before a limit", failed, gosim.TestExit{Stopped: true}, history.Fail, "a_test.go:3: wrong"},
		{"a leak check in TestMain", passed, status(1), history.Fail, "status 1 after the test"},
		{"a TestMain that runs nothing", "", status(0), history.NotJudged, "TestMain did not run it"},
		{"a test that prints a result", start + "--- PASS: TestA (0.00s)\n", status(0), history.Fail, "during the test"},
		{"a limit", start, gosim.TestExit{Why: "spinning", Stopped: true}, history.Undetermined, "spinning"},
	} {
		if o := judge("TestA", "", []byte(c.output), c.exit); o.verdict != c.verdict || !strings.Contains(o.reason, c.reason) {
			t.Errorf("%s: %s (%s), want %s (%s)", c.name, o.verdict, o.reason, c.verdict, c.reason)
		}
	}
}

func TestErrorDoesNotHideAnotherFailureOfItsRun(t *testing.T) {
	const (
		start = "\x16=== RUN   TestA\n"
		loud  = "\x16=== RUN   TestA/loud\n    a_test.go:3: wrong\n" + gosim.FailureMark + "TestA/loud\n" +
			"\x16--- FAIL: TestA/loud (0.00s)\n"
		silent = "\x16=== RUN   TestA/silent\n" + gosim.FailureMark + "TestA/silent\n" +
			"\x16--- FAIL: TestA/silent (0.00s)\n"
		end = "\x16--- FAIL: TestA (0.00s)\n"
	)
	failed := gosim.TestExit{Status: 1}
	stopped := gosim.TestExit{Crashed: true, Stopped: true}
	for _, c := range []struct {
		output string
		exit   gosim.TestExit
		want   []string
	}{
		{start + loud + end, failed, []string{"TestA/loud/error: wrong"}},
		{start + gosim.FailureMark + "TestA\n" + end, failed, []string{"TestA/error"}},
		{start + silent + end, failed, []string{"TestA/silent/error"}},
		{start + loud + silent + end, failed, []string{"TestA/loud/error: wrong", "TestA/silent/error"}},
		{start + loud, stopped, []string{"TestA/loud/error: wrong", "TestA/limit"}},
	} {
		got := signatures(judge("TestA", "", []byte(c.output), c.exit).symptoms, t.TempDir())
		if !slices.Equal(got, c.want) {
			t.Errorf("%q has the signatures %q, want %q", c.output, got, c.want)
		}
	}
}

func TestEndlessOutputKeepsItsStartAndItsEnd(t *testing.T) {
	var b outputBuffer
	b.write([]byte("start"))
	for range 40 {
		b.write(make([]byte, 1<<20))
	}
	if b.write([]byte("end")); len(b) > 13<<20 || !bytes.HasPrefix(b, []byte("start")) || !bytes.HasSuffix(b, []byte("end")) {
		t.Errorf("the buffer has %d bytes, from %q to %q", len(b), b[:5], b[len(b)-3:])
	}
}
