package checker

import (
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/plural"
)

// batchOps is the number of operations that [checkInBatches] should check at once. They take about 15 MB.
const batchOps = 1 << 15

// checkInBatches is [linear.Check] for a history that may be too long to keep in memory. It ranges over ops up to three
// times, each time to the end, and must get the same operations each time.
//
// A long history is checked in batches of whole objects, so only one batch and the objects in use take memory. That needs
// operations in call order, and no client that calls at the instant of its last return. Any other history is checked as a
// whole, and so is a history that does not pass, because the report of a failure may depend on other objects.
func checkInBatches[S comparable](m linear.Model[S], ops iter.Seq[linear.Op], b linear.Budget, size int) linear.Report {
	if m.Key == nil {
		return linear.Check(m, slices.Collect(ops), b)
	}
	c := census{sizes: map[string]int{}, returned: map[string]time.Duration{}, called: math.MinInt64}
	var first []linear.Op // the whole history, unless it is longer than a batch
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
		return linear.Check(m, first, b)
	}
	if !c.entangled && c.ops > size {
		if r, ok := passInBatches(m, ops, b, &c, size); ok {
			return r
		}
	}
	return linear.Check(m, slices.AppendSeq(make([]linear.Op, 0, c.ops), ops), b)
}

// A census describes the operations of a history that did not fail.
type census struct {
	ops       int
	sizes     map[string]int           // by key: the number of operations
	returned  map[string]time.Duration // by client: the end of its last operation
	called    time.Duration            // the last call
	entangled bool                     // the objects may not be independent: see [history.Apart]
}

func (c *census) count(key string, o *linear.Op) {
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
		c.returned[o.Client] = max(o.Call, o.Return)
	}
}

// passInBatches checks each object after its last operation. ok is false if an object does not pass; b.Confirm is then
// unchanged. Each batch gets its share of Porcupine's remaining budget.
func passInBatches[S comparable](m linear.Model[S], ops iter.Seq[linear.Op], b linear.Budget, c *census, size int) (_ linear.Report, ok bool) {
	total := linear.Report{Verdict: history.Pass}
	total.Reason = fmt.Sprintf("%d operations on %s are linearizable as %s", c.ops, plural.Count(len(c.sizes), "object"), m.Name)
	confirm := b.Confirm
	if confirm != nil {
		b.Confirm = new(*confirm)
	}
	open := map[string][]linear.Op{}
	batch := make([]linear.Op, 0, size+size/8)
	left := c.ops
	for o := range ops {
		if o.Outcome == history.Failed || total.Verdict != history.Pass {
			continue
		}
		key := m.Key(o.In)
		object := open[key]
		if object == nil {
			object = make([]linear.Op, 0, c.sizes[key])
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
		r := linear.Check(m, batch, b)
		if confirm != nil {
			b.Confirm.Steps += reserved
		}
		total.Verdict = r.Verdict
		left -= len(batch)
		batch = batch[:0]
	}
	if total.Verdict != history.Pass || left != 0 {
		return linear.Report{}, false
	}
	if confirm != nil {
		*confirm = *b.Confirm
	}
	return total, true
}
