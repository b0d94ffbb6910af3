package compose

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// The entrypoint is process 1, so it ignores a stop signal until it has installed its handler.
func TestComposeRollingRestartWaitsForASlowStartOfItsLastTarget(t *testing.T) {
	needDockerImage(t, "shell-standin", "busybox-static")
	dir := folderWith(t, map[string]string{"compose.yaml": `services:
  slow:
    image: shell-standin
    command: [sh, -c, "sleep 4; trap 'rm /ready; exit' TERM; touch /ready; while :; do sleep 0.2; done"]
    healthcheck: {test: [CMD, test, -f, /ready], interval: 1s, start_period: 1m}
`})
	s, err := Load(t.Context(), []string{dir}, Options{Manual: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	first := nemesis.Fault{Kind: rollingRestart, Nodes: []nodes.ID{"slow"}, For: time.Second, UntilExit: true}
	second := first
	second.At = 1500 * time.Millisecond
	run, err := runClient(t, s, labs.Options{Plan: nemesis.Schedule{first, second}, Time: 3 * time.Second, Calm: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	if len(run.Warnings) > 0 || len(run.History.Windows) != 2 || run.Verdict == history.Fail {
		t.Errorf("the run is %s, with the warnings %v and the faults %v", run.Verdict, run.Warnings, run.History.Windows)
	}
	for _, w := range run.History.Windows {
		if !w.Took || w.End-w.Start < 4*time.Second {
			t.Errorf("the fault ended before the service could be ready: %+v", w)
		}
	}
}
