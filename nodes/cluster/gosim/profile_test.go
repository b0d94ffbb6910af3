//go:build linux && (amd64 || arm64)

package gosim

import (
	"errors"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

func TestSavedProfileIsKeptIfTheHostCanSimulateIt(t *testing.T) {
	for i, test := range []struct {
		saved *Profile
		arch  string
		hasV3 bool
		want  Profile
	}{
		{nil, "amd64", true, kernel.X86V3},
		{nil, "amd64", false, kernel.X86V2},
		{nil, "arm64", false, kernel.ArmV8},
		{new(kernel.Original), "amd64", true, kernel.Original},
		{new(kernel.X86V2), "amd64", true, kernel.X86V2},
		{new(kernel.X86V3), "amd64", false, kernel.X86V2},
		{new(kernel.X86V2), "arm64", false, kernel.ArmV8},
	} {
		if got, err := chooseProfile(test.saved, test.arch, test.hasV3); got != test.want || err != nil {
			t.Errorf("case %d: got %q and %v, want %q", i, got, err, test.want)
		}
	}
	if _, err := ChooseProfile(new(Profile("x86-64-v3/3"))); err == nil {
		t.Error("an unknown profile was accepted")
	}
}

// expectOn runs the service n1 to its end on a machine with a profile, and checks its output.
func expectOn(t *testing.T, profile Profile, s Service, want ...string) *testCluster {
	t.Helper()
	c := startWith(t, nodes.Spec{Seed: 1}, Options{Profile: profile}, s)
	c.runToExit("n1")
	for _, text := range want {
		c.expect("n1", text)
	}
	return c
}

func TestAVXStateIsPreservedAndHidesTheHost(t *testing.T) {
	if best, _ := ChooseProfile(nil); best != kernel.X86V3 {
		t.Skip("this test needs an x86-64-v3 processor")
	}
	expectOn(t, kernel.X86V3, guest(t, "avx"), "v3: 1", "handler: 1", "thread: 1", "indexed: 1", "enabled 7, in use 6")
	expectOn(t, kernel.X86V2, guest(t, "avx"), "v3: 0")
	expectOn(t, kernel.Original, guest(t, "avx"), "v3: 0")
}

func TestOnlyNewProfilesPassStartUpChecks(t *testing.T) {
	best, _ := ChooseProfile(nil)
	expectOn(t, best, guest(t, "auxv"), "file: 1", "prctl: 1")
	expectOn(t, kernel.Original, guest(t, "auxv"), "file: 0", "prctl: 0")

	script := ordinary("n1", "sh", "-c", `cat /proc/sys/vm/max_map_count /proc/1/stat /proc/1/status
		exec >/dev/null; cd /proc; echo logged >1/fd/1`)
	expectOn(t, best, script, "1048576", "1 (docker-init) S 0", "logged")
	missing := expectOn(t, kernel.Original, script, "30000").Missing("n1")
	if !slices.Equal(missing, []string{"/proc/1/fd/1", "/proc/1/stat", "/proc/1/status"}) {
		t.Errorf("missing: %q", missing)
	}
}

func TestProcessOneIsReplacedAfterPowerLoss(t *testing.T) {
	best, _ := ChooseProfile(nil)
	s := ordinary("n1", "sh", "-c", "printf booted >/proc/1/fd/1; echo; sleep 9")
	s.Program.User = "nobody"
	c := startWith(t, nodes.Spec{Seed: 1}, Options{Profile: best}, s)
	c.runFor(time.Second)
	c.must(errors.Join(c.PowerLoss(t.Context(), []nodes.ID{"n1"}), c.Boot(t.Context(), "n1")))
	clear(c.logs)
	c.runFor(time.Second)
	c.expect("n1", "booted")
}
