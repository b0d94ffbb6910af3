package checker

import (
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// SetFull checks a set by all of its reads. An element is known once its add is acknowledged or a read contains it, whichever
// comes first. An element is:
//   - lost, if it is missing from a read called after it was known and after all reads that contain it;
//   - stale, if it is missing from a read called after it was known, but a later read contains it or may contain it. This is
//     an error only with Strict, as for a linearizable set;
//   - a duplicate, if a read contains it twice;
//   - never read, if no read could have contained it. Such an element is ignored.
type SetFull[E comparable] struct {
	View    func(op *history.Op) (s SetOp[E], ok bool)
	Strict  bool
	Settled func(read *history.Op) bool // the reads that can prove a loss, for an eventually consistent set; nil: all
	AtLeast int                         // stable elements that a pass needs; 0: 1

	// lastDecides means that an element is lost if the read that started last lacks it, even if a concurrent read has it.
	lastDecides bool
}

// A member holds the known facts about one element of the set.
type member struct {
	add                int // position of its add: the first attempt with the most definite outcome
	tried              int // position of its first attempt that did not fail; -1: none
	known              time.Duration
	isKnown            bool
	seen               time.Duration // when the last read that has it had returned
	present, absent    int           // positions of the last read with it and the last read without it; -1: none
	duplicate, phantom int           // positions of a read that has it twice, and of one that has it before any add; -1: none
}

// Check judges all of h.
func (c SetFull[E]) Check(h *history.History) history.Result {
	members := map[E]*member{}
	var order []E
	get := func(e E) *member {
		m := members[e]
		if m == nil {
			m = &member{add: -1, tried: -1, present: -1, absent: -1, duplicate: -1, phantom: -1}
			members[e] = m
			order = append(order, e)
		}
		return m
	}
	learn := func(m *member, at time.Duration) {
		if !m.isKnown || at < m.known {
			m.known, m.isKnown = at, true
		}
	}
	var reads []int // positions only: the results may be large, so they are viewed again one at a time
	for i := range h.Ops {
		op := &h.Ops[i]
		s, ok := c.View(op)
		if !ok {
			continue
		}
		if s.Read {
			if op.Outcome == history.OK {
				reads = append(reads, i)
			}
			continue
		}
		m := get(s.Element)
		if m.add < 0 || rank(op.Outcome) > rank(h.Ops[m.add].Outcome) {
			m.add = i
		}
		if m.tried < 0 && op.Outcome != history.Failed {
			m.tried = i
		}
		if op.Outcome == history.OK {
			learn(m, op.Return)
		}
	}
	for _, i := range reads {
		op := &h.Ops[i]
		s, _ := c.View(op)
		for _, e := range s.All {
			m := get(e)
			if m.present == i {
				m.duplicate = i
			}
			m.present, m.seen = i, max(m.seen, op.Return) // the reads come in the order of call
			learn(m, op.Return)
			if m.tried < 0 || op.Before(&h.Ops[m.tried]) {
				m.phantom = i
			}
		}
	}
	// Go through the reads backwards, and drop each element at the first read that lacks it. The total work is then bounded
	// by the total length of the reads.
	left := order
	for i := len(reads) - 1; i >= 0 && len(left) > 0; i-- {
		s, _ := c.View(&h.Ops[reads[i]])
		has := make(map[E]bool, len(s.All))
		for _, e := range s.All {
			has[e] = true
		}
		var still []E
		for _, e := range left {
			if has[e] {
				still = append(still, e)
			} else {
				members[e].absent = reads[i]
			}
		}
		left = still
	}
	return c.judge(h, order, members)
}

func (c SetFull[E]) judge(h *history.History, order []E, members map[E]*member) history.Result {
	stable, lost, stale, never, duplicates := 0, 0, 0, 0, 0
	var worst history.Result                                                      // the first failure of the most severe kind, if any
	wrong := 0                                                                    // the severity of worst
	anomalies := [...]string{1: "stale", 2: "duplicate", 3: "lost", 4: "phantom"} // by severity
	note := func(bad int, ops []int, format string, args ...any) {
		if bad > wrong {
			wrong, worst = bad, history.Refuted(ops, format, args...).As(anomalies[bad])
		}
	}
	for _, e := range order {
		m := members[e]
		if m.phantom >= 0 {
			read := &h.Ops[m.phantom]
			why := "before any client tried to add it"
			ops := []int{read.Index}
			if m.add < 0 {
				why = "which no client tried to add"
			} else if add := &h.Ops[m.add]; add.Outcome == history.Failed {
				why = "which " + name(add).Text + " failed to add"
				ops = []int{min(add.Index, read.Index), max(add.Index, read.Index)}
			}
			note(4, ops, "%s read %v, %s", name(read), e, why)
		}
		if m.duplicate >= 0 {
			duplicates++
			note(2, []int{h.Ops[m.duplicate].Index}, "%s read %v twice", name(&h.Ops[m.duplicate]), e)
		}
		missed := m.isKnown && m.absent >= 0 && h.Ops[m.absent].Call > m.known
		gone := missed && m.present < m.absent && (c.lastDecides || m.present < 0 || m.seen < h.Ops[m.absent].Call)
		switch {
		case gone && c.Settled != nil && !c.Settled(&h.Ops[m.absent]):
			never++
		case gone:
			lost++
			ops := []int{h.Ops[m.absent].Index}
			how := "was acknowledged"
			if m.present >= 0 {
				ops = append([]int{h.Ops[m.present].Index}, ops...)
				how = "was read by " + name(&h.Ops[m.present]).Text
			}
			if m.add >= 0 {
				ops = append([]int{h.Ops[m.add].Index}, ops...)
			}
			note(3, ops, "element %v %s, but is missing from %s and every later read", e, how, name(&h.Ops[m.absent]))
		case m.present > m.absent || missed:
			stable++
			if missed {
				stale++
				if c.Strict && wrong == 0 && m.add >= 0 { // an element without an add is reported above
					known := "was already in the set"
					if when(m.known) != "" { // the history has times
						known = "was in the set by " + seconds(m.known).Text
					}
					note(1, []int{h.Ops[m.add].Index, h.Ops[m.absent].Index, h.Ops[m.present].Index},
						"element %v %s, but %s, which started later, does not have it, although %s does",
						e, known, name(&h.Ops[m.absent]), name(&h.Ops[m.present]))
					worst.Offender = new(h.Ops[m.absent].Index)
				}
			}
		default:
			never++
		}
	}
	r := history.Passed("%s stayed in the set, and none was lost", plural.Count(stable, "element"))
	if wrong > 0 {
		r = worst
	}
	r.Evidence = map[string]any{"stable": stable, "lost": lost, "stale": stale, "never_read": never, "duplicates": duplicates}
	return sampled(r, stable, or(c.AtLeast, 1), "elements were confirmed by reads")
}
