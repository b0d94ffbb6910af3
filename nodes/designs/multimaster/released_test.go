package multimaster

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes/nodestest"
)

// The store starts from disks written by the first released version. Each list still starts with the values that
// clients read, and accepts appends.
func TestStoreRecoversFromDisksOfFirstRelease(t *testing.T) {
	for _, run := range nodestest.Released(t, "multi-master") {
		w := worldOf(t, nodestest.Heirs(System(), run), "", 1)
		lists := lastRead(t, filepath.Join(run, "history.jsonl"))
		if len(lists) < 20 {
			t.Fatalf("clients of %s have read %d lists: nothing is tested", run, len(lists))
		}
		for i, key := range slices.Sorted(maps.Keys(lists)) {
			was, heir := lists[key], Txn{Session: "heir", Number: uint64(i + 1), Ops: []Op{{F: Append, Key: key, Value: -7}}}
			w.c.Call(home, "b2", heir, time.Second, func(any, bool) {})
			w.run(time.Second)
			now := w.read(key)[0].List
			if len(now) <= len(was) || fmt.Sprint(now[:len(was)]) != fmt.Sprint(was) || now[len(now)-1] != -7 {
				t.Errorf("%s held %v, and -7 was appended: now it holds %v", key, was, now)
			}
		}
		if len(w.strays) > 0 {
			t.Errorf("%v were found to differ", w.strays)
		}
		must(t, w.c.Close())
	}
}

// lastRead is the longest list that clients have read at each key.
func lastRead(t *testing.T, history string) map[string][]int64 {
	text, err := os.ReadFile(history)
	must(t, err)
	lists := map[string][]int64{}
	for line := range strings.Lines(string(text)) {
		var op struct {
			In  Txn   `json:"in"`
			Out TxnOK `json:"out"`
		}
		must(t, json.Unmarshal([]byte(line), &op))
		for i, r := range op.Out.Results {
			if key := op.In.Ops[i].Key; op.In.Ops[i].F == Read && len(r.List) > len(lists[key]) {
				lists[key] = r.List
			}
		}
	}
	return lists
}
