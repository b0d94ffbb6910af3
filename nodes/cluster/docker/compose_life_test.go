package docker

import (
	"strings"
	"testing"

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
