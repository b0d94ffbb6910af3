package docker_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/internal/stops"
	"faultlab/nodes/cluster/docker"
)

func TestComposeServiceGetsItsStopSignalAndItsGracePeriod(t *testing.T) {
	needShell(t, false)
	s := up(t, t.TempDir(), `
services:
  slow:
    image: shell-standin
    command: [sh, -c, "trap 'sleep 4; echo saved; exit' USR1; while :; do sleep 0.1; done"]
    restart: always
    stop_signal: SIGUSR1
    stop_grace_period: 1m
  deaf: {<<: *idle, restart: always, stop_grace_period: 1500ms}
`, docker.ComposeOptions{})
	must(t, s.Pause(t.Context(), "slow"))
	must(t, s.Terminate("slow"))
	must(t, s.Resume(t.Context(), "slow"))
	must(t, s.Terminate("deaf"))
	s.until("both services have stopped", func() bool {
		return !s.Stopping("slow") && !s.Stopping("deaf") && slices.Contains(s.log, "slow: saved") &&
			slices.Contains(s.log, "deaf: lab: the program did not stop within 1s, so it is killed") &&
			slices.Equal(s.expired, []stops.GraceExpired{{Grace: time.Second}})
	})
	if s.Running("slow") || s.Running("deaf") || len(s.exits) > 0 {
		t.Errorf("a service was restarted, or its exit was reported: %v", s.exits)
	}
	must(t, s.Boot(t.Context(), "slow"))
	if !s.Running("slow") || s.Stopping("slow") {
		t.Error("the service does not run after its boot")
	}
}
