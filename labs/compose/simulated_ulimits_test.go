//go:build linux && (amd64 || arm64)

package compose

import (
	"maps"
	"strings"
	"testing"

	"faultlab/labs/compose/internal/file"
	"faultlab/nodes/cluster/gosim"
)

func TestUlimitsReachTheSimulatedProgramOrGetANoteOrAnError(t *testing.T) {
	plan := func(ulimits string) (limits map[string]gosim.Ulimit, notes string, err error) {
		name := projectWith(t, "services: {a: {image: redis, ulimits: "+ulimits+"}}"+setClient)
		f, err := file.Load(t.Context(), []string{name}, file.Options{Simulated: true})
		if err != nil {
			t.Fatal(err)
		}
		s := &System{file: f, simulation: &simulation{}, options: Options{Note: func(text string) { notes += text }}}
		if err := s.planServices(); err != nil {
			return nil, "", err
		}
		s.noteIgnoredKeys()
		return s.simulation.services[0].Program.Ulimits, notes, nil
	}
	limits, notes, err := plan("{nofile: {soft: 30, hard: 40}, memlock: -1}")
	want := map[string]gosim.Ulimit{"nofile": {Soft: 30, Hard: 40}, "memlock": {Soft: -1, Hard: -1}}
	if !maps.Equal(limits, want) || notes != "" || err != nil {
		t.Errorf("the limits are %v, with the notes %q and the error %v", limits, notes, err)
	}
	if _, notes, _ := plan("{nproc: 10}"); !strings.Contains(notes, "ulimits.nproc") {
		t.Errorf("a limit that is not enforced has the notes %q", notes)
	}
	for _, wrong := range []string{"{files: 10}", "{nofile: {soft: 2, hard: 1}}", "{nofile: -2}"} {
		if _, _, err := plan(wrong); err == nil || !strings.Contains(err.Error(), "services.a.ulimits") {
			t.Errorf("%s: the error is %v", wrong, err)
		}
	}
}
