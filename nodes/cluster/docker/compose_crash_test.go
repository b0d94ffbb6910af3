package docker_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

func TestComposeReportsCrashesButNotOrdinaryExits(t *testing.T) {
	needShell(t, false)
	s := up(t, t.TempDir(), `
x-waits: &waits
  <<: *idle
  command: "sh -c 'until test -e /go; do sleep 0.1; done; . /end'"
  volumes: [/data]
services: {panics: *waits, faults: *waits, exits: *waits, damaged: *waits, declared: *waits}
`, docker.ComposeOptions{ReportCrashes: true, Life: func(id nodes.ID) docker.Life {
		return map[nodes.ID]docker.Life{"declared": {Expected: []string{"lost"}}}[id]
	}})
	const panics = `printf "panic: lost 7\n\ngoroutine 1 [running]:\nmain.apply()\n\t/src/main.go:9 +0x1\n"; seq 50; exit 2`
	_, err := s.Damage(t.Context(), "damaged", nodes.Damage{Form: nodes.FailedFsync})
	must(t, err)
	for id, end := range map[nodes.ID]string{
		"panics": panics, "faults": "exit 139", "exits": "exit 2", "damaged": panics, "declared": panics,
	} {
		s.want(id, "printf %s '"+end+"' >/end; (sleep 1; touch /go) >/dev/null 2>&1 &", "")
	}
	causes := map[nodes.ID]string{}
	for deadline := s.Now() + time.Minute; len(s.exits) < 5 && s.Now() < deadline; {
		for {
			err := s.Run(s.Now() + 200*time.Millisecond)
			crash, crashed := errors.AsType[*nodes.Broken](err)
			if !crashed {
				must(t, err)
				break
			}
			causes[crash.Node] = crash.Cause
		}
	}
	if len(causes) != 2 || causes["panics"] != "main.apply: lost" || !strings.HasPrefix(causes["faults"], "SIGSEGV") {
		t.Errorf("the causes of the crashes are %q, and the exits are %v", causes, s.exits)
	}
}

func TestOfflineCommandChangesTheVolumeOfAStoppedService(t *testing.T) {
	needShell(t, false)
	s := up(t, t.TempDir(), "services: {a: {<<: *idle, volumes: [/data]}}", docker.ComposeOptions{})
	s.want("a", "echo torn >/data/log", "")
	must(t, s.Kill(t.Context(), "a"))
	var output strings.Builder
	status, err := s.RunOffline(t.Context(), "a", docker.Command{
		Args: []string{"sh", "-c", "cat /data/log; echo fixed >/data/log; exit 3"}, Stdout: &output,
	})
	if err != nil || status != 3 || output.String() != "torn\n" {
		t.Errorf("status %d, output %q, error %v", status, output.String(), err)
	}
	must(t, s.Boot(t.Context(), "a"))
	s.want("a", "cat /data/log", "fixed")
}
