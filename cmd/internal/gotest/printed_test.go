package gotest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/nodes/cluster/gosim"
)

const (
	fails  = gosim.FailureMark + "TestA\n"
	frames = "        /go/src/raft/test.go:264\n        /go/src/raft/a_test.go:31\n"
	dump   = "goroutine 7 [running] {role: leader}:\nruntime/debug.Stack()\n\truntime/debug/stack.go:26 +0x5e\n" +
		"example.com/a.(*harness).fail(0xc000, {0x5, 0x1})\n\t/go/src/a/a_test.go:9 +0x1d\n" +
		"created by testing.(*T).Run in goroutine 1\n\ttesting/testing.go:1997 +0x465\n"
	logs   = "    a_test.go:1: started\n"
	errs   = "    a_test.go:2: wrong\n"
	failed = "\x16--- FAIL: TestA (0.00s)\n"
)

// judgeOutput judges a run of TestA. The first line of its source calls Log, and the second calls Error.
func judgeOutput(t *testing.T, output string, exit gosim.Exit) (o outcome, dir string) {
	dir = t.TempDir()
	const source = "t.Log(x)\nt.Error(x)\ncheck(x)\nfunc f() {\n\tif lost {\n\t\tt.FailNow()\n"
	if err := os.WriteFile(filepath.Join(dir, "a_test.go"), []byte(source), 0o666); err != nil {
		t.Fatal(err)
	}
	return judge("TestA", dir, []byte("\x16=== RUN   TestA\n"+output), gosim.TestExit{Exit: exit}), dir
}

func TestPrintedMessageIsTheReasonAndTheSignature(t *testing.T) {
	for _, c := range [][2]string{ // MSG is the message, and the signature lacks its value
		{"Fatal: MSG\n" + fails, "MSG"},
		{"Test (3A): election...\nFatal: MSG\n" + frames + fails + "info: wrote /tmp/a-17.html\n", "MSG"},
		{"error: retrying\nFatal: MSG\n" + dump + "wrote /tmp/a-17.html\nstopping\n" + fails, "MSG"},
		{"Fatal: check failed\n  MSG\n" + frames + fails, "check failed MSG"},
		{"FATAL\nMSG\n" + fails, "MSG"},
		{"step 1\n2026/01/02 10:00:00 [ERROR] no route\n2026/01/02 10:00:01 MSG\n" + fails, "MSG"},
		{"step 1\nMSG\nstack trace:\n" + dump + fails, "MSG"},
		{"step 1\nMSG\n" + frames + "stopping\n" + fails, "MSG stopping"},
		{"step 1\nMSG\nsee /tmp/a-17.html\n" + fails, "MSG see"},
		{"step 1\nFAIL: MSG\nserver 1 is up\nserver 2 is down\n" + fails, "FAIL MSG server is down"},
		{"step 1\nMSG:\n  server 1: [a]\n  server 2: [b]\n" + fails, "MSG server"},
		{"step 1\n\x1b[31ma_test.go:3: MSG\x1b[39m\n\n" + fails, "MSG, at check(x)"},
		{`time=2026-01-02T10:00:00Z level=ERROR msg="MSG" node=3` + "\n" + fails, "MSG"},
		{"step 1\nkv.Get(a): MSG (want 3)\n" + dump + fails, "kv.Get MSG"},
		{"step 1\nMSG, with 3/5\n" + fails, "MSG with"},
		{"step 1\nMSG...\n" + fails, "step MSG"},
		{"Fatal: MSG\nFatal: test failed\n" + fails, "MSG"},
		{"node 2: fatal: connection closed\nFAIL: MSG\n" + fails, "FAIL MSG"},
		{"step 1\nMSG\n--- FAILED ---\n" + fails, "MSG FAILED"},
		{"    a_test.go:3: started\nFAIL: MSG\n" + fails, "FAIL MSG"},
		{logs + "MSG\n" + fails, "MSG"},
		{"Fatal: MSG\n" + logs + fails, "MSG"},
		{"    harness.go:8: started\nFatal: MSG\n" + fails, "MSG"},
	} {
		o, dir := judgeOutput(t, strings.ReplaceAll(c[0], "MSG", "logs differ at 17")+failed, gosim.Exit{Status: 1})
		want := []string{"TestA/error: " + strings.ReplaceAll(c[1], "MSG", "logs differ at")}
		if got := signatures(o.symptoms, dir); !slices.Equal(got, want) || !strings.Contains(o.reason, "logs differ at 17") {
			t.Errorf("%q has the reason %q and the signatures %q, want %q", c[0], o.reason, got, want)
		}
	}
}

