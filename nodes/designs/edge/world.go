package edge

import (
	"fmt"
	"slices"

	"faultlab/nodes/pack"
)

// A World is the global state that the control nodes maintain and every PoP replicates. It holds either the whole state
// or a page of changes.
type World struct {
	Index    uint64              `json:"index"`         // the index of the last change that this World includes
	Of       uint64              `json:"of,omitempty"`  // the last index of the state from which this World was taken
	Sum      uint64              `json:"sum,omitempty"` // the checksum of that whole state; set only on the last page
	Values   map[string]Value    `json:"values,omitempty"`
	Releases map[string]Release  `json:"releases,omitempty"` // the active release, by tenant
	Places   map[string]Place    `json:"places,omitempty"`   // the location of each object that has moved
	Drained  map[string]Withdraw `json:"drained,omitempty"`
}

type (
	// A Value is an entry of the key-value store. At is the index of the change that wrote it.
	Value struct {
		Text string `json:"text"`
		At   uint64 `json:"at"`
	}
	// A Release is one version of a tenant's module, with its test request.
	Release struct {
		Version uint64 `json:"version"`
		Wasm    []byte `json:"wasm"`
		Test    string `json:"test"`
		At      uint64 `json:"at"`
	}
	// A Place is the region in which an object lives. Epoch is the number of times that the object has moved.
	Place struct {
		Region string `json:"region"`
		Epoch  uint64 `json:"epoch"`
		At     uint64 `json:"at"`
	}
	// A Withdraw is a PoP's drain state. Off is true while the PoP is drained. The field Off of [Drain] has the
	// opposite meaning.
	Withdraw struct {
		Off bool   `json:"off"`
		At  uint64 `json:"at"`
	}
)

func newWorld() World {
	return World{Values: map[string]Value{}, Releases: map[string]Release{}, Places: map[string]Place{}, Drained: map[string]Withdraw{}}
}

func (v Value) at() uint64    { return v.At }
func (r Release) at() uint64  { return r.At }
func (p Place) at() uint64    { return p.At }
func (w Withdraw) at() uint64 { return w.At }

// pageMost is the maximum number of changes in one page.
const pageMost = 8

// more reports whether further pages follow w: the state from which w was taken has changes after w.Index.
func (w *World) more() bool { return w.Index < w.Of }

// since returns a page with the oldest changes that follow the given index. The page holds at most pageMost changes. If
// the index is 0, the page holds the whole state.
func (w *World) since(bug string, after uint64) World {
	if after >= w.Index {
		return World{Index: w.Index, Of: w.Index, Sum: w.sum()}
	}
	to := w.Index
	if after > 0 {
		at := changed(changed(changed(changed(nil, w.Values, after), w.Releases, after), w.Places, after), w.Drained, after)
		slices.Sort(at)
		to = at[min(len(at), pageMost)-1]
	}
	part := World{
		Index: to, Of: w.Index,
		Values: pick(w.Values, after, to), Releases: pick(w.Releases, after, to), Places: pick(w.Places, after, to), Drained: pick(w.Drained, after, to),
	}
	if bug == pageIsAll {
		part.Index = w.Index
	}
	if !part.more() {
		part.Sum = w.sum()
	}
	return part
}

// take merges the changes in part into w. It modifies the maps of w in place, so they must not be shared.
func (w *World) take(part World) {
	merge(w.Values, part.Values)
	merge(w.Releases, part.Releases)
	merge(w.Places, part.Places)
	merge(w.Drained, part.Drained)
	w.Index, w.Of = part.Index, part.Of
}

type dated interface{ at() uint64 }

func changed[T dated](list []uint64, all map[string]T, after uint64) []uint64 {
	for _, x := range all {
		if x.at() > after {
			list = append(list, x.at())
		}
	}
	return list
}

func pick[T dated](all map[string]T, after, to uint64) map[string]T {
	some := map[string]T{}
	for name, x := range all {
		if x.at() > after && x.at() <= to {
			some[name] = x
		}
	}
	return some
}

func merge[T dated](into, from map[string]T) {
	for name, x := range from {
		into[name] = x
	}
}

// each calls the callback for every entry of w. The arguments are a description of the entry and the index of the
// entry's last change.
func each(w *World, do func(what string, at uint64)) {
	for name, v := range w.Values {
		do("value "+name, v.At)
	}
	for name, r := range w.Releases {
		do("release "+name, r.At)
	}
	for name, p := range w.Places {
		do("place "+name, p.At)
	}
	for name, d := range w.Drained {
		do("pop "+name, d.At)
	}
}

// sum returns a checksum of the entries' names and indexes. Two Worlds that have all changes up to the same index have
// the same checksum.
func (w *World) sum() (sum uint64) {
	each(w, func(what string, at uint64) { sum += pack.Hash(fmt.Sprint(what, " ", at)) })
	return sum
}
