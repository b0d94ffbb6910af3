//go:build linux && (amd64 || arm64)

package gosim

import (
	"strings"
	"testing"
	"time"
)

func conformance(t testing.TB, topic string) Service {
	t.Helper()
	return Service{ID: "a", Program: program(t, "conformance", topic, "/tmp")}
}

func TestMissingFeaturesAreReportedByName(t *testing.T) {
	c := start(t, 1, conformance(t, "missing"))
	c.runFor(time.Second)
	for _, text := range []string{
		"child: ENOSYS", "child processes (fork, os/exec)",
		"exec: ENOSYS", "replacing the program (execve)",
		`mapped twice: "b"`, "two shared mappings of one page",
	} {
		c.expect("a", text)
	}
}

func TestARestartedProgramHasANewPIDOnTheSameMachine(t *testing.T) {
	s := conformance(t, "machine")
	s.Hostname, s.Program.Memory = "alpha", 200<<20
	c := start(t, 1, s)
	c.runFor(time.Second)
	c.must(c.Boot(t.Context(), "a"))
	c.runFor(time.Second)
	c.expect("a", "alpha pid 2 uid 0 memory 209715200")
	c.expect("a", "alpha pid 3 uid 0 memory 209715200")
}

func TestClockJumpAffectsOnlyAbsoluteTimers(t *testing.T) {
	c := start(t, 1, conformance(t, "jump"))
	c.runFor(10 * time.Second)
	c.must(c.Skew(t.Context(), "a", time.Hour-30*time.Second, 0))
	c.runFor(time.Minute)
	c.expect("a", "absolute timer 30s ok")
	c.expect("a", "absolute sleep 30s ok")
	if strings.Contains(c.output("a"), "relative timer") {
		t.Errorf("the jump ended a relative timer:\n%s", c.output("a"))
	}
}
