package multimaster

import "github.com/google/btree"

const treeDegree = 16

// A table is an ordered map with string keys.
type table[V any] struct{ *btree.BTreeG[entry[V]] }

type entry[V any] struct {
	key   string
	value *V
}

func newTable[V any]() table[V] {
	return table[V]{btree.NewG(treeDegree, func(a, b entry[V]) bool { return a.key < b.key })}
}

// get returns the entry of a key. Its value is nil if the key is absent.
func (t table[V]) get(key string) entry[V] {
	e, _ := t.Get(entry[V]{key: key})
	return e
}

// set stores a value, and returns the previous value or nil.
func (t table[V]) set(key string, value *V) *V {
	old, _ := t.ReplaceOrInsert(entry[V]{key, value})
	return old.value
}

// from iterates over the entries from a key on.
func (t table[V]) from(key string) func(yield func(string, *V) bool) {
	return func(yield func(string, *V) bool) {
		t.AscendGreaterOrEqual(entry[V]{key: key}, func(e entry[V]) bool { return yield(e.key, e.value) })
	}
}

// clone returns a copy in constant time. Both tables point to the same values.
func (t table[V]) clone() table[V] { return table[V]{t.Clone()} }
