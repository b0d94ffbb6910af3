package compose

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker"
)

func TestARequestedPowerLossMustHitAServiceThatWrote(t *testing.T) {
	alone, beside := docker.Unwritten{Volumes: []string{"/data"}}, docker.Unwritten{Writers: []nodes.ID{"db"}}
	for _, test := range []struct {
		nemesis, listed, hit string
		web                  docker.Unwritten
		unknown              bool
	}{
		{"power-loss", "", "web", alone, true},
		{"plan", "", "web", alone, true},
		{"all", "", "web", alone, false},
		{"swarm", "", "web", alone, false},
		{"all", "power-loss", "web", alone, true},
		{"power-loss", "", "web db", beside, false},
		{"power-loss:one kill:web", "", "web", beside, false},
		{"power-loss:web", "", "web", beside, true},
		{"power-loss:web+db", "", "web db", beside, false},
	} {
		d := description{Services: []string{"db", "web"}}
		d.Settings.Nemesis = strings.Fields(test.listed)
		why := d.untestedDurability(&labs.Run{
			Options: labs.Options{Nemesis: strings.Fields(test.nemesis)},
			History: &history.History{
				Windows: []history.Window{{Kind: "power-loss", Took: true, Nodes: strings.Fields(test.hit)}},
				Events:  []history.Event{{Node: "web", Event: test.web}},
			},
		})
		if (why != "") != test.unknown {
			t.Errorf("%+v: got %q", test, why)
		}
	}
}

func TestComposeDataOutsideTheVolumeMakesAPowerLossUnknown(t *testing.T) {
	if os.Getenv("LAB_DOCKER") != "1" {
		t.Skip("LAB_DOCKER is not 1: make test-docker")
	}
	needDockerImage(t, "shell-standin", "busybox-static")
	dir := folderWith(t, map[string]string{"compose.yaml": `services:
  good: {image: shell-standin, command: "sh -c 'echo >/data/set; sleep 3600'", volumes: [/data]}
  stray: {image: shell-standin, command: "sh -c 'echo >/tmp/set; ls /data; sleep 3600'", volumes: [/data]}
`})
	s, err := Load(t.Context(), []string{dir}, Options{Manual: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	run, err := runClient(t, s, labs.Options{Nemesis: []string{"power-loss:stray"}, Time: 8 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(run.Reason, "stray (/data) never wrote") {
		t.Errorf("%v: %s", run.Verdict, run.Reason)
	}
	if !slices.ContainsFunc(run.History.Events, func(e history.Event) bool {
		u, _ := e.Event.(docker.Unwritten)
		return slices.Equal(u.Outside, []string{"/tmp/set"}) && slices.Equal(u.Writers, []nodes.ID{"good"})
	}) {
		t.Errorf("events: %+v", run.History.Events)
	}
}

func TestDataThatNoPowerLossReachesLeavesDurabilityUnknown(t *testing.T) {
	for _, test := range []struct {
		nemesis, listed, exempt, hit string
		unknown                      bool
	}{
		{nemesis: "all", unknown: true},
		{nemesis: "swarm", unknown: true},
		{nemesis: "kill power-loss:all", unknown: true},
		{nemesis: "power-loss:web+db", unknown: true},
		{hit: "db", unknown: true},
		{nemesis: "all", listed: "kill"},
		{nemesis: "all", exempt: "db"},
		{nemesis: "all kill"},
		{nemesis: "none"},
		{nemesis: "power-loss:web", hit: "web"},
	} {
		d := description{Services: []string{"db", "web"}}
		d.Settings.Nemesis = strings.Fields(test.listed)
		d.Settings.Exempt = map[string][]string{"power-loss": strings.Fields(test.exempt)}
		outside := docker.Unreached{Cause: docker.OutsideVolumes, Files: []string{"/data/log"}}
		why := d.unreachedData(&labs.Run{
			Options: labs.Options{Nemesis: strings.Fields(test.nemesis)},
			History: &history.History{
				Windows: []history.Window{{Kind: "power-loss", Took: true, Nodes: strings.Fields(test.hit)}},
				Events:  []history.Event{{Node: "db", Event: outside}},
			},
		})
		if strings.Contains(why, "mount a volume at /data,") != test.unknown {
			t.Errorf("%+v: got %q", test, why)
		}
	}
}

func TestComposeFindsDataOutsideVolumesAndInSharedVolumes(t *testing.T) {
	if os.Getenv("LAB_DOCKER") != "1" {
		t.Skip("LAB_DOCKER is not 1: make test-docker")
	}
	needDockerImage(t, "shell-standin", "busybox-static")
	writer := func(name, files, volumes string) string {
		return "  " + name + ": {image: shell-standin, volumes: [" + volumes + `], command: "sh -c 'mkdir -p /state /app; ` +
			"echo >/app/setup; while sleep 0.2; do date | tee -a " + files + ` >/dev/null; done'"}` + "\n"
	}
	dir := folderWith(t, map[string]string{"compose.yaml": "volumes: {both: }\nservices:\n" +
		writer("logger", "/app/server.log /tmp/x.pid /tmp/upload.tmp", "") + writer("stray", "/state/set", "") +
		writer("a", "/data/set", "'both:/data'") + writer("b", "/dev/null", "'both:/data:ro'")})
	s, err := Load(t.Context(), []string{dir}, Options{Manual: true})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	run, err := runClient(t, s, labs.Options{Nemesis: []string{"all"}, Time: time.Second})
	if err != nil {
		t.Fatal(err)
	}
	var found []string
	for _, e := range run.History.Events {
		if u, is := e.Event.(docker.Unreached); is {
			found = append(found, fmt.Sprint(e.Node, " ", u))
		}
	}
	want := []string{"a {shared-volume [/data/set]}", "stray {outside-volumes [/state/set]}"}
	if slices.Sort(found); !slices.Equal(found, want) || !strings.Contains(run.Reason, "no power loss could test") {
		t.Errorf("found %q; %v: %s", found, run.Verdict, run.Reason)
	}
}
