package regression

import (
	"testing"

	"faultlab/labs"
)

func TestARegressionKeepsAFirstStartThatTheFailedRunMayHaveHad(t *testing.T) {
	const reusesVolumes = `{"simulated": true, "initialized_disks": true, "knobs": [{"name": "page"}]}`
	for _, c := range []struct {
		name, description string
		seed              uint64
		knobs             map[string]int64
		initialized       bool
	}{
		{"initialized volumes", reusesVolumes, 2, nil, true},
		{"a seed with a first start", reusesVolumes, 6, nil, false},
		{"a knob of the services", reusesVolumes, 2, map[string]int64{"page": 8}, false},
		{"a knob of the requests", reusesVolumes, 2, map[string]int64{"requests-keys": 8}, true},
		{"a run of an earlier version", `{"simulated": true}`, 2, nil, false},
		{"containers", `{}`, 2, nil, false},
	} {
		var run labs.Run
		run.Options.Seed = c.seed
		run.Topology.Knobs = c.knobs
		var r File
		r.AddCompose("bug.yaml", labs.Lab{Description: []byte(c.description)}, &run)
		if r.InitializedDisks != c.initialized {
			t.Errorf("%s: initialized_disks is %v", c.name, r.InitializedDisks)
		}
	}
}
