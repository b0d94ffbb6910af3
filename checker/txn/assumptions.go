package txn

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// assume records a fact that the verdict relies on and that the history does not state.
func (f *findings) assume(format string, args ...any) {
	f.assumed = append(f.assumed, fmt.Sprintf(format, args...))
}

// assumeForPass records the assumptions that matter only if the history passes all requested checks.
func (f *findings) assumeForPass(c *compiled) {
	if w, found := c.readRetry(); found {
		f.assume("%s was written to %s by %s and also by a failed transaction; reads of it are attributed to %[3]s",
			c.value(w), c.keys.name[c.vs.key[w]], c.name(c.writer[w]))
	}
	if others := f.names(); len(f.opts.models()) == 0 && len(others) > 0 {
		f.assume("only the requested anomalies count; the history also shows %s", strings.Join(others, ", "))
	}
}

// readRetry returns a write that a committed transaction read and whose value a failed transaction wrote as well.
func (c *compiled) readRetry() (w int32, found bool) {
	retries := map[int32]bool{}
	for w, t := range c.writer {
		if c.txns[t].Outcome == history.Failed {
			if other := c.vs.find(c.vs.key[w], c.vs.value[w]); c.in[c.writer[other]] {
				retries[other] = true
			}
		}
	}
	for t := int32(0); len(retries) > 0 && int(t) < len(c.txns); t++ {
		for f := c.start[t]; c.in[t] && f < c.start[t+1]; f++ {
			op := c.op(f, t)
			if op.Kind != Read || op.Unread || op.Nil {
				continue
			}
			values := op.List
			if values == nil {
				values = []int64{op.Value}
			}
			for _, v := range values {
				if w := c.vs.find(c.key[f], v); retries[w] {
					return w, true
				}
			}
		}
	}
	return -1, false
}

// assumeOptions records the options that order the versions of registers.
func (f *findings) assumeOptions() {
	if f.opts.LinearizableKeys {
		f.assume("each key is linearizable, so its versions follow real time")
	}
	if f.opts.SequentialKeys {
		f.assume("each key is sequentially consistent, so its versions follow the order of each process")
	}
	if f.opts.WFRKeys {
		f.assume("a write follows the version that its transaction read from the same key")
	}
}

// An orphanRead is a read of a value that no transaction in the history wrote.
type orphanRead struct {
	txn, op int32
	place   int32 // its index in readFrom
	version int32 // the number of the value; see registers.versions
}

// explainOrphans classifies reads of unwritten values. Such a value is the initial value of its key if the key has only
// one, no read of the key returned nothing, and no read of the value started after a write of the key had completed.
// Any other such read is a garbage-read.
//
// The readers of an initial value precede all writers of the key, with one exception that Elle's published verdicts
// require: if a single transaction read the value and overwrote it, that order is assumed only with Options.WFRKeys.
func (r *registers) explainOrphans(reads []orphanRead, nilRead []bool) {
	if len(reads) == 0 {
		return
	}
	ended := slices.Repeat([]int64{endless}, len(r.keys.name)) // by key: when its first write completed
	for w, t := range r.writer {
		if k := r.vs.key[w]; r.txns[t].Outcome == history.OK {
			ended[k] = min(ended[k], int64(r.txns[t].Return))
		}
	}
	values := make([]int, len(r.keys.name))
	for _, v := range r.orphan {
		values[v.key]++
	}
	updates := make([]int, len(r.keys.name)) // by key: the reads of an unwritten value that a write follows
	for _, o := range reads {
		if slices.ContainsFunc(r.write[o.op:r.start[o.txn+1]], func(w int32) bool { return w >= 0 && r.vs.key[w] == r.key[o.op] }) {
			updates[r.key[o.op]]++
		}
	}
	var first, unordered []orphanRead // one read of each key
	listed := make([]bool, len(r.keys.name))
	for _, o := range reads {
		k, list := r.key[o.op], &first
		switch {
		case r.found.opts.StartsEmpty || values[k] > 1 || nilRead[k] || ended[k] < int64(r.txns[o.txn].Call):
			r.readers.add(o.version, o.txn, rw)
			r.found.add("garbage-read", func() Anomaly {
				return r.anomaly(fmt.Sprintf("%s read %s, which no transaction wrote", r.name(o.txn), r.valueAt(o.txn, o.op)), o.txn)
			})
			continue
		case updates[k] == 1 && !r.found.opts.WFRKeys:
			r.readers.add(o.version, o.txn, rw)
			list = &unordered
		default:
			r.readFrom[o.place], r.initials[k] = initial, r.op(o.op, o.txn).Value
		}
		if !listed[k] {
			listed[k], *list = true, append(*list, o)
		}
	}
	// A long fork shows in the reads alone, provided that each key is written once.
	r.found.readsOnly = len(r.writer) == 0 && slices.Max(values) == 1 && r.found.opts.onlyLongFork()
	if r.found.readsOnly {
		r.found.assume("the history omits its writes, and each value that was read is the only write of its key")
		return
	}
	r.assumeOfOrphans(first, "was there before the history started")
	r.assumeOfOrphans(unordered, "was written outside the history, and reads of it are not ordered against other writes")
}

// assumeOfOrphans records one assumption about the unwritten values of some keys.
func (r *registers) assumeOfOrphans(reads []orphanRead, claim string) {
	if len(reads) == 0 {
		return
	}
	if len(reads) > 1 {
		claim += fmt.Sprintf(" (likewise for %s)", plural.Count(len(reads)-1, "other key"))
	}
	o := reads[0]
	r.found.assume("%s, which %s read and no transaction wrote, %s", r.valueAt(o.txn, o.op), r.name(o.txn), claim)
}
