package multimaster

import (
	"fmt"
	"slices"

	"faultlab/nodes/replicated"
)

// What always holds where a transaction takes locks or passes them: as in invariants.go. A history shows a breach of these only
// if another transaction comes in the same moment.

// checkOwned panics if something is to be done to a range that was given up.
func (m *machine) checkOwned(c *command) {
	if m.stage != owned {
		m.broken("nothing is done to a range that was given up: a command of kind %d is", c.Kind)
	}
}

// checkLocked panics if a part would use a key that it has not locked.
func (m *machine) checkLocked(p *part) {
	for _, t := range m.store.touched {
		if m.locks[t.key] != p {
			m.broken("a part locks all keys that it uses: %v has not locked %s", p.ID, t.key)
		}
	}
}

// meets says whether a program uses or searches for a key that is locked.
func (m *machine) meets(ops []Op) bool {
	for key := range m.locks {
		if slices.ContainsFunc(ops, func(op Op) bool {
			return op.Key == key || op.F == Transfer && op.To == key || op.F == Find && op.Covers(key)
		}) {
			return true
		}
	}
	return false
}

// checkWaits panics if a transaction of one range passes a lock, or waits for none.
func (m *machine) checkWaits(ops []Op, waits bool) {
	if m.meets(ops) != waits {
		m.broken("who meets a lock waits, and nobody else: %v waits: %t", ops, waits)
	}
}

// checkAttempt panics if an attempt is to be prepared that has had its turn, or while an earlier one holds locks.
func (m *machine) checkAttempt(c *command, last *memory) {
	if m.prepared[c.ID] != nil || c.ID.Number == last.prepared && c.Attempt <= last.attempt {
		m.broken("attempts are prepared once, one after another: %d of %v follows %d", c.Attempt, c.ID, last.attempt)
	}
}

// checkVote panics if there is nobody to vote to, or if a part says yes without its locks, or in the log no with them.
func (l *leader) checkVote(c *command, v Vote) {
	p := l.prepared[c.ID]
	holds := p != nil && p.Attempt == c.Attempt
	if c.Coordinator == "" || v.Yes && !holds || !v.Yes && holds && l.draining == 0 {
		l.broken("a part says yes to its coordinator if it holds its locks: attempt %d of %v says %t to %q", c.Attempt, c.ID, v.Yes, c.Coordinator)
	}
}

// checkRetry panics if a transaction is tried again that another attempt cannot help, or has had its time.
func (l *leader) checkRetry(d *drive, v Vote) {
	if !v.Conflict || d.age > retryTicks {
		l.broken("what met a conflict is tried again for %d ticks: %v is after %d, for %q", retryTicks, v.ID, d.age, v.Reason)
	}
}

// checkHeld panics if a participant does not count for how long it holds locks: it would never ask after them.
func (l *leader) checkHeld(p *part) {
	if p.ticks == 0 {
		l.broken("a participant counts for how long it is prepared: for %v it does not", p.ID)
	}
}

// checkShort panics if a transfer is refused though the money is there.
func (c *cell) checkShort(op *Op) {
	if c.value >= op.Value {
		panic(fmt.Sprintf("all that an account holds can be transferred: %s has %d, and %d are refused", op.Key, c.value, op.Value))
	}
}

// checkStraggler panics if a transaction is taken for an old one that is the newest of its session.
func (m *machine) checkStraggler(id ID, last *replicated.Last[memory]) {
	if id.Number >= max(last.Number, last.Answer.prepared) {
		m.broken("what a session has gone past is refused: it has not gone past %v", id)
	}
}

// checkChanged panics if replicas are to be told of a key that was only read.
func (c *cell) checkChanged(mark uint64) {
	if c.mark != mark {
		panic(fmt.Sprintf("replicas are told what was written: a key of mark %d is told at %d", c.mark, mark))
	}
}

// checkPart panics if a key is taken to be in another of these ranges than the last that begins at or before it.
func checkPart(names []string, i int, key string) {
	if i > 0 && key < names[i] || i+1 < len(names) && key >= names[i+1] {
		panic(fmt.Sprintf("a key is in one part: %s is not in %s, of %v", key, names[i], names))
	}
}
