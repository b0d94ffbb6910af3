package ledgerstages

import (
	"encoding/hex"
	"fmt"

	"faultlab/checker/history"
	"faultlab/checker/merkle"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/wire"
)

// leafText returns the bytes of an entry in the Merkle tree, such as "0 k1 posted A/@bank:-30 A/anna:30".
func leafText(e Entry) string {
	return fmt.Sprintf("%d %s %s%s", e.Index, e.Key, e.State, legsText(e.Legs))
}

func leaf(e Entry) merkle.Hash { return merkle.Leaf([]byte(leafText(e))) }

// hashes decodes hashes from hexadecimal. An invalid text gives a hash that does not encode to that text.
func hashes(texts []string) []merkle.Hash {
	all := make([]merkle.Hash, len(texts))
	for i, text := range texts {
		data, _ := hex.DecodeString(text)
		copy(all[i][:], data)
	}
	return all
}

// roots returns the root hash of each journal at every size.
func (b *book) roots() map[*journal][]merkle.Hash {
	roots := map[*journal][]merkle.Hash{}
	for _, j := range b.journals {
		var tree merkle.Builder
		roots[j] = []merkle.Hash{tree.Root()}
		for _, r := range j.rows {
			tree.Add(leaf(r.Entry))
			roots[j] = append(roots[j], tree.Root())
		}
	}
	return roots
}

// wrongRoot returns why a Merkle tree head does not match the journal's root hashes, or "" if it matches.
func wrongRoot(head Head, roots []merkle.Hash) string {
	if want := fmt.Sprintf("%x", roots[head.Size]); head.Root != want {
		return fmt.Sprintf("has the root %.8s... at size %d, but the journal's root at that size is %.8s...; check the handout's test vectors",
			head.Root, head.Size, want)
	}
	return ""
}

// consistent checks guarantee L4: every Merkle tree head matches the journal, and every consistency proof verifies.
func (b *book) consistent() history.Result {
	all := b.roots()
	heads, proofs := 0, 0
	for _, op := range b.ok {
		roots := all[b.journalAt(op)]
		switch out := op.Out.(type) {
		case Head:
			heads++
			if why := wrongRoot(out, roots); why != "" {
				return refuted(op, "%s", why)
			}
		case Consistency:
			proofs++
			in := op.In.(GetConsistency)
			if in.New >= len(roots) || !merkle.Consistent(uint64(in.Old), roots[in.Old], uint64(in.New), roots[in.New], hashes(out.Proof)) {
				return refuted(op, "does not prove that the tree of size %d is a prefix of the tree of size %d (the proof has length %d)",
					in.Old, in.New, len(out.Proof))
			}
		}
	}
	for i := range b.h.Ops {
		op := &b.h.Ops[i]
		in, ok := op.In.(GetConsistency)
		denied := isError(op.Out, wire.Malformed) || isError(op.Out, wire.KeyNotFound)
		if s := b.seenBefore(op); ok && denied && 0 < in.New && in.New <= s.size {
			return refuted(op, "denied the size %d with error %d, but %s had already shown a journal of size %d; "+
				"a node that may be behind replies with error 0 or 11", in.New, op.Out.(wire.Error).Code, replyTo(s.op), s.size)
		}
	}
	r := history.Passed("%s and %s verified", plural.Count(heads, "head"), plural.Count(proofs, "consistency proof"))
	return judging.Enough(judging.Enough(r, heads, 3, "heads were served"), proofs, 5, "consistency proofs were served")
}

// receipts checks guarantee L5: every payment that was acknowledged or read has a receipt with a valid inclusion proof.
func (b *book) receipts() history.Result {
	all := b.roots()
	receipts := 0
	for i := range b.h.Ops {
		op := &b.h.Ops[i]
		in, ok := op.In.(GetReceipt)
		if !ok {
			continue
		}
		j := b.journalAt(op)
		final := j.final[in.Key]
		if s := b.seenBefore(op); rejected(in, op.Out) && final != nil && final.Index < s.size {
			return history.Refuted([]int{s.op.Index, op.Index},
				"%s was error 20, but the payment %s ended in entry %d, and %s had already shown a journal of size %d",
				replyTo(op), in.Key, final.Index, replyTo(s.op), s.size)
		}
		if op.Outcome != history.OK {
			continue
		}
		receipts++
		out := op.Out.(Receipt)
		if final == nil || !final.equal(out.Entry) {
			return refuted(op, "has %s, which is not the final entry of %s in the journal", j.name(out.Entry), in.Key)
		}
		if why := wrongRoot(out.Head, all[j]); why != "" {
			return refuted(op, "%s", why)
		}
		if !merkle.Included(leaf(out.Entry), uint64(out.Entry.Index), uint64(out.Head.Size), hashes(out.Proof), all[j][out.Head.Size]) {
			return refuted(op, "does not prove that entry %d is in the tree of size %d (the proof has length %d)",
				out.Entry.Index, out.Head.Size, len(out.Proof))
		}
	}
	if r, found := b.neverServed(b.unknownReceipts()); found {
		return r
	}
	return judging.Enough(history.Passed("%s verified", plural.Count(receipts, "receipt")), receipts, 5, "receipts were served")
}
