package edge

import (
	"fmt"
	"slices"

	"faultlab/nodes/pack"
)

// A World is what core decides and every PoP knows: the whole of it, or what has changed after an index.
type World struct {
	Index    uint64              `json:"index"`         // of the last change that is in it
	Of       uint64              `json:"of,omitempty"`  // the last change of the whole that it was taken from
	Sum      uint64              `json:"sum,omitempty"` // of all there is, if there is no more: see sum
	Values   map[string]Value    `json:"values,omitempty"`
	Releases map[string]Release  `json:"releases,omitempty"` // in force, by tenant
	Places   map[string]Place    `json:"places,omitempty"`   // of objects that have moved
	Drained  map[string]Withdraw `json:"drained,omitempty"`
}

type (
	// Value is one of the store, by tenant and key.
	Value struct {
		Text string `json:"text"`
		At   uint64 `json:"at"`
	}
	// Release is a tenant's module.
	Release struct {
		Version uint64 `json:"version"`
		Wasm    []byte `json:"wasm"`
		Test    string `json:"test"`
		At      uint64 `json:"at"`
	}
	// Place is where an object lives, and how often it had moved by then.
	Place struct {
		Region string `json:"region"`
		Epoch  uint64 `json:"epoch"`
		At     uint64 `json:"at"`
	}
	// Withdraw says whether a PoP takes no users.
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

// pageMost is how many changes a PoP is told of at a time.
const pageMost = 8

// more says whether the whole that it was taken from has later changes.
func (w *World) more() bool { return w.Index < w.Of }

// since is what has changed after an index, the oldest changes first if they are many. All of it if that is 0.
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

// take adds what has changed. Nobody may hold on to the maps of w.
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

// each calls do with all that is in a World, and the number of its last change.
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

// sum is what a World adds up to. Whoever has all changes up to the same one has the same sum.
func (w *World) sum() (sum uint64) {
	each(w, func(what string, at uint64) { sum += pack.Hash(fmt.Sprint(what, " ", at)) })
	return sum
}
