package ledgerstages

import (
	"faultlab/checker/history"
	"faultlab/checker/merkle"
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
		return []project.Feature{project.Successes(5, "receipts whose proof leads to their root", provesEntry)}, nil
	case s.crossRegion():
		for _, g := range c {
			topic = append(topic, c.Alone(g.Name, "posted payments", endsAs(posted)))
		}
		return []project.Feature{across}, topic
	case c.Replicated():
		return []project.Feature{v.Shared(c)}, c.WithoutEachNode(func(op *history.Op) bool { return writes(op) != nil })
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

func provesEntry(op *history.Op) bool {
	r, _ := op.Out.(Receipt)
	root := hashes([]string{r.Head.Root})[0]
	return len(r.Proof) > 0 &&
		merkle.Included(leaf(r.Entry), uint64(r.Entry.Index), uint64(r.Head.Size), hashes(r.Proof), root)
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
