package docker

import (
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"faultlab/nodes"
)

func TestOnlyRecentOutputOfTheSameProcessExplainsAnAbort(t *testing.T) {
	const abort, segfault = 134, 139
	for _, c := range []struct {
		status, laterLines int
		restarted, want    bool
	}{
		{abort, recentLines - 1, false, true},
		{abort, recentLines, false, false},
		{abort, 0, true, false},
		{segfault, 0, false, false},
	} {
		life := Life{Expected: []string{"Need to abort"}}
		life.Printed("No donor. Need to abort.")
		for range c.laterLines {
			life.Printed("closing")
		}
		life.Printed("lab: Need to abort")
		if c.restarted {
			life.Started()
		}
		if life.Crashed(&nodes.Broken{}, c.status) != c.want {
			t.Errorf("%+v: got the opposite", c)
		}
	}
}

func TestSuggestedTextDeclaresOnlyItsAbort(t *testing.T) {
	const status, text = 134, "WSREP Transfer failed Restart required"
	abort := func(line string) *nodes.Broken { return crashOf(Exited{Status: status, Log: []string{line}}, nil) }
	life := Life{Name: "db", Expected: []string{text}}
	crash := abort("0:01:27 2 [ERROR] WSREP: Transfer 7 failed. Restart required.")
	if !life.Crashed(crash, status) || !strings.HasSuffix(crash.Advice, `exits: {db: "`+text+`"}`) {
		t.Errorf("the cause is %q, and the advice is %q", crash.Cause, crash.Advice)
	}
	if life.Crashed(abort("assertion failed"), status) {
		t.Error("another abort is expected too")
	}
}

func TestSuggestedEntryCoversThePanicWithAnotherError(t *testing.T) {
	const status = 2
	crash := func(function, message string) *nodes.Broken {
		return crashOf(Exited{Status: status},
			[]string{"panic: " + message, "", "goroutine 1 [running]:", function + "()", "\t/app/main.go:9 +0x1"})
	}
	for _, function := range []string{"main.worker", "main.(*Pool).run", "main.poll[...]"} {
		life, first := Life{Name: "worker"}, crash(function, "connection refused")
		life.Crashed(first, status)
		var entry struct{ Exits map[string]string }
		if err := yaml.Unmarshal([]byte(regexp.MustCompile(`exits: \{.*?\}`).FindString(first.Advice)), &entry); err != nil {
			t.Fatalf("%s: %v", first.Advice, err)
		}
		life.Expected = []string{entry.Exits["worker"]}
		if !life.Crashed(crash(function, "context deadline exceeded"), status) {
			t.Errorf("another error is not expected after the advice %q", first.Advice)
		}
		if life.Crashed(crash("main.serve", "connection refused"), status) {
			t.Errorf("the panic of another function is expected after the advice %q", first.Advice)
		}
	}
	life, bug := Life{Name: "worker"}, crash("main.worker", "runtime error: integer divide by zero")
	life.Crashed(bug, status)
	if !strings.HasSuffix(bug.Advice, `x-lab: exits: {worker: "main.worker: integer divide by zero"}`) {
		t.Errorf("the advice for a runtime error is %q", bug.Advice)
	}
}
