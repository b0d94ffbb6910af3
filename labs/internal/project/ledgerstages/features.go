package ledgerstages

import (
	"math/bits"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
)

// features returns Stage.Work and Stage.Topic.
func (s stage) features() (work, topic []project.Feature) {
	v, c := project.Values(values), s.cluster
	across := project.Feature{Name: "payments that both regions post", Least: 5, Count: s.postedInBoth}
	switch {
	case s.holds:
		return []project.Feature{across, project.Successes(2, "payments that a hold parks", endsAs(parked))}, nil
	case s.proofs:
		return []project.Feature{project.Successes(5, "receipts with an audit path", hasAuditPath)}, nil
	case s.crossRegion():
		for _, g := range c {
			topic = append(topic, c.Alone(g.Name, "posted payments", endsAs(posted)))
		}
		vetoes := project.Feature{
			Name: "payment that is voided or expires only because of the other region", Least: 1, Count: s.vetoed,
		}
		return []project.Feature{across}, append(topic, vetoes)
	case c.Replicated():
		return []project.Feature{v.Shared(c)}, v.Replicated(c, func(op *history.Op) bool { return writes(op) != nil })
	}
	return []project.Feature{v.Shared(c)}, v.Durable()
}

// endsAs returns a test for payments that are answered with a state.
func endsAs(state string) func(*history.Op) bool {
	return func(op *history.Op) bool {
		out, _ := op.Out.(Paid)
		return out.State == state
	}
}

// hasAuditPath reports whether a receipt has several different hashes, and no more than its tree has levels. L5 judges
// whether they are the right ones.
func hasAuditPath(op *history.Op) bool {
	r, _ := op.Out.(Receipt)
	return len(r.Proof) > 1 && r.Proof[0] != r.Proof[1] && len(r.Proof) <= bits.Len(uint(r.Head.Size))
}

// vetoed counts the payments that their home group ended without posting, although it had no debit to refuse. A group
// that only notifies the other one has no such entry.
func (s stage) vetoed(h *history.History) int {
	keys := map[string]bool{}
	for i := range h.Ops {
		out, _ := h.Ops[i].Out.(Entries)
		for _, e := range out.Entries {
			group := s.cluster.GroupOf(nodes.ID(h.Ops[i].Node)).Name
			debit := func(l Leg) bool { return groupOf(l.Account) == group && l.Amount < 0 }
			isHome := len(e.Legs) > 0 && groupOf(e.Legs[0].Account) == group
			if (e.State == voided || e.State == expired) && isHome && !slices.ContainsFunc(e.Legs, debit) {
				keys[e.Key] = true
			}
		}
	}
	return len(keys)
}

// values identifies a payment by its key. Only a posted entry counts as read.
func values(op *history.Op) (written, read []string) {
	if pay, ok := op.In.(Pay); ok {
		written = []string{pay.Key}
	}
	out, _ := op.Out.(Entries)
	for _, e := range out.Entries {
		if e.State == posted {
			read = append(read, e.Key)
		}
	}
	return written, read
}

// postedInBoth counts the payments that clients have read as posted in the journals of both groups.
func (s stage) postedInBoth(h *history.History) int {
	first, both := map[string]string{}, map[string]bool{} // by key
	for i := range h.Ops {
		_, keys := values(&h.Ops[i])
		for _, key := range keys {
			if group := s.cluster.GroupOf(nodes.ID(h.Ops[i].Node)).Name; first[key] == "" {
				first[key] = group
			} else if first[key] != group {
				both[key] = true
			}
		}
	}
	return len(both)
}
