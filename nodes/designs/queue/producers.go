package queue

import (
	"github.com/google/btree"

	"faultlab/nodes/pack"
)

// A producerTable holds the deduplication state of producers, in the order of their names. Its checksum, its size and a
// clone take a time that does not depend on the number of producers. The zero value is an empty table.
type producerTable struct {
	tree *btree.BTreeG[namedProducer] `inspect:"inline"`

	// The table modifies only the producers that have its version. It copies any other first, because a clone has it too.
	version uint64 `inspect:"-"`

	// sum and bytes cover all producers but those in edited.
	sum    uint64      `inspect:"-"`
	bytes  int         `inspect:"-"`
	edited []*producer `inspect:"-"`
}

type namedProducer struct {
	key   string
	value *producer
}

func (t *producerTable) len() int {
	if t.tree == nil {
		return 0
	}
	return t.tree.Len()
}

// get returns a producer, or nil. The caller must not modify it.
func (t *producerTable) get(name string) *producer {
	if t.tree == nil {
		return nil
	}
	if n := len(t.edited); n > 0 && t.edited[n-1].Name == name {
		return t.edited[n-1]
	}
	found, _ := t.tree.Get(namedProducer{key: name})
	return found.value
}

// all iterates over the producers.
func (t *producerTable) all(yield func(*producer) bool) {
	if t.tree != nil {
		t.tree.Ascend(func(p namedProducer) bool { return yield(p.value) })
	}
}

func (t *producerTable) list() []*producer {
	list := make([]*producer, 0, t.len())
	for p := range t.all {
		list = append(list, p)
	}
	return list
}

// edit returns a producer, or nil. The caller may modify it until the next call of settle.
func (t *producerTable) edit(name string) *producer {
	p := t.get(name)
	if p == nil || p.share.bytes == 0 {
		return p
	}
	t.subtract(p)
	if p.version != t.version {
		return t.add(p.clone())
	}
	p.share = share{}
	t.edited = append(t.edited, p)
	return p
}

// add adds a producer that is in no table, and returns it as edit does.
func (t *producerTable) add(p *producer) *producer {
	if t.tree == nil {
		t.tree = btree.NewWithFreeListG(16, func(a, b namedProducer) bool { return a.key < b.key },
			btree.NewFreeListG[namedProducer](0))
	}
	p.version, p.share = t.version, share{}
	t.tree.ReplaceOrInsert(namedProducer{p.Name, p})
	t.edited = append(t.edited, p)
	return p
}

func (t *producerTable) remove(name string) {
	if p := t.get(name); p != nil {
		t.settle()
		t.subtract(p)
		t.tree.Delete(namedProducer{key: name})
	}
}

// A share is a producer's part of its table's checksum and size. It is zero while the producer is edited.
type share struct {
	sum   uint64
	bytes int
}

func (t *producerTable) subtract(p *producer) {
	t.sum -= p.share.sum
	t.bytes -= p.share.bytes
}

// settle adds the edited producers to t.sum and t.bytes, and returns t.
func (t *producerTable) settle() *producerTable {
	for _, p := range t.edited {
		p.share = share{pack.Mix(pack.Hash(p.Name) ^ p.digest()), p.size()}
		t.sum += p.share.sum
		t.bytes += p.share.bytes
	}
	clear(t.edited)
	t.edited = t.edited[:0]
	return t
}

// clone returns a copy of the table. Neither table modifies the current producers afterwards.
func (t *producerTable) clone() producerTable {
	if t.len() == 0 {
		return producerTable{}
	}
	t.settle()
	t.version++
	return producerTable{tree: t.tree.Clone(), version: t.version, sum: t.sum, bytes: t.bytes}
}

func (t *producerTable) pack(p *pack.Pack) {
	list := t.list()
	pack.List(p, &list, pack.New((*producer).pack))
	if p.Reading() {
		for _, v := range list {
			t.add(v)
		}
	}
}

// size returns the approximate bytes of a producer's encoding.
func (p *producer) size() int {
	bytes := len(p.Name) + 10 + 20*len(p.Runs) + 6*len(p.Since)
	for i := range p.Runs {
		bytes += len(p.Runs[i].Fingerprints)
	}
	return bytes
}
