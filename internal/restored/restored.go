// Package restored lets tests start simulated nodes on stored disks.
package restored

import "faultlab/nodes"

// System returns s with nodes that copy their logs from disk when they start, and then boot as after a restart.
func System(s nodes.System, disk func(nodes.ID) []nodes.StoredLog) nodes.System {
	newNode := s.New
	s.New = func(bug string) nodes.Node { return node{newNode(bug), disk} }
	return s
}

type node struct {
	nodes.Node
	disk func(nodes.ID) []nodes.StoredLog
}

// restartEnv is an Env that reports every boot as a restart.
type restartEnv struct{ nodes.Env }

func (restartEnv) Boot() nodes.Boot { return nodes.Restart }

func (n node) Start(env nodes.Env) {
	for _, l := range n.disk(env.ID()) {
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
	n.Node.Start(restartEnv{env})
}
