package multimaster

import (
	"sort"
	"time"

	"faultlab/checker/history"
)

// indexes holds the tables that several checks derive from one history. Each is built on its first use.
type indexes struct {
	of        *history.History
	owners    *owners
	locks     []lockTime
	explained map[int]bool  // by operation: an abort or an empty reply that the history explains
	congested map[int]bool  // by operation; see [judge.congested]
	longest   time.Duration // the duration of the longest operation; 0 until it is needed
}

// indexed returns the indexes of h.
func (j *judge) indexed(h *history.History) *indexes {
	if j.indexes.of != h {
		j.indexes = indexes{of: h}
	}
	return &j.indexes
}

// around returns a part of h.Ops that has all operations which overlap the closed interval [from, to], and few others.
func (j *judge) around(h *history.History, from, to time.Duration) []history.Op {
	x := j.indexed(h)
	if x.longest == 0 {
		for i := range h.Ops {
			x.longest = max(x.longest, h.Ops[i].Return-h.Ops[i].Call)
		}
	}
	ops := h.Ops[sort.Search(len(h.Ops), func(i int) bool { return h.Ops[i].Call >= from-x.longest }):]
	return ops[:sort.Search(len(ops), func(i int) bool { return ops[i].Call > to })]
}
