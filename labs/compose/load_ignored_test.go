//go:build linux && (amd64 || arm64)

package compose

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/labs"
)

func TestHarmlessSettingIsReportedOnlyAfterAFailedStart(t *testing.T) {
	const neverStarts = "\n  b: {command: server, depends_on: {a: {condition: service_completed_successfully}}}"
	for others, want := range map[string][]string{"": nil, neverStarts: {"this runtime ignores cpus"}} {
		var notes []string
		text := "services:\n  a: {command: server, cpus: 1}" + others + "\n" + setClient
		s, err := Load(t.Context(), []string{withBinaries(t, map[string]string{"compose.yaml": text})}, Options{
			Simulated: true, Note: func(text string) { notes = append(notes, text) },
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { s.Close() })
		if _, err := simulate(s, 1, time.Second, "none"); (err != nil) != (want != nil) || !slices.Equal(notes, want) {
			t.Errorf("the error is %v, and the notes are %q, for:\n%s", err, notes, text)
		}
	}
}

// expectRefusal checks that Load refuses a simulated project with a text, and accepts it if x-lab.ignore has a name. The
// compose file must end in x-lab.
func expectRefusal(t *testing.T, files map[string]string, want, name string) {
	t.Helper()
	_, err := Load(t.Context(), []string{withBinaries(t, files)}, Options{Simulated: true})
	if !errors.As(err, new(*labs.Invalid)) {
		t.Fatalf("got the error %v for:\n%s", err, files["compose.yaml"])
	}
	expectText(t, err.Error(), want, "or add "+name+" to x-lab.ignore")
	files["compose.yaml"] += "  ignore: [" + name + "]\n"
	loadSimulated(t, "", files)
}

func TestSettingThatTheSimulatorCannotApplyIsRefusedUnlessIgnored(t *testing.T) {
	const networks = "\nnetworks: {front: {}, back: {}}"
	for name, services := range map[string]string{
		"read_only":      "a: {command: server, read_only: true}",
		"user":           "a: {command: server, user: nobody}",
		"post_start":     "a: {command: server, post_start: [{command: server}]}",
		"sysctls":        "a: {command: server, sysctls: {net.ipv4.tcp_retries2: 3}}",
		"tmpfs.size":     "a: {command: server, tmpfs: ['/t:size=1m']}",
		"shared-folders": "a: {command: server, scale: 2, volumes: ['./data:/data']}",
		"networks":       "a: {command: server, networks: [front]}\n  b: {command: server, networks: [back]}" + networks,
	} {
		files := map[string]string{"compose.yaml": "services:\n  " + services + setClient}
		expectRefusal(t, files, "compose.yaml:2: services.a.", name)
	}
	files := map[string]string{"compose.yaml": "services: {a: {command: server}}" + setClient + "  upgrade: db:2\n"}
	expectRefusal(t, files, "compose.yaml:7: x-lab.upgrade: ", "upgrade")
}

func TestOrdinarySettingsRunInTheSimulator(t *testing.T) {
	_, notes := loadSimulated(t, strings.Join([]string{
		"services:",
		"  a: {command: server, networks: [front], cpus: 1, tty: true, cap_add: [IPC_LOCK], shm_size: 1g, user: root}",
		"  b: {x-lab-go: bin/server, networks: [back], sysctls: {net.core.somaxconn: 1024}, ulimits: {memlock: -1}}",
		"networks: {front: {}, back: {}}",
	}, "\n")+setClient, nil)
	if len(notes) > 0 {
		t.Errorf("the notes are %q", notes)
	}
}
