package nodestest

import (
	"os/exec"
	"path/filepath"
	"testing"

	"faultlab/internal/restored"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// Released unpacks the saved runs that the first released version made of a design, and returns their folders. It skips
// the test if the archive of runs is not next to this repository.
func Released(t *testing.T, lab string) (runs []string) {
	t.Helper()
	dir := t.TempDir()
	if out, err := exec.Command("tar", "xJf", "../../../../shared/released/86229c4-runs.tar.xz", "-C", dir).CombinedOutput(); err != nil {
		t.Skipf("cannot unpack the first release's runs, whose archive must be next to this repository: %v %s", err, out)
	}
	runs, _ = filepath.Glob(filepath.Join(dir, "*", lab, "*-*"))
	if len(runs) == 0 {
		t.Fatalf("the archive holds no run of %s", lab)
	}
	return runs
}

// Heirs returns s with nodes that load their disks from the saved run when they start, and then boot as after a restart.
func Heirs(s nodes.System, run string) nodes.System {
	return restored.System(s, func(id nodes.ID) []nodes.StoredLog {
		logs, _ := sim.ReadDisk(filepath.Join(run, "nodes", string(id), "disk")) // a service has none
		return logs
	})
}
