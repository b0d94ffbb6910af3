package checker

import (
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Outcomes checks that transaction outcomes are final. A failed transaction is never visible. An unknown transaction either
// takes effect entirely and permanently, or never does. It has taken effect once one of its appends was read, and no later
// read may lack any of its appends.
//
// An unknown transaction that was never read is resolved by reads of its keys that were called after its client gave up.
// Without such a read, the verdict is undetermined. A run with no failed and no unknown transactions is not judged. Values
// that two transactions appended are ignored.
type Outcomes struct {
	Of *Transactions
}

// Check judges all of h.
func (c Outcomes) Check(h *history.History) history.Result {
	l := c.Of.index(h)
	failed, happened, did := 0, 0, map[int]bool{} // did has the unknown transactions that took effect
	unread := map[int]bool{}                      // the unknown transactions that no read resolves
	var openKeys []string
	for i := range l.txns {
		if l.txns[i].Outcome == history.Failed {
			failed++
		}
	}
	for _, k := range l.keys {
		open := false
		for _, w := range k.writes {
			t := &l.txns[w.by]
			switch {
			case w.twice || t.Outcome == history.OK:
			case t.Outcome == history.Failed:
				if w.first.by >= 0 {
					return history.Refuted(l.ops(w.by, w.first.by), "%s failed, but %s read the value %d that it had tried to append to %s",
						l.name(w.by), l.name(w.first.by), w.value, k.name).As("aborted-read")
				}
			case l.seen[w.by].by >= 0:
				did[w.by] = true
				if r, gone := k.missing(l.txns, w.value, l.seen[w.by].at); gone {
					return c.flip(l, k, w, r)
				}
			default:
				if last, ok := k.last(); !ok || l.txns[last.by].Call <= t.Return {
					unread[w.by], open = true, true
				}
			}
		}
		if open {
			openKeys = append(openKeys, k.name)
		}
	}
	happened = len(did)
	not := 0
	for i := range l.txns {
		if l.txns[i].Outcome == history.Unknown && !did[i] && !unread[i] {
			not++
		}
	}
	var r history.Result
	switch {
	case len(unread) > 0:
		const few = 3
		r = history.Doubted("the outcome of %s stays unknown, because no client read these keys afterwards: %s",
			plural.Count(len(unread), "transaction"), strings.Join(openKeys[:min(few, len(openKeys))], ", "))
	case failed+happened+not == 0:
		r = history.Skipped("no transaction failed or had an unknown outcome")
	default:
		r = history.Passed("no failed transaction is visible (%d failed); "+
			"of %s with an unknown outcome, %d took full effect and %d had none",
			failed, plural.Count(happened+not, "transaction"), happened, not).
			Summarized("%s", plural.Count(failed+happened+not, "failed or unknown transaction"))
	}
	r.Evidence = map[string]any{"failed": failed, "happened": happened, "did_not": not, "unresolved": len(unread)}
	return r
}

func (c Outcomes) flip(l *lists, k *list, w write, r read) history.Result {
	seen := l.seen[w.by].by
	if w.first.by >= 0 && w.first.at <= l.txns[r.by].Call {
		return history.Refuted(l.ops(w.by, w.first.by, r.by), "the outcome of %s changed: %s read its value %d in %s, but %s, which started later, read %s without it",
			l.name(w.by), l.name(w.first.by), w.value, k.name, l.name(r.by), show(r.list)).As("lost")
	}
	return history.Refuted(l.ops(w.by, seen, r.by), "%s took partial effect: %s read one of its values, but %s, which started later, read %s=%s without its value %d",
		l.name(w.by), l.name(seen), l.name(r.by), k.name, show(r.list), w.value).As("partial-write")
}
