package raftlog

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

func TestStorageAgreesWithMemoryStorage(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	ours, theirs := &storage{}, raft.NewMemoryStorage()
	for term := uint64(1); term < 2000; term++ {
		shared, _ := ours.Entries(ours.tail+1, ours.last()+1, 1<<30)
		before := slices.Clone(shared)
		first := max(ours.tail+1, ours.last()+1-min(ours.last(), r.Uint64N(3)))
		var entries []raftpb.Entry
		for i := range 1 + r.Uint64N(4) {
			entries = append(entries, raftpb.Entry{Index: first + i, Term: term, Data: make([]byte, r.IntN(40))})
		}
		ours.append(entries)
		if err := theirs.Append(entries); err != nil {
			t.Fatal(err)
		}
		if tail := ours.tail + r.Uint64N(ours.last()-ours.tail); r.IntN(10) == 0 && theirs.Compact(tail) == nil {
			tailTerm, _ := ours.Term(tail)
			ours.compact(base{tail: tail, tailTerm: tailTerm}, nil)
		}
		if !reflect.DeepEqual(shared, before) {
			t.Fatalf("term %d: entries that a message shares have changed", term)
		}
		lo, limit := ours.tail+r.Uint64N(ours.last()+1-ours.tail), r.Uint64N(200)
		read := func(s raft.Storage) []any {
			entries, err := s.Entries(lo, ours.last()+1, limit)
			term, unknown := s.Term(max(lo+limit%3, 1) - 1)
			first, _ := s.FirstIndex()
			last, _ := s.LastIndex()
			return []any{entries, err, term, unknown, first, last}
		}
		if got, want := read(ours), read(theirs); !reflect.DeepEqual(got, want) {
			t.Fatalf("term %d, from entry %d: got %v, want %v", term, lo, got, want)
		}
	}
}
