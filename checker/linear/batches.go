package linear

import (
	"iter"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
)

// batchOps is the number of operations that [CheckSeq] checks at once. They take about 15 MB.
const batchOps = 1 << 15

// CheckSeq is [Check] for a history that may be too long to keep in memory. It ranges over ops up to three times, each time
// to the end, and must get the same operations each time.
//
// A long history is checked in batches of whole objects, so only one batch and the objects in use take memory. That needs
// operations in call order, and no client that calls at the instant of its last return. Any other history is checked as a
// whole, and so is a history that does not pass, because the report of a failure may depend on other objects.
func CheckSeq[S comparable](m Model[S], ops iter.Seq[Op], b Budget) Report {
	return checkInBatches(m, ops, b, batchOps)
}

func checkInBatches[S comparable](m Model[S], ops iter.Seq[Op], b Budget, size int) Report {
	if m.Key == nil {
		return Check(m, slices.Collect(ops), b)
	}
	c := census{sizes: map[string]int{}, returned: map[string]time.Duration{}, called: math.MinInt64}
	var first []Op // the whole history, unless it is longer than a batch
	for o := range ops {
		if len(first) <= size {
			if len(first) == cap(first) {
				first = slices.Grow(first, 3*len(first)) // append would copy a long slice many times
			}
			first = append(first, o)
		}
		if o.Outcome != history.Failed {
			c.count(m.Key(o.In), &o)
		}
	}
	if len(first) <= size {
		return Check(m, first, b)
	}
	if !c.entangled && c.ops > 0 {
		if r, ok := passInBatches(m, ops, b, &c, size); ok {
			return r
		}
	}
	return Check(m, slices.AppendSeq(make([]Op, 0, c.ops), ops), b)
}

// A census describes the operations of a history that did not fail.
type census struct {
	ops       int
	sizes     map[string]int           // by key: the number of operations
	returned  map[string]time.Duration // by client: the end of its last operation
	called    time.Duration            // the last call
	entangled bool                     // the objects may not be independent: see [apart]
}

func (c *census) count(key string, o *Op) {
	c.ops++
	c.sizes[key]++
	last, known := c.returned[o.Client]
	if o.Call < c.called || known && last == o.Call && o.Client != "" {
		c.entangled = true
	}
	c.called = o.Call
	if o.Outcome == history.Unknown {
		delete(c.returned, o.Client)
	} else {
		c.returned[o.Client] = end(o)
	}
}

// passInBatches checks each object after its last operation. ok is false if an object does not pass; b.Confirm is then
// unchanged. Each batch gets its share of Porcupine's remaining budget.
func passInBatches[S comparable](m Model[S], ops iter.Seq[Op], b Budget, c *census, size int) (_ Report, ok bool) {
	total := Report{Verdict: history.Pass, Reason: passed(c.ops, len(c.sizes), m.Name)}
	confirm := b.Confirm
	if confirm != nil {
		b.Confirm = new(*confirm)
	}
	open := map[string][]Op{}
	batch := make([]Op, 0, size+size/8)
	left := c.ops
	for o := range ops {
		if o.Outcome == history.Failed || total.Verdict != history.Pass {
			continue
		}
		key := m.Key(o.In)
		object := open[key]
		if object == nil {
			object = make([]Op, 0, c.sizes[key])
		}
		if object = append(object, o); len(object) < cap(object) {
			open[key] = object
			continue
		}
		delete(open, key)
		if batch = append(batch, object...); len(batch) < min(size, left) {
			continue
		}
		reserved := 0 // Porcupine's steps for the later batches
		if confirm != nil {
			reserved = b.Confirm.Steps / left * (left - len(batch))
			b.Confirm.Steps -= reserved
		}
		r := Check(m, batch, b)
		if confirm != nil {
			b.Confirm.Steps += reserved
		}
		total.Verdict, total.Steps = r.Verdict, total.Steps+r.Steps
		if total.Engine == "" {
			total.Engine = r.Engine
		}
		left -= len(batch)
		batch = batch[:0]
	}
	if total.Verdict != history.Pass || left != 0 {
		return Report{}, false
	}
	if confirm != nil {
		*confirm = *b.Confirm
	}
	return total, true
}
