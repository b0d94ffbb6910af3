package settlement

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"faultlab/nodes/cluster/sim"
	"faultlab/nodes/nodestest"
)

// The ledger starts from disks written by the first released version, and reads all their log entries and snapshots.
func TestLedgerRecoversFromDisksOfFirstRelease(t *testing.T) {
	for _, run := range nodestest.Released(t, "settlement") {
		top := clouds()
		top.Knobs = map[string]int64{retentionPeriod.Name: retentionPeriod.Max} // so that all entries stay readable
		w := worldOf(t, nodestest.Heirs(System(), run), top, "", 1)
		before := w.logs()
		for _, shard := range w.layout.Shards {
			was := stored(t, filepath.Join(run, "nodes", "l2", "disk"), shard.Name)
			if len(was) < 100 || len(before[shard.Name]) < len(was) {
				t.Fatalf("%s had %d entries, and has %d", shard.Name, len(was), len(before[shard.Name]))
			}
			for i, data := range was {
				if !bytes.Equal(before[shard.Name][i].Canonical(), data) {
					t.Fatalf("entry %d of %s has become another", i, shard.Name)
				}
			}
		}
		same := 0
		for name, sum := range digested(t, filepath.Join(run, "events.jsonl")) {
			if now, again := w.digests[name]; again && now != sum {
				t.Errorf("after command %s the state came to %x, and comes to %x", name, sum, now)
			} else if again {
				same++
			}
		}
		if same == 0 {
			t.Error("no command was done again")
		}
		for i := range 20 {
			pay := Pay{Client: "EU1/heir", Key: fmt.Sprint(i), From: "EU1/@issue/EUR", To: "US1/heir/EUR", Amount: 1}
			if paid, ok := w.ask("l3", pay).(Paid); !ok || paid.State != Posted {
				t.Fatalf("payment %d: %+v", i, paid)
			}
		}
		if b, ok := w.ask("l4", GetBalance{"US1/heir/EUR"}).(Balance); !ok || b.Posted != 20 {
			t.Errorf("%+v after 20 payments", b)
		}
		w.run(time.Second)
		w.logs()
		must(t, w.c.Close())
	}
}

// digested returns the state checksums of a run, by shard and command.
func digested(t *testing.T, events string) map[string]uint64 {
	text, err := os.ReadFile(events)
	must(t, err)
	all := map[string]uint64{}
	for line := range bytes.Lines(text) {
		var e struct {
			Event struct {
				Type string `json:"type"`
				Digest
			} `json:"event"`
		}
		must(t, json.Unmarshal(line, &e))
		if d := e.Event; d.Type == "digest" {
			all[fmt.Sprint(d.Shard, " ", d.Index)] = d.Sum
		}
	}
	return all
}

// stored are the entries of a shard on one disk.
func stored(t *testing.T, disk, shard string) (all [][]byte) {
	logs, err := sim.ReadDisk(disk)
	must(t, err)
	for n := 0; ; n++ {
		found := false
		for _, l := range logs {
			if l.Name == fmt.Sprint(shard, ".", n) && l.Snapshot == nil {
				all, found = append(all, l.Records...), true
			}
		}
		if !found {
			return all
		}
	}
}
