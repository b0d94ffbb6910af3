package cli

import (
	"testing"

	"faultlab/cmd/internal/runspec"
	"faultlab/labs/designs"
	"faultlab/nodes/cluster/gosim"
)

func TestProgramRunsInTheSimulatorIfItsFaultsNeedThat(t *testing.T) {
	if err := gosim.OrdinaryAvailable(); err != nil {
		t.Skip(err)
	}
	stage, err := designs.Labs()[0].Stage(1)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ flag, value, on, diskModel string }{
		{"nemesis", "all", onSim, "strict"},
		{"nemesis", "kill,power-loss:one", onSim, "strict"},
		{"nemesis", "kill", onProcess, ""},
		{"nemesis", "none", onProcess, ""},
		{"on", onProcess, onProcess, ""},
		{"disk-model", "ext4", onSim, "ext4"},
	} {
		f := runFlags{Spec: runspec.Default()}
		f.Bin = "sh"
		if err := f.Parse(c.flag, c.value); err != nil {
			t.Fatal(err)
		}
		if f.defaultsOfProgram(stage); f.On != c.on || f.DiskModel != c.diskModel {
			t.Errorf("--%s %s: the runtime is %q, and the disk model %q", c.flag, c.value, f.On, f.DiskModel)
		}
	}
}
