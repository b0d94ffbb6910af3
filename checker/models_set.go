package checker

import (
	"slices"

	"faultlab/checker/history"
)

// setReader reads the history of a grow-only set. If the field full is set, every read is checked. If the field jepsen
// is set, Jepsen's weaker rules apply.
type setReader struct{ full, jepsen bool }

func (*setReader) read(c call, p *premises) (any, error) {
	return readSetOp(c, p, c.f == "add" || c.f == "broadcast")
}

// readSetOp translates a read, or an operation that adds an element.
func readSetOp(c call, p *premises, adds bool) (any, error) {
	switch {
	case adds:
		element, err := operand(c)
		if err != nil || element.Kind == history.Nil {
			return nil, err
		}
		return SetOp[string]{Element: shown(element)}, acknowledged(c)
	case c.f != "read":
		return nil, errUnknownOperation
	case !p.observed(c):
		return nil, nil
	}
	return SetOp[string]{Read: true, All: texts(c.answered)}, p.collection(c, history.List)
}

func (r *setReader) check(h *history.History, p *premises) history.Result {
	last, reads := lastRead(h)
	covered := false // some add was acknowledged before the last read started
	for i := range h.Ops {
		op := &h.Ops[i]
		switch {
		case last == nil || op.In.(SetOp[string]).Read || op.Outcome != history.OK:
		case op.Before(last):
			covered = true
		default:
			p.assume("adds acknowledged after the last read started are not checked for loss")
		}
	}
	if r.jepsen {
		h = rewritten(h, func(op *history.Op) {
			if !op.In.(SetOp[string]).Read {
				attempted(op)
			}
		})
	}
	if r.full {
		return r.checkAllReads(h, p)
	}
	result := Set[string]{View: viewed[SetOp[string]]}.Check(h)
	if result.Verdict != history.Pass {
		return result
	}
	if !covered {
		return history.Doubted("no add was acknowledged before the last read, %s, started", name(last))
	}
	if reads > 1 {
		p.assume("only the last read is checked (set-full checks every read)")
	}
	if all := last.In.(SetOp[string]).All; len(slices.Compact(slices.Sorted(slices.Values(all)))) < len(all) {
		p.assume("an element that the last read has twice counts once (set-full rejects duplicates)")
	}
	return result
}

// lastRead returns the read that started last, or nil, and the number of reads.
func lastRead(h *history.History) (last *history.Op, reads int) {
	for i := range h.Ops {
		if h.Ops[i].In.(SetOp[string]).Read {
			last = &h.Ops[i]
			reads++
		}
	}
	return last, reads
}

func (r *setReader) checkAllReads(h *history.History, p *premises) history.Result {
	if !r.jepsen {
		return SetFull[string]{View: viewed[SetOp[string]], Strict: true}.Check(h)
	}
	added := addedElements(h)
	h = rewritten(h, func(op *history.Op) {
		s := op.In.(SetOp[string])
		seen := make(map[string]bool, len(s.All))
		kept := slices.DeleteFunc(slices.Clone(s.All), func(e string) bool {
			again := seen[e]
			seen[e] = true
			return again || !added[e]
		})
		if len(kept) < len(s.All) {
			p.assume("duplicates in a read, and elements without an add, are ignored (set-full rejects them)")
			op.In = SetOp[string]{Read: true, All: kept}
		}
	})
	result := SetFull[string]{View: viewed[SetOp[string]]}.Check(h)
	if stale, _ := result.Evidence["stale"].(int); stale > 0 {
		p.assume("a read may miss an element that a later or concurrent read has (set-full rejects stale reads)")
	}
	return result
}

// addedElements returns the elements of all adds that did not fail.
func addedElements(h *history.History) map[string]bool {
	added := map[string]bool{}
	for i := range h.Ops {
		if s := h.Ops[i].In.(SetOp[string]); !s.Read && h.Ops[i].Outcome != history.Failed {
			added[s.Element] = true
		}
	}
	return added
}

// reverseReader reads Jepsen's causal-reverse workload.
type reverseReader struct{}

func (*reverseReader) read(c call, p *premises) (any, error) { return readSetOp(c, p, c.f == "write") }

func (*reverseReader) check(h *history.History, p *premises) history.Result {
	written := addedElements(h)
	for i := range h.Ops {
		if slices.ContainsFunc(h.Ops[i].In.(SetOp[string]).All, func(e string) bool { return !written[e] }) {
			p.assume("a value that was read, but whose write failed or is not in the history, is ignored")
			break
		}
	}
	return Reverse[string]{View: viewed[SetOp[string]]}.Check(h)
}
