package labs

import (
	"io/fs"

	"faultlab/checker/history"
	"faultlab/labs/internal/offline"
	"faultlab/nodes"
)

// An Audit checks the saved disks of the nodes for problems that the history cannot show, because no client observed them. lab
// check RUN prints its verdict beside those of the guarantees.
type Audit struct {
	ID        string // "F1"
	Name      string // "replays-offline"
	Statement string // one precise sentence
	// Check is not called for third-party nodes, whose file format is unknown. It must tolerate files that were edited.
	Check func(run *Run, disks []Disk) history.Result
}

// A Disk is the saved disk of one node: its files, and the logs that the runtime decoded from them.
type Disk struct {
	Node  nodes.ID
	Files fs.FS
	Logs  []nodes.StoredLog
}

// Audit runs the lab's audits on the disks, and adds the results to Judged and Verdict.
func (run *Run) Audit(lab Lab, disks []Disk) {
	audited := *run
	audited.Topology = run.weakestTopology(lab)
	for _, a := range lab.Audits {
		r := history.Skipped("the run folder has no copy of the nodes' disks")
		if run.Options.thirdParty() {
			r = history.Skipped("the file format of third-party nodes is unknown")
		} else if len(disks) > 0 {
			r = a.Check(&audited, disks)
		}
		g := Guarantee{ID: a.ID, Name: a.Name, Statement: a.Statement}
		g.Tier = run.Options.Tier(g)
		run.record(g, r)
	}
}

// Replayed boots one node in isolation from a saved disk, and returns the events that it emits while it recovers from its logs.
// Its messages are dropped. Replayed returns an error if the node panics.
func Replayed(system nodes.System, bug string, t nodes.Topology, d Disk) (events []any, err error) {
	return offline.Boot(system, bug, t, d.Node, d.Logs)
}
