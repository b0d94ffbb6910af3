package settlement

import (
	"cmp"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"faultlab/nodes"
)

// This file holds the queries that one replica answers from its applied state. That state may be stale, so each reply names its
// tree size.

// statement answers GetStatement. It covers only applied entries, which are committed.
func (r *machine) statement(env nodes.Env, b GetStatement) any {
	size := b.AsOf
	if size == 0 {
		size = r.tree.size
	}
	switch {
	case size > r.tree.size:
		return Refused{Why: "this replica is not there yet"}
	case b.From < r.base && b.From > 0 || size < r.base || b.From > size:
		return Refused{Why: "the log is compacted there, or that is no range"}
	}
	switch part := r.unindexed(); {
	case part == nil || part.number*SegmentSize >= size:
	case part.lost:
		return Refused{Why: "that part of the log is being repaired"}
	default:
		return Refused{Why: "that part of the log is compacted"}
	}
	s := Statement{Account: b.Account, From: max(b.From, r.base)}
	end := r.fold(&s, size, r.replyBytes(b.Paged))
	s.More = end < size
	if s.More && !b.Paged {
		return Refused{Why: fmt.Sprintf("the statement is too large for one reply: set paged, or as_of to at most %d", end)}
	}
	head, err := r.head(env, end)
	if err != nil {
		return Refused{Why: err.Error()}
	}
	s.Head = head
	return s
}

// receipt proves that a payment is in the log.
func (r *machine) receipt(env nodes.Env, b GetReceipt) any {
	p := r.keys[r.keyName(b.Client, b.Key)]
	if p == nil || p.State == refused {
		return Refused{Why: "this replica knows of no such payment"}
	}
	index := p.Decided
	if b.Accepted || p.State == Accepted {
		index = p.Accepted
	}
	e, err := r.entry(env, index)
	if err != nil {
		return Refused{Why: err.Error()}
	}
	answer := r.proof(env, GetProof{r.Name, index})
	if p, ok := answer.(Proof); ok {
		return Receipt{Entry: *e, Head: p.Head, Proof: p.Path}
	}
	return answer
}

// proof answers GetProof. It needs only the tree, which keeps the hashes of compacted entries.
func (r *machine) proof(env nodes.Env, b GetProof) any {
	if b.Index >= r.tree.size {
		return Refused{Why: "this replica is not there yet"}
	}
	head, unknown := r.head(env, r.tree.size)
	path, wrong := tlog.ProveRecord(int64(r.tree.size), int64(b.Index), &r.tree)
	if err := cmp.Or(unknown, wrong); err != nil {
		return Refused{Why: err.Error()}
	}
	return Proof{Head: head, Path: hashes(path)}
}

func hashes[T ~[]tlog.Hash](proof T) []Hash {
	all := make([]Hash, len(proof))
	for i, h := range proof {
		all[i] = Hash(h)
	}
	return all
}

// heads answers GetHead.
func (r *machine) heads(env nodes.Env, b GetHead) any {
	if b.Size == 0 {
		b.Size = r.tree.size
	}
	h, err := r.head(env, b.Size)
	if err != nil {
		return Refused{Why: err.Error()}
	}
	return h
}

// consistency proves that an older tree is a prefix of a newer one.
func (r *machine) consistency(env nodes.Env, b GetConsistency) any {
	before, older := r.head(env, b.Old)
	after, newer := r.head(env, b.New)
	var proof tlog.TreeProof
	err := cmp.Or(older, newer)
	if err == nil { // ProveTree does not terminate for sizes above 2^62
		proof, err = tlog.ProveTree(int64(b.New), int64(b.Old), &r.tree)
	}
	if err != nil {
		return Refused{Why: fmt.Sprintf("there is no proof from %d entries to %d: %v", b.Old, b.New, err)}
	}
	return Consistency{Shard: r.Name, Old: before, New: after, Proof: hashes(proof)}
}

// list answers GetEntries.
func (r *machine) list(env nodes.Env, b GetEntries) any {
	head, err := r.head(env, r.tree.size)
	if err != nil {
		return Refused{Why: err.Error()}
	}
	e := Entries{Shard: r.Name, First: b.First, Head: head, Base: r.base}
	if e.Entries, err = r.entries(env, b.First, min(b.Count, SegmentSize)); err != nil {
		if b.First < r.base {
			return e
		}
		return Refused{Why: err.Error()}
	}
	if b.Paged {
		e.Entries, _ = prefix(e.Entries, r.partBytes, length)
	}
	if b.First != r.base {
		return e
	}
	at, found := findBalance(r.opening, b.After)
	if found {
		at++
	}
	e.Balances, _ = prefix(r.opening[at:], r.replyBytes(b.Paged), SavedBalance.bytes)
	e.More = at+len(e.Balances) < len(r.opening)
	if e.More && !b.Paged {
		return Refused{Why: "the balances at the base are too large for one reply: set paged"}
	}
	return e
}

// replyBytes returns the limit on a list in a reply.
func (l *ledger) replyBytes(paged bool) int {
	if paged {
		return l.partBytes
	}
	return maxReplyBytes
}
