package nodestest

import (
	"os/exec"
	"path/filepath"
	"testing"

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
	begin := s.New
	s.New = func(bug string) nodes.Node { return restoredNode{begin(bug), run} }
	return s
}

type restoredNode struct {
	nodes.Node
	run string
}

// restartEnv is an Env that reports every boot as a restart.
type restartEnv struct{ nodes.Env }

func (restartEnv) Boot() nodes.Boot { return nodes.Restart }

func (h restoredNode) Start(env nodes.Env) {
	logs, _ := sim.ReadDisk(filepath.Join(h.run, "nodes", string(env.ID()), "disk")) // a service has none
	for _, l := range logs {
		to := env.Disk().Log(l.Name)
		for range l.First - 1 {
			to.Append([]byte{0})
		}
		if l.Snapshot != nil {
			to.Snapshot(l.First-1, l.Snapshot)
		}
		for _, r := range l.Records {
			to.Append(r)
		}
	}
	env.Disk().Sync()
	h.Node.Start(restartEnv{env})
}
