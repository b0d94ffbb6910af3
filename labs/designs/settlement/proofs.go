package settlement

import (
	"crypto/ed25519"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/ledger"
	"faultlab/checker/merkle"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
	s "faultlab/nodes/designs/settlement"
)

// This file judges what a client can verify without trusting a node: entries, signed heads and proofs (L4, L5).

// appendOnly judges L4.
func (j *judge) appendOnly(f *facts) history.Result {
	if f.clash != nil {
		return *f.clash
	}
	r, agreed := f.headsAgree(f.heads)
	if r.Verdict == history.Fail {
		return r
	}
	r = history.Passed("two nodes served the same Merkle root for the same log size in all %d comparisons, and no "+
		"entry changed", agreed).
		Summarized("%d comparisons of Merkle roots agree", agreed)
	return judging.Enough(r, agreed, 20, "tree heads could be compared between two nodes")
}

// headsAgree checks that a size has one root and one chain, and that the chain is that of the entries. agreed counts the
// heads that were compared with another node's head.
func (f *facts) headsAgree(heads []seenHead) (r history.Result, agreed int) {
	first := map[position]*seenHead{}
	for i := range heads {
		t := &heads[i]
		other := first[position{t.Shard, t.Size}]
		const differs = "has the %s %x, but node %s had %x at %s"
		switch {
		case other == nil:
			first[position{t.Shard, t.Size}] = t
		case t.Root != other.Root:
			r = t.violation(differs, "root", t.Root[:6], other.Node, other.Root[:6], judging.Seconds(other.at)).
				As(anomaly.DivergentReplicas)
		case t.Chain != other.Chain:
			r = t.violation(differs, "chain hash", t.Chain[:6], other.Node, other.Chain[:6], judging.Seconds(other.at)).
				As(anomaly.DivergentReplicas)
		case t.Node != other.Node:
			agreed++
		}
		if r.Verdict == history.Fail {
			if other.op != nil {
				r = citing(r, other.op)
			}
			return r, 0
		}
	}
	for i := range heads {
		t, chain := &heads[i], f.chains[heads[i].Shard]
		if n := t.Size / f.tuning.BlockEntries; n > 0 && uint64(len(chain)) >= n && chain[n-1] != t.Chain {
			return t.violation("has the chain hash %x, but the entries hash to %x", t.Chain[:6], chain[n-1][:6]).
				As(anomaly.WrongRoot), 0
		}
	}
	return r, agreed
}

// rootsMatch checks that the heads have the roots of the entries that clients read, and counts the heads that it compared.
func (f *facts) rootsMatch(heads []seenHead) (r history.Result, compared int) {
	for i := range heads {
		t := &heads[i]
		if root, known := f.roots[t.Shard][t.Size]; known {
			if compared++; root != t.Root {
				r = t.violation("has the root %x, but the entries that clients read hash to %x", t.Root[:6], root[:6]).
					As(anomaly.WrongRoot)
				return f.afterCompaction(r, t.Shard, t.at), 0
			}
		}
	}
	return r, compared
}

// checkHeads checks the signatures and the roots of the clients' heads. Call f.honestHeads, which caches the result.
func (f *facts) checkHeads() (history.Result, int) {
	keys := map[string]ed25519.PublicKey{}
	for i := range f.heads {
		t := &f.heads[i]
		if keys[t.Node] == nil {
			keys[t.Node] = ledger.Key(t.Node)
		}
		if !t.Signed(keys[t.Node]) {
			return t.violation("has an invalid signature").As(anomaly.InvalidProof), 0
		}
	}
	return f.rootsMatch(f.heads)
}

