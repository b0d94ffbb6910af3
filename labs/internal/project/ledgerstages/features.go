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
		return []project.Feature{{Name: "receipts with different audit paths", Least: 5, Count: auditPaths}}, nil
	case s.crossRegion():
		for _, g := range c {
			topic = append(topic, c.Alone(g.Name, "posted payments", endsAs(posted)))
		}
		vetoes := project.Feature{
			Name: "payment that expires, or that both regions void because one refuses", Least: 1, Count: s.vetoed,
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

// auditPaths counts the different first hashes of the receipts whose proof fits the height of their tree. L5 judges
// whether the hashes are the right ones.
func auditPaths(h *history.History) int {
	siblings := map[string]bool{}
	for i := range h.Ops {
		if r, _ := h.Ops[i].Out.(Receipt); len(r.Proof) > 1 && len(r.Proof) <= bits.Len(uint(r.Head.Size)) {
			siblings[r.Proof[0]] = true
		}
	}
	return len(siblings)
}

// vetoed counts the payments that their home group did not post because the other group refused or did not answer. A
// group that only notifies the other one has no such entry.
func (s stage) vetoed(h *history.History) (n int) {
	home, other := map[string]string{}, map[string]string{} // final states, by key
	admitted := map[string]bool{}                           // a group had the funds, or needed none
	for i := range h.Ops {
		out, _ := h.Ops[i].Out.(Entries)
		for _, e := range out.Entries {
			switch {
			case len(groupsOf(e.Legs)) < 2:
			case e.State == reserved:
				admitted[e.Key] = true
			case groupOf(e.Legs[0].Account) == s.cluster.GroupOf(nodes.ID(h.Ops[i].Node)).Name:
				home[e.Key] = e.State
				debitsHome := func(l Leg) bool { return l.Amount < 0 && groupOf(l.Account) == groupOf(e.Legs[0].Account) }
				admitted[e.Key] = admitted[e.Key] || !slices.ContainsFunc(e.Legs, debitsHome)
			default:
				other[e.Key] = e.State
			}
		}
	}
	for key, state := range home {
		if state == expired || state == voided && other[key] == voided && admitted[key] {
			n++
		}
	}
	return n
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
