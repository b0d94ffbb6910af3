package compose

import (
	"strings"
	"testing"

	"faultlab/nodes/cluster/docker"
	"faultlab/nodes/cluster/gosim"
)

func TestServerThatSpinsDuringStartUpHasNotCrashed(t *testing.T) {
	for limit, want := range map[bool]string{true: "was stopped by the simulator", false: "crashed"} {
		s := &simulatedService{id: "db", plan: &servicePlan{}}
		exit := docker.Exited{Status: 2}
		s.life.Add(exit, 0)
		err := s.exitAtStart(exit, gosim.Exit{Status: 2, Crashed: true, RuntimeLimit: limit})
		if err == nil || !strings.HasPrefix(err.Error(), "service db "+want+" during start-up") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestLimitOfTheSimulatorEndsStartUpDespiteARestartPolicy(t *testing.T) {
	for _, limit := range []bool{true, false} {
		s := &simulatedService{id: "db", plan: &servicePlan{}}
		err := s.exitAtStart(docker.Exited{Status: 137, Restarts: true}, gosim.Exit{Crashed: true, RuntimeLimit: limit})
		if (err != nil) != limit {
			t.Errorf("at a limit: %t; the error is %v", limit, err)
		}
	}
}
