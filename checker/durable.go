package checker

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Durable checks that acknowledged appends are not lost. Each value appended by an OK transaction must be in the last read of
// its key, and in every read of the key that was called after the key's last acknowledged append returned.
//
// A value is lost in the middle if a read contains a value that was appended after the lost one was acknowledged. That proves
// the loss even if the read is stale. A value missing from the end is proof too, unless reads may be stale: see SlowReaders.
// If a key was not read after its last acknowledged append, the verdict is undetermined.
type Durable struct {
	Of *Transactions
	// SlowReaders means that reads may be stale. A value missing from the end of a list then makes the verdict undetermined.
	SlowReaders bool
	AtLeast     int // acknowledged appends that a pass needs; 0: 50
	// Spares is the allowed loss window: an append acknowledged at most this long before a crash (a kill, a restart or a
	// power loss) may be lost. 0: a crash may lose nothing.
	Spares time.Duration
	// Gone, if not nil, selects the keys whose replicas are all lost. They need no read after their last append.
	Gone func(key string) bool
}

// spared reports whether an append that was acknowledged at the given time may be lost.
func (c Durable) spared(h *history.History, acked time.Duration) bool {
	return c.Spares > 0 && slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		return w.Took && slices.Contains(crashes, w.Kind) && w.Start-c.Spares <= acked && acked <= w.End
	})
}

// crashes lists the kinds of fault after which a node restarts.
var crashes = []string{"kill", "restart-all", "power-loss"}

// A loss is an acknowledged value that is missing from a later read.
type loss struct {
	key    *list
	w      write
	missed int // position of that read
	later  int // position of a transaction that appended to the key after w was acknowledged, and was read; -1: none
}

// Check judges all of h.
func (c Durable) Check(h *history.History) history.Result {
	l := c.Of.index(h)
	acked, middle, end, spared := 0, 0, 0, 0
	var unread []string // keys
	var first *loss
	for _, k := range l.keys {
		var quiet time.Duration // when the last acknowledged append to k had returned
		for _, w := range k.writes {
			if t := &l.txns[w.by]; t.Outcome == history.OK {
				quiet = max(quiet, t.Return)
			}
		}
		finals := k.reads
		for i := len(k.reads); i > 0 && l.txns[k.reads[i-1].by].Call > quiet; i-- {
			finals = k.reads[i-1:]
		}
		if len(finals) > 0 && l.txns[finals[0].by].Call <= quiet {
			finals = finals[len(finals)-1:]
		}
		open := false
		for _, w := range k.writes {
			t := &l.txns[w.by]
			if t.Outcome != history.OK {
				continue
			}
			acked++
			missed, known := -1, false
			for _, r := range finals {
				has := k.has(r, w.value)
				after := l.txns[r.by].Call > t.Return
				known = known || has || after
				if after && !has {
					missed = r.by
				}
			}
			open = open || !known
			if missed < 0 {
				continue
			}
			if c.spared(h, t.Return) {
				spared++
				continue
			}
			lost := &loss{key: k, w: w, missed: missed, later: l.later(k, w)}
			if lost.later >= 0 || w.first.by >= 0 {
				middle++
			} else {
				end++
			}
			if first == nil || first.later < 0 && first.w.first.by < 0 && (lost.later >= 0 || w.first.by >= 0) {
				first = lost
			}
		}
		if open && (c.Gone == nil || !c.Gone(k.name)) {
			unread = append(unread, k.name)
		}
	}
	r := c.judge(l, acked, middle, end, first, unread)
	if c.Spares > 0 && r.Verdict == history.Pass {
		r.Reason = fmt.Sprintf("crashes lost %[2]d of %[1]s, none older than %[3]s", plural.Count(acked, "acknowledged value"), spared, c.Spares)
		r = r.Summarized("%s, %d lost in crashes", plural.Count(acked, "value"), spared)
	}
	r.Evidence = map[string]any{"acknowledged": acked, "lost_middle": middle, "lost_end": end, "keys_not_read_again": len(unread)}
	return r
}

func (c Durable) judge(l *lists, acked, middle, end int, first *loss, unread []string) history.Result {
	switch {
	case middle > 0 || end > 0 && !c.SlowReaders:
		return first.refute(l, middle+end)
	case end > 0:
		return history.Doubted("the last reads lack %s acknowledged at the ends of lists, such as %d in key %s; either they were lost, or the reads are stale",
			plural.Count(end, "value"), first.w.value, first.key.name)
	case len(unread) > 0:
		const few = 3
		return history.Doubted("%s had no complete read after the last acknowledged append: %s",
			plural.Count(len(unread), "key"), strings.Join(unread[:min(few, len(unread))], ", "))
	}
	r := history.Passed("no acknowledged write was lost: the last reads contain %s", plural.Count(acked, "acknowledged value")).
		Summarized("%s, none lost", plural.Count(acked, "acknowledged value"))
	return sampled(r, acked, or(c.AtLeast, 50), "appends were acknowledged")
}

// later returns the position of a transaction that appended to k after w was acknowledged, and whose value is in k's longest
// read. It returns -1 if there is none.
func (l *lists) later(k *list, w write) int {
	for i := len(k.longest) - 1; i >= 0; i-- {
		if j, known := k.byValue[k.longest[i]]; known && l.txns[k.writes[j].by].Call > l.txns[w.by].Return {
			return k.writes[j].by
		}
	}
	return -1
}

func (lost *loss) refute(l *lists, n int) history.Result {
	k, w := lost.key, lost.w
	ops := []int{w.by, lost.missed}
	how := "it is missing from the end of the list"
	switch {
	case w.first.by >= 0:
		ops = append(ops, w.first.by)
		how = l.name(w.first.by).Text + " had already read it"
		if l.txns[w.first.by].Call > l.txns[lost.missed].Return {
			how = l.name(w.first.by).Text + " read it afterwards, so the earlier read may be stale"
		}
	case lost.later >= 0:
		ops = append(ops, lost.later)
		how = l.name(lost.later).Text + " appended a later value, which is present"
	}
	others := ""
	if n > 1 {
		others = " (and " + plural.Count(n-1, "other value") + ")"
	}
	return history.Refuted(l.ops(ops...), "%s appended %d to %s and was acknowledged, but %s, which started later, did not read that value%s: %s",
		l.name(w.by), w.value, k.name, l.name(lost.missed), others, how).As("lost")
}
