package ledgerstages

import (
	"encoding/hex"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/merkle"
	"faultlab/labs/internal/judging"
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
	r := history.Passed("%s and %s verified", judging.Count(heads, "head"), judging.Count(proofs, "consistency proof"))
	return judging.Enough(judging.Enough(r, heads, 3, "heads were served"), proofs, 5, "consistency proofs were served")
}

// receipts checks guarantee L5: every acknowledged payment has a receipt with a valid inclusion proof.
func (b *book) receipts() history.Result {
	all := b.roots()
	receipts := 0
	for i := range b.h.Ops {
		op := &b.h.Ops[i]
		in, ok := op.In.(GetReceipt)
		if !ok {
			continue
		}
		ackedBefore := func(pay *history.Op) bool { return pay.Outcome == history.OK && pay.Return < op.Call }
		if rejected(in, op.Out) && slices.ContainsFunc(b.writes[in.Key], ackedBefore) {
			return refuted(op, "was error 20, but the payment %s had already been acknowledged", in.Key)
		}
		if op.Outcome != history.OK {
			continue
		}
		receipts++
		j, out := b.journalAt(op), op.Out.(Receipt)
		if final := j.final[in.Key]; final == nil || !final.equal(out.Entry) {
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
	return judging.Enough(history.Passed("%s verified", judging.Count(receipts, "receipt")), receipts, 5, "receipts were served")
}
