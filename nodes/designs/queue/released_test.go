package queue

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"faultlab/nodes/nodestest"
)

// The queue starts from disks written by the first released version, and reads all their log entries and snapshots.
func TestQueueRecoversFromDisksOfFirstRelease(t *testing.T) {
	for _, run := range nodestest.Released(t, "queue") {
		w := worldOf(t, nodestest.Heirs(System(), run), "", 1)
		w.inherits(run)
		if w.reached["replicated: a snapshot was asked for"] == 0 {
			t.Error("no snapshot replaced the entries that carry no settings")
		}
		for i := range uint64(20) {
			until[SendOK](w, "A", 3*time.Second, Send{Home: "A", Key: "cat", Producer: "heir", Number: i + 1, Values: []string{"v"}})
		}
		w.run(time.Second)
		w.alike("A")
		must(t, w.c.Close())
	}
}

// inherits checks that a saved run's acknowledged records are at the same offsets, and that shards have the same
// checksums.
func (w *world) inherits(run string) {
	t := w.t
	records := map[Shard]map[uint64]Record{}
	for _, home := range w.top.Regions() {
		for _, s := range until[Described](w, home, 10*time.Second, Describe{home}).Shards {
			records[s.Shard] = map[uint64]Record{}
			for _, r := range w.whole(home, s, nil) {
				records[s.Shard][r.Seq] = r
			}
		}
	}
	sends, sums := 0, 0
	eachLine(t, filepath.Join(run, "history.jsonl"), func(line []byte) {
		var op struct {
			In  Send   `json:"in"`
			Out SendOK `json:"out"`
		}
		if !bytes.Contains(line, []byte(`"type":"send_ok"`)) {
			return
		}
		must(t, json.Unmarshal(line, &op))
		for i, v := range op.In.Values {
			seq := op.Out.Seq + uint64(i)
			want := Record{seq, op.In.Producer, op.In.Number + uint64(i), op.In.Key, v}
			if got := records[op.Out.Shard][seq]; got != want {
				t.Errorf("place %d of %v held %v, and holds %v", seq, op.Out.Shard, want, got)
			}
		}
		sends++
	})
	eachLine(t, filepath.Join(run, "events.jsonl"), func(line []byte) {
		var e struct{ Event Prefix }
		if !bytes.Contains(line, []byte(`"type":"prefix"`)) {
			return
		}
		must(t, json.Unmarshal(line, &e))
		if sum, again := w.sums[Cursor{Shard: e.Event.Shard, Seq: e.Event.Seq}]; again && sum != e.Event.Sum {
			t.Errorf("up to %d %v came to %x, and comes to %x", e.Event.Seq, e.Event.Shard, e.Event.Sum, sum)
		} else if again {
			sums++
		}
	})
	if sends < 100 || sums == 0 {
		t.Errorf("only %d sends and %d sums could be compared", sends, sums)
	}
}

func eachLine(t *testing.T, path string, do func(line []byte)) {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	for line := range bytes.Lines(text) {
		do(line)
	}
}
