package analytics

import (
	"slices"

	"github.com/fxamacker/cbor/v2"

	"faultlab/nodes"
)

const pullMost = 64 // the maximum number of answers in one Pulled

// A warehouse stores the answers that consumers have received, for dashboards. Each node pulls from its peers in turn,
// so it also gets the answers that other nodes returned.
type warehouse struct {
	life  uint64 // random ID of this boot; a restart may lose answers, which invalidates the peers' positions in shelf
	shelf []Kept
	has   map[string]bool
	seen  map[nodes.ID]Pull // the next Pull to send to each peer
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
		must(cbor.Unmarshal(data, &k)) // the disk layer has verified the record's checksum
		w.has[k.ID] = true
		w.shelf = append(w.shelf, k)
	}
}

// keep stores an answer unless it is already stored. It does not sync: an answer that a power loss destroys is pulled
// from the peers again.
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

// give returns the reply to a [Pull]. The reply holds the number of the open window, and at most pullMost answers that
// start at position b.From. If b.From refers to a different boot of this node, the answers start at position 0.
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