func TestPrintedMessagesKeepTheOtherSignaturesOfTheirRun(t *testing.T) {
	const wrong = "TestA/error: wrong, at t.Error(x)"
	status, crash := gosim.Exit{Status: 1}, gosim.Exit{Status: 2, Crashed: true}
	for _, c := range []struct {
		output string
		exit   gosim.Exit
		want   string
	}{
		{"electing...\n" + fails + failed, status, "TestA/error"},
		{"FAILED\n" + fails + failed, status, "TestA/error"},
		{"noise\n" + errs + "noise\n" + fails + "noise\n" + fails + failed, status, wrong},
		{errs + fails + "Fatal: lost\n" + fails + failed, status, wrong + "|TestA/error: lost"},
		{errs + fails + "FAIL: lost\n" + fails + failed, status, wrong + "|TestA/error: FAIL lost"},
		{"slow\n" + fails + "lost\n" + fails + failed, status, "TestA/error: slow|TestA/error: lost"},
		{logs + "lost\n" + fails + failed, status, "TestA/error: lost"},
		{"noise\n" + fails + failed + "panic: x\n", crash, "TestA/crash"},
		{"noise\nlost\n", status, "TestA/exit 1: lost"},
		{"Fatal: lost\n" + frames, status, "TestA/exit 1: lost"},
	} {
		o, dir := judgeOutput(t, c.output, c.exit)
		if got := strings.Join(signatures(o.symptoms, dir), "|"); o.verdict != history.Fail || got != c.want {
			t.Errorf("%q has the signatures %q, want %q", c.output, got, c.want)
		}
	}
}

func TestFailureWithoutItsOwnMessageIsNamedByItsCalls(t *testing.T) {
	const wrong, silent = "TestA/error: wrong, at t.Error(x)", "TestA/error, at if lost { t.FailNow()"
	from := func(places ...string) string {
		return gosim.FailureMark + "TestA\t" + strings.Join(places, "\t") + "\n"
	}
	failNow := from("/a/a_test.go:6")
	for _, c := range [][2]string{
		{failNow, silent},
		{from("/b/harness.go:9", "/a/a_test.go:3"), "TestA/error, at harness.go:9, from check(x)"},
		{"noise\n" + failNow, "TestA/error: noise, at if lost { t.FailNow()"},
		{logs + failNow, "TestA/error: started, at if lost { t.FailNow()"},
		{"    logger.go:8: started\n" + failNow, "TestA/error: started, at if lost { t.FailNow()"},
		{"    a_test.go:2: 17\n" + from("/a/a_test.go:2", "/a/a_test.go:3"), "TestA/error, at t.Error(x), from check(x)"},
		{"Fatal: lost\n" + failNow, "TestA/error: lost"},
		{errs + from("/a/a_test.go:2") + failNow, wrong + "|" + silent},
		{errs + from("/a/a_test.go:2") + from("/a/a_test.go:2"), wrong},
	} {
		output, want := c[0], c[1]
		o, dir := judgeOutput(t, output+failed, gosim.Exit{Status: 1})
		if got := strings.Join(signatures(o.symptoms, dir), "|"); got != want {
			t.Errorf("%q has the signatures %q, want %q", output, got, want)
		}
	}
}
