//go:build linux && (amd64 || arm64)

package compose

import (
	"maps"
	"strings"
	"testing"

	"faultlab/labs/compose/internal/file"
	"faultlab/nodes/cluster/gosim"
)

func TestUlimitsReachTheSimulatedProgramOrAreRefused(t *testing.T) {
	plan := func(ulimits string) (map[string]gosim.Ulimit, error) {
		name := projectWith(t, "services: {a: {image: redis, ulimits: "+ulimits+"}}"+setClient)
		f, err := file.Load(t.Context(), []string{name}, file.Options{Simulated: true})
		if err != nil {
			t.Fatal(err)
		}
		s := &System{file: f, simulation: &simulation{}}
		if err := s.planServices(); err != nil {
			return nil, err
		}
		return s.simulation.services[0].Program.Ulimits, s.checkSimulable()
	}
	limits, err := plan("{nofile: {soft: 30, hard: 40}, memlock: -1, nproc: 65535}")
	want := map[string]gosim.Ulimit{"nofile": {Soft: 30, Hard: 40}, "memlock": {Soft: -1, Hard: -1}, "nproc": {Soft: 65535, Hard: 65535}}
	if !maps.Equal(limits, want) || err != nil {
		t.Errorf("the limits are %v, with the error %v", limits, err)
	}
	for _, wrong := range []string{"{files: 10}", "{nofile: {soft: 2, hard: 1}}", "{nofile: -2}", "{nproc: 10}", "{fsize: 9999}"} {
		if _, err := plan(wrong); err == nil || !strings.Contains(err.Error(), "services.a.ulimits") {
			t.Errorf("%s: the error is %v", wrong, err)
		}
	}
}