// proofs verifies the receipts and consistency proofs of the selected shards, and counts them.
func (f *facts) proofs(selected func(shard string) bool) (r history.Result, receipts, consistencies int) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		switch out := op.Out.(type) {
		case s.Receipt:
			if !selected(out.Entry.Shard) {
				continue
			}
			receipts++
			in := op.In.(s.GetReceipt)
			if n := (name{in.Client, in.Key}); f.receiptFlaw(n, &out) != "" {
				r = byClient(op, "got a receipt for %s from node %s, but %s", n, op.Node, f.receiptFlaw(n, &out)).
					As(anomaly.InvalidProof)
				r = judging.Against(f.h, r, f.request(f.payment(n)))
				return f.afterCompaction(r, out.Entry.Shard, op.Return), 0, 0
			}
		case s.Consistency:
			if !selected(out.Shard) {
				continue
			}
			consistencies++
			if !merkle.Consistent(out.Old.Size, merkle.Hash(out.Old.Root), out.New.Size, merkle.Hash(out.New.Root), plain(out.Proof)) {
				r = byClient(op, "got an invalid consistency proof from node %s, for sizes %d and %d of shard %s",
					op.Node, out.Old.Size, out.New.Size, out.Shard).As(anomaly.InvalidProof)
				return f.afterCompaction(r, out.Shard, op.Return), 0, 0
			}
		}
	}
	return r, receipts, consistencies
}

// receiptFlaw returns why a receipt does not prove the payment of a key, or "" if it does.
func (f *facts) receiptFlaw(n name, receipt *s.Receipt) string {
	e, head := entryOf(&receipt.Entry), receipt.Head
	w, p := f.asked[n], f.book.Payments[e.Payment]
	switch {
	case w == nil || !slices.Contains(w.bodies, e.Body):
		return "the receipt's entry has the hash of a request that no client sent"
	case e.Kind != "accepted" && e.Kind != "decided":
		return "the receipt proves " + describe(e)
	case p != nil && nameOf(p) != n:
		return fmt.Sprintf("the receipt proves payment %s, which belongs to %s", p.ID, nameOf(p))
	case head.Shard != e.Shard || !merkle.Included(merkle.Leaf(e.Canonical()), e.Index, head.Size, plain(receipt.Proof), merkle.Hash(head.Root)):
		return fmt.Sprintf("the inclusion proof of entry %d of shard %s does not verify at size %d", e.Index, e.Shard, head.Size)
	}
	return ""
}

func plain(list []s.Hash) (all []merkle.Hash) {
	for _, h := range list {
		all = append(all, merkle.Hash(h))
	}
	return all
}

// verifiable judges L5.
func (j *judge) verifiable(f *facts) history.Result {
	r, heads := f.honestHeads()
	if r.Verdict == history.Fail {
		return r
	}
	r, receipts, consistencies := f.proofs(func(string) bool { return true })
	if r.Verdict == history.Fail {
		return r
	}
	if r, bad := f.wrongLeaf(); bad {
		return r
	}
	r = history.Passed("%d signed tree heads, %d receipts and %d consistency proofs are valid",
		heads, receipts, consistencies).
		Summarized("%d receipts are valid", receipts)
	r = judging.Enough(r, receipts, 20, "receipts were served")
	r = judging.Enough(r, consistencies, 10, "consistency proofs were served")
	return judging.Enough(r, heads, 20, "tree heads could be compared with entries")
}

// wrongLeaf finds an acknowledgement whose index is not that of an entry with the hash of the client's request.
func (f *facts) wrongLeaf() (r history.Result, bad bool) {
	for _, n := range f.order {
		w := f.asked[n]
		for k, i := range w.ops {
			paid, ok := f.h.Ops[i].Out.(s.Paid)
			e := f.entry(ledger.Home(paid.Payment), paid.Index)
			if !ok || e == nil {
				continue
			}
			kind := "decided"
			if paid.State == s.Accepted {
				kind = "accepted"
			}
			if e.Payment != paid.Payment || e.Kind != kind || e.Body != w.bodies[k] {
				r = byClient(&f.h.Ops[i],
					"got the reply that payment %s is %s by entry %d of shard %s, but that entry is not about "+
						"this request: it is %s", paid.Payment, paid.State, paid.Index, e.Shard, describe(e)).
					As(anomaly.WrongReply)
				return judging.Against(f.h, r, f.readOf(e)), true
			}
		}
	}
	return r, false
}
