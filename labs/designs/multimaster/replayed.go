package multimaster

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
)

// replays returns the audit that execution is deterministic. Replaying a replica's snapshot and log on a fresh node must
// reproduce the states that the replicas reported during the run.
func replays() labs.Audit {
	return labs.Audit{
		ID: "F1", Name: "replays-offline",
		Statement: "Replaying the snapshot and log on any replica's disk reproduces the states that replicas reported during the run.",
		Check: func(run *labs.Run, disks []labs.Disk) history.Result {
			type place struct {
				group string
				index uint64
			}
			said := map[place]history.Event{}
			changed := flippings(run.History, newPlaces(run.Topology).Find)
			for i := range run.History.Events {
				e := run.History.Events[i]
				if d, ok := e.Event.(mm.Digest); ok && !harmed(changed, &e, d.Group) {
					if _, known := said[place{d.Group, d.Index}]; !known {
						said[place{d.Group, d.Index}] = e
					}
				}
			}
			compared, logs := 0, 0
			for _, disk := range disks {
				for _, l := range disk.Logs {
					logs++
					if l.Damage != nil {
						return history.Refuted(nil, "the log of group %s on node %s, in nodes/%s/disk/%s, is corrupt: %v",
							l.Name, disk.Node, disk.Node, l.File, l.Damage)
					}
				}
				events, err := labs.Replayed(mm.System(), run.Options.Bug, run.Topology, disk)
				if err != nil {
					return history.Refuted(nil, "the disk of node %s: %v", disk.Node, err)
				}
				for _, e := range events {
					d, ok := e.(mm.Digest)
					if !ok {
						continue
					}
					if then, known := said[place{d.Group, d.Index}]; known {
						compared++
						if was := then.Event.(mm.Digest); was.Sum != d.Sum {
							return history.Refuted(nil, "replaying the log of group %s on node %s gives the digest %x at entry %d, but node %s reported %x at %s",
								d.Group, disk.Node, d.Sum, d.Index, then.Node, was.Sum, judging.Seconds(then.At))
						}
					}
				}
			}
			r := history.Passed("replaying %s of %s reproduced %s",
				plural.Count(logs, "log"), plural.Count(len(disks), "node"), plural.Count(compared, "reported digest"))
			r.Evidence = map[string]any{"nodes": len(disks), "logs": logs, "compared": compared}
			return judging.Enough(r, compared, 20, "replayed digests could be compared with reported ones")
		},
	}
}
