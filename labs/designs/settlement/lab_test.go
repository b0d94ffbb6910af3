package settlement_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	design "faultlab/nodes/designs/settlement"
)

var trial = labstest.Trial{
	Lab: settlement.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

// The bugs that clients can observe are caught without the events of nodes.
func TestEveryKnownBugIsCaught(t *testing.T) {
	blind := trial
	blind.Lab.Guarantees = func(top nodes.Topology) []labs.Guarantee {
		all := trial.Lab.Guarantees(top)
		var full, stripped *history.History
		for i, g := range all {
			if g.Tier == labs.TierGuarantee {
				all[i].Checker = checker.Func(func(h *history.History) history.Result {
					if full != h {
						full, stripped = h, withoutEvents(h)
					}
					return g.Checker.Check(stripped)
				})
			}
		}
		return all
	}
	blind.Bugs(t)
}

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"L1", "L2", "L3", "L4", "L5", "L7", "L8", "L9", "L10", "L11", "L12", "L13", "L14", "L16", "L29", "R1"}
	trial.Holds(t, func(id string, _ labstest.Case) bool { return slices.Contains(always, id) })
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition", "power-loss", "wipe:zone", "disk", "ops", "duplicate-submit", "client-crash"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 40 * time.Second, Nemesis: faults}, "settlement: a payment was driven on after silence")
}

// Whichever leader crashes at whichever step of a cross-shard payment, all legs or none are posted, and no funds stay
// reserved. The test runs every plan in plans/.
func TestGuaranteesHoldUnderEveryPlan(t *testing.T) {
	plans, err := filepath.Glob("plans/*.yaml")
	if err != nil || len(plans) < 10 {
		t.Fatal(plans, err)
	}
	seeds := uint64(2)
	if testing.Short() {
		seeds = 1
	}
	for _, path := range plans {
		t.Run(strings.TrimSuffix(filepath.Base(path), ".yaml"), func(t *testing.T) {
			t.Parallel()
			data, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			plan, err := nemesis.ReadPlan(bytes.NewReader(data))
			if err != nil {
				t.Fatal(err)
			}
			for seed := uint64(1); seed <= seeds; seed++ {
				run := trial.Do(t, labs.Options{Seed: seed, Plan: plan, Time: 35 * time.Second})
				if run.Verdict != history.Pass { // so every fault took effect
					t.Errorf("seed %d: %v %s", seed, run.Verdict, run.Reason)
				}
				for _, j := range run.Judged {
					if j.Verdict > history.Pass || slices.Contains([]string{"L2", "L11", "L13"}, j.ID) && j.Verdict == history.NotJudged {
						t.Errorf("seed %d: %s %v: %s", seed, j.ID, j.Verdict, j.Reason)
					}
				}
			}
		})
	}
}

// Both disks of one cloud are wiped at once. No acknowledged payment is lost, and clients outside the cloud are still
// served.
func TestCloudOutageLosesNoData(t *testing.T) {
	judged := map[string]int{}
	for seed := uint64(1); seed <= 3; seed++ {
		run := trial.Do(t, labs.Options{Seed: seed, Nemesis: []string{"wipe:zone"}})
		for _, j := range run.Judged {
			if j.Verdict > history.Pass {
				t.Errorf("seed %d: %s %v: %s", seed, j.ID, j.Verdict, j.Reason)
			}
			if j.Verdict == history.Pass {
				judged[j.ID]++
			}
		}
	}
	for _, id := range []string{"L6", "L7", "L26", "A2"} {
		if judged[id] == 0 {
			t.Errorf("%s was never judged", id)
		}
	}
}

