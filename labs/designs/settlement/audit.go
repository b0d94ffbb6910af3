package settlement

import (
	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/checker/merkle"
	"faultlab/labs"
	s "faultlab/nodes/designs/settlement"
)

// saved returns the audit of the replicas' disks.
func saved() labs.Audit {
	return labs.Audit{
		ID: "F1", Name: "saved-disks",
		Statement: "The ledger entries on the saved disks are intact. They match the signed blocks, the other " +
			"replicas, the ledger's rules, and the Merkle roots and receipts that clients got.",
		Check: audit,
	}
}

// audit judges the disks that a run left: each by itself, against each other, and against the replies that clients got.
func audit(run *labs.Run, disks []labs.Disk) history.Result {
	h := run.History
	var stored []*ledger.Stored
	for _, d := range disks {
		for _, l := range d.Logs {
			stored = append(stored, &ledger.Stored{Node: string(d.Node), Log: l.Name, File: "nodes/" + string(d.Node) + "/disk/" + l.File, Snapshot: l.Snapshot, Records: l.Records, Damage: l.Damage})
		}
	}
	a := ledgerConfig(s.TuningOf(run.Topology)).Disks(stored)
	if len(a.Nodes) == 0 {
		return history.Doubted("no disk has any file of the ledger")
	}
	if len(a.Faults) > 0 {
		more := ""
		if n := len(a.Faults); n > 1 {
			more = " (and more)"
		}
		r := history.Refuted(nil, "%s%s", a.Faults[0], more)
		var all []string
		for _, f := range a.Faults[:min(20, len(a.Faults))] {
			all = append(all, f.String())
		}
		r.Evidence = map[string]any{"faults": all}
		return r
	}
	heads := 0
	for i := range h.Ops {
		var given []s.Head
		switch out := h.Ops[i].Out.(type) {
		case s.Head:
			given = append(given, out)
		case s.Receipt:
			given = append(given, out.Head)
			if e := a.Book.Logs[out.Entry.Shard].At(out.Entry.Index); e != nil && e.Leaf != leafOf(&out.Entry) {
				return byClient(&h.Ops[i], "got a receipt for entry %d of shard %s, but the disks have a different entry there: %s",
					e.Index, e.Shard, entryText(e))
			}
		case s.Proof:
			given = append(given, out.Head)
		case s.Statement:
			given = append(given, out.Head)
		case s.Entries:
			given = append(given, out.Head)
		case s.Consistency:
			given = append(given, out.Old, out.New)
		}
		for _, head := range given {
			root, known := a.Root(head.Shard, head.Size)
			if head.Size > 0 && (!known || root != ledger.Hash(head.Root)) {
				return byClient(&h.Ops[i], "got a Merkle root of shard %s at log size %d, but the entries on the disks do not have that root", head.Shard, head.Size)
			}
			heads++
		}
	}
	var total uint64
	for _, n := range a.Entries {
		total += n
	}
	return history.Passed("read %d replicas with %d entries and %d blocks: all %d entries of %d shards are intact and "+
		"match %d signed tree heads that clients got",
		len(a.Nodes), a.Read, a.Blocks, total, len(a.Entries), heads)
}

func leafOf(e *s.Entry) ledger.Hash { return merkle.Leaf(entryOf(e).Canonical()) }
