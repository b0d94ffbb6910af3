package multimaster

import (
	"slices"
)

// This file checks the invariants of locking; see invariants.go. A history shows a violation of them only if a conflicting
// transaction happens to run at the same moment.

// checkLocked panics if a part would use a key that it has not locked.
func (m *machine) checkLocked(p *part) {
	for _, t := range m.store.touched {
		if m.locks[t.key] != p {
			m.broken("prepared transaction %v uses key %s without locking it", p.ID, t.key)
		}
	}
}

// meets reports whether a program uses or searches for a locked key.
func (m *machine) meets(ops []Op) bool {
	return slices.ContainsFunc(ops, func(op Op) bool {
		if op.F == Find {
			for key := range m.locks {
				if op.Covers(key) {
					return true
				}
			}
		}
		return m.locks[op.Key] != nil || op.F == Transfer && m.locks[op.To] != nil
	})
}

// checkWaits panics if a single-range transaction ignores a lock, or waits although its keys are free.
func (m *machine) checkWaits(ops []Op, waits bool) {
	if m.meets(ops) != waits {
		m.broken("a transaction must wait if and only if one of its keys is locked: steps %v, waits: %t", ops, waits)
	}
}

// checkAttempt panics if an attempt is about to be prepared a second time, or while an earlier attempt holds locks.
func (m *machine) checkAttempt(c *command, last *memory) {
	if m.prepared[c.ID] != nil || c.ID.Number == last.prepared && c.Attempt <= last.attempt {
		m.broken("attempt %d of transaction %v is prepared twice or out of order; the last attempt was %d",
			c.Attempt, c.ID, last.attempt)
	}
}

// checkVote panics if a vote has no coordinator, or if a part votes yes without holding its locks. It also panics if a part
// votes no while holding them, unless the range is draining.
func (l *leader) checkVote(c *command, v Vote) {
	p := l.prepared[c.ID]
	holds := p != nil && p.Attempt == c.Attempt && p.Coordinator == c.Coordinator
	wrongYes, wrongNo := v.Yes && !holds, !v.Yes && holds && l.draining == 0
	if c.Coordinator == "" || wrongYes || wrongNo {
		l.broken("a vote must match its locks and have a coordinator: attempt %d of %v votes %t to coordinator %q",
			c.Attempt, c.ID, v.Yes, c.Coordinator)
	}
}