// The audit passes on a run's saved disks, including compacted logs. If any byte of the ledger's files is changed, the
// audit fails and names the location, even if the file's checksum was recomputed.
func TestTheAuditFindsEveryChangedByte(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 5, Nemesis: []string{"wipe", "ops:compact"}})
	dir, err := run.Save(filepath.Join(t.TempDir(), "run"), labs.Origin{}, settlement.Lab().System, nil)
	if err != nil {
		t.Fatal(err)
	}
	var disks []labs.Disk
	for _, id := range run.Topology.IDs() {
		logs, err := sim.ReadDisk(labs.DiskFolder(dir, id))
		if err != nil {
			t.Fatal(err)
		}
		disks = append(disks, labs.Disk{Node: id, Logs: logs})
	}
	audited := func(disks []labs.Disk) history.Result {
		again := *run
		again.Judged = nil
		again.Audit(settlement.Lab(), disks)
		return again.Judged[0].Result
	}
	if r := audited(disks); r.Verdict != history.Pass {
		t.Fatal(r.Verdict, r.Reason)
	}
	kinds := map[string]int{}
	other := t.TempDir()
	layout := design.NewLayout(run.Topology)
	for i, l := range disks[0].Logs { // those of the other nodes are alike
		shard, part, dotted := strings.Cut(l.Name, ".")
		if !dotted || layout.Shard(shard) == nil { // a Raft log, or the node's record of the cluster
			continue
		}
		if part != "blocks" && part != "base" {
			part = "entries"
		}
		file, err := os.ReadFile(filepath.Join(labs.DiskFolder(dir, disks[0].Node), l.File))
		if err != nil {
			t.Fatal(err)
		}
		changed := func(at int, repaired bool) {
			data := slices.Clone(file)
			data[at] ^= 0x20
			if repaired {
				rechecked(data, at)
			}
			if err := os.WriteFile(filepath.Join(other, l.File), data, 0o666); err != nil {
				t.Fatal(err)
			}
			defer os.Remove(filepath.Join(other, l.File))
			logs, err := sim.ReadDisk(other)
			if err != nil || len(logs) != 1 {
				t.Fatal(err, logs)
			}
			var some []labs.Disk // the logs of that shard
			for _, d := range disks {
				d.Logs = slices.DeleteFunc(slices.Clone(d.Logs), func(l nodes.StoredLog) bool { return !strings.HasPrefix(l.Name, shard+".") })
				some = append(some, d)
			}
			at = slices.IndexFunc(some[0].Logs, func(other nodes.StoredLog) bool { return other.Name == l.Name })
			some[0].Logs[at] = logs[0]
			r := audited(some)
			if named := fmt.Sprintf("of %s, in nodes/%s/disk/%s: ", shard, disks[0].Node, l.File); r.Verdict != history.Fail || !strings.Contains(r.Reason, named) {
				t.Errorf("with a changed byte in log %d (%s), the audit is %v, want a failure that names the file: %s", i, l.File, r.Verdict, r.Reason)
			}
			kinds[part]++
		}
		step := max(1, len(file)/3)
		for at := 3; at < len(file); at += step {
			changed(at, false)
			if at > 40 {
				changed(at, true)
			}
		}
	}
	if kinds["entries"] < 20 || kinds["blocks"] < 10 || kinds["base"] < 1 {
		t.Errorf("too few logs of some kind were corrupted: %v", kinds)
	}
}

// rechecked recomputes the checksum of the frame that holds a given byte, in a log file saved by the simulator.
func rechecked(file []byte, changed int) {
	for at := 20; at < len(file); {
		n := int(binary.LittleEndian.Uint32(file[at:]))
		end := at + 17 + n
		if end > len(file) || n < 0 {
			return
		}
		if at <= changed && changed < end {
			if changed >= at+8 {
				binary.LittleEndian.PutUint32(file[at+4:], crc32.Checksum(file[at+8:end], crc32.MakeTable(crc32.Castagnoli)))
			}
			return
		}
		at = end
	}
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/settlement", map[string]string{
		"settlement: a key came twice in the log":                      "a leader has applied all that is in the log before it proposes",
		"settlement: a replica halted, since nobody has what it lacks": "no more than two of six replicas are harmed at once",
		"settlement: an acknowledgement waited for a second cloud":     "four of six nodes stand in two clouds at least",
		"settlement: another replica sent what does not fit":           "a replica reads entries back before it sends them",
		"replicated: a duplicate was answered from the session":        "requests have ids, and no sessions of package replicated",
		"replicated: a straggler was refused":                          "requests have ids, and no sessions of package replicated",
		"replicated: a replica that differed was stopped":              "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others":      "nothing changes a replica's memory",
		"replicated: members were changed by an administrator":         "the lab has no membership fault",
		"replicated: requests shared an entry":                         "each command has an entry of its own",
	})
}
