package analytics

import (
	"slices"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
)

const pullMost = 64 // answers at once

// A warehouse has the answers that consumers were given, those of other nodes too: each node asks the others in turn.
type warehouse struct {
	life  uint64 // of this shelf: another one may lack what was here
	shelf []Kept
	has   map[string]bool
	seen  map[nodes.ID]Pull // what to ask another one for
	disk  nodes.Log
}

func (w *warehouse) open(env nodes.Env) {
	w.life, w.has, w.seen, w.disk = env.Rand().Uint64(), map[string]bool{}, map[nodes.ID]Pull{}, env.Disk().Log("warehouse")
	_, first, records, err := w.disk.Read()
	if err != nil {
		env.Logf("some answers are lost, and fetched again: %v", err)
		w.disk.Snapshot(first+uint64(len(records))-1, nil)
		return
	}
	for _, data := range records {
		var k Kept
		must(cbor.Unmarshal(data, &k)) // checksummed below us
		w.has[k.ID] = true
		w.shelf = append(w.shelf, k)
	}
}

// keep takes an answer in, once. What power loss takes is fetched again.
func (w *warehouse) keep(k Kept) {
	if w.has[k.ID] {
		return
	}
	w.has[k.ID] = true
	w.shelf = append(w.shelf, k)
	data, err := cbor.Marshal(k)
	must(err)
	w.disk.Append(data)
}

func (w *warehouse) of(b Dashboard) (all []Kept) {
	for _, k := range w.shelf {
		if k.Consumer == b.Consumer && (b.Metric == "" || b.Metric == k.Metric) {
			all = append(all, k)
		}
	}
	return all
}

// give answers Pull. Who has seen another shelf begins with this one.
func (w *warehouse) give(b Pull, window int) Pulled {
	from := b.From
	if b.Life != w.life {
		from = 0
	}
	return Pulled{Pull{w.life, from}, slices.Clone(w.shelf[from:min(len(w.shelf), from+pullMost)]), window}
}

func (w *warehouse) take(from nodes.ID, b Pulled) {
	for _, k := range b.Answers {
		w.keep(k)
	}
	w.seen[from] = Pull{b.Life, b.From + len(b.Answers)}
}
