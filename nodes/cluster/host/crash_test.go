package host

import (
	"testing"

	"faultlab/nodes/internal/postmortem"
)

func TestCrashMessageOmitsStack(t *testing.T) {
	crash, _ := LastWords("lab: panic: index out of range (queue.go:41)\ngoroutine 1 [running]:\nmain.main()")
	if crash != "panic: index out of range (queue.go:41)" {
		t.Error(crash)
	}
	if crash, last := LastWords("one\ntwo"); crash != "" || last != "one\ntwo" {
		t.Error(crash, last)
	}
}

func TestSimulatorTakesACrashReportForAPanic(t *testing.T) {
	report := crashed("the log is corrupt").Report()
	if postmortem.LastPanic("a log line\n"+report) == "" {
		t.Errorf("no panic found in %q", report)
	}
	if found := postmortem.LastPanic("lab: unknown flag\n"); found != "" {
		t.Errorf("an error message is taken for the panic %q", found)
	}
}
