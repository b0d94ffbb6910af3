package checker

import (
	"slices"

	"faultlab/checker/history"
)

// setReader reads the history of a grow-only set. If the field full is set, every read is checked. If the field jepsen
// is set, Jepsen's weaker rules apply. If the field once is set, a duplicate in any read is a violation.
type setReader struct{ full, jepsen, once bool }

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

// check reports duplicates under every model, also if the model allows them.
func (r *setReader) check(h *history.History, p *premises) history.Result {
	result := r.checkElements(h, p)
	if r.full && !r.jepsen {
		return result // SetFull rejects duplicates itself
	}
	switch duplicates := (SetDuplicates[string]{View: viewed[SetOp[string]]}).Check(h); {
	case duplicates.Verdict == history.Fail && r.once && result.Verdict != history.Fail:
		return duplicates
	case duplicates.Verdict == history.Fail:
		result.Reason += "; " + duplicates.Reason
		if !r.once {
			p.assume("duplicates are allowed (exactly-once-set rejects them)")
		}
	case r.once && result.Verdict == history.Pass:
		result.Reason += "; " + duplicates.Reason
	}
	return result
}

// checkElements looks for lost and unexpected elements.
func (r *setReader) checkElements(h *history.History, p *premises) history.Result {
	last, reads := lastRead(h)
	covered := false       // some add was acknowledged before the last read started
	var late []*history.Op // the other acknowledged adds
	for i := range h.Ops {
		op := &h.Ops[i]
		switch {
		case last == nil || op.In.(SetOp[string]).Read || op.Outcome != history.OK:
		case op.Before(last):
			covered = true
		case r.full && (r.jepsen || !last.Before(op)):
			p.assume("adds acknowledged after the last read started are not checked for loss")
		default:
			late = append(late, op)
		}
	}
	var result history.Result
	switch {
	case r.full && r.jepsen:
		return checkJepsenSetFull(h, p)
	case r.full:
		result, covered = SetFull[string]{View: viewed[SetOp[string]], Strict: true}.Check(h), true
	case r.jepsen && last != nil:
		result = checkJepsenSet(h, last)
	default:
		result = Set[string]{View: viewed[SetOp[string]]}.Check(h)
	}
	if result.Verdict != history.Pass {
		return result
	}
	if !covered {
		return history.Doubted("no add was acknowledged before the last read, %s, started", name(last))
	}
	for _, op := range late {
		if e := op.In.(SetOp[string]).Element; !r.jepsen && !slices.Contains(last.In.(SetOp[string]).All, e) {
			return history.Doubted("the last read, %s, lacks %s, whose add was acknowledged after that read started; "+
				"end the history with a read", name(last), e)
		}
	}
	if reads > 1 && !r.full {
		p.assume("only the last read is checked for lost and unexpected elements (set-full checks every read)")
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

// checkJepsenSet checks the read that completed last, in which Jepsen requires every acknowledged element. A correct
// set may lack an element that was acknowledged after that read started. The verdict is then unknown, unless the read
// that started last proves a violation.
func checkJepsenSet(h *history.History, startedLast *history.Op) history.Result {
	final := startedLast
	for i := range h.Ops {
		if op := &h.Ops[i]; op.In.(SetOp[string]).Read && op.Return > final.Return {
			final = op
		}
	}
	attempts := anyAttempt(h)
	checkRead := func(read *history.Op) history.Result {
		return Set[string]{View: func(op *history.Op) (SetOp[string], bool) {
			s := op.In.(SetOp[string])
			return s, !s.Read || op.Index == read.Index && op.Return == read.Return
		}}.Check(attempts)
	}
	result := checkRead(final)
	if result.Verdict != history.Pass {
		return result
	}
	has := map[string]bool{}
	for _, e := range final.In.(SetOp[string]).All {
		has[e] = true
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if s := op.In.(SetOp[string]); !s.Read && op.Outcome == history.OK && !has[s.Element] {
			if other := checkRead(startedLast); other.Verdict == history.Fail {
				return other
			}
			return history.Doubted("the last read, %s, lacks %s, which Jepsen counts as lost; "+
				"but the add was acknowledged after the read started, so end the history with a read",
				name(final), s.Element)
		}
	}
	return result
}

// anyAttempt returns a copy of h in which every add may have taken effect, at any time.
func anyAttempt(h *history.History) *history.History {
	return rewritten(h, func(op *history.Op) {
		if !op.In.(SetOp[string]).Read {
			attempted(op)
		}
	})
}

// checkJepsenSetFull follows each element from the invocation of its first add. The element is lost if the read that
// started last lacks it, and started after the element was known.
func checkJepsenSetFull(h *history.History, p *premises) history.Result {
	firstAdd := map[string]*history.Op{}
	for i := range h.Ops {
		if s := h.Ops[i].In.(SetOp[string]); !s.Read && firstAdd[s.Element] == nil {
			firstAdd[s.Element] = &h.Ops[i]
		}
	}
	tracked := rewritten(anyAttempt(h), func(op *history.Op) {
		s := op.In.(SetOp[string])
		seen := make(map[string]bool, len(s.All))
		kept := slices.DeleteFunc(slices.Clone(s.All), func(e string) bool {
			if add := firstAdd[e]; add == nil || op.Before(add) {
				p.assume("an element that is read before any add of it is ignored (set-full rejects it)")
				return true
			}
			again := seen[e]
			seen[e] = true
			return again
		})
		if len(kept) < len(s.All) {
			op.In = SetOp[string]{Read: true, All: kept}
		}
	})
	result := SetFull[string]{View: viewed[SetOp[string]], lastDecides: true}.Check(tracked)
	if stale, _ := result.Evidence["stale"].(int); stale > 0 {
		p.assume("a read may miss an element that a later read has (set-full rejects stale reads)")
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

func (*reverseReader) check(h *history.History, _ *premises) history.Result {
	result := Reverse[string]{View: viewed[SetOp[string]]}.Check(h)
	if result.Verdict == history.Fail {
		return result
	}
	written, attempts := addedElements(h), addedElements(anyAttempt(h))
	for i := range h.Ops {
		op := &h.Ops[i]
		for _, e := range op.In.(SetOp[string]).All {
			switch {
			case written[e]:
			case attempts[e]:
				return history.Refuted([]int{op.Index}, "%s shows %s, whose write failed", name(op), e)
			case result.Verdict == history.Pass:
				result = history.Doubted("%s shows %s, whose write is not in the history, so its order cannot be checked; "+
					"record every write", name(op), e)
			}
		}
	}
	return result
}
