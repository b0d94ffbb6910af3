package linear

import (
	"time"

	"faultlab/checker/history"
)

// told holds the original times of an operation that history.Apart has shifted.
type told struct {
	call, end time.Duration
	tied      bool
}

// called returns the original call time of an operation.
func (o *Op) called() time.Duration {
	if o.told != nil {
		return o.told.call
	}
	return o.Call
}

// over returns the original end time of a returned operation.
func (o *Op) over() time.Duration {
	if o.told != nil {
		return o.told.end
	}
	return end(o)
}

// tied reports whether the operation follows an operation of the same client that ended at the instant of its call.
func (o *Op) tied() bool { return o.told != nil && o.told.tied }

// apart shifts the times of operations, which are in call order, so that the times order each client's operations: see
// [history.Apart]. Where times cannot do that, operations are marked as tied. If the parameter whole is true, apart
// instead picks one order of the simultaneous events. A pass then proves linearizability, but a failure does not
// disprove it, because another order may pass.
func apart(ops []Op, whole bool) (moved []Op, tangled bool) {
	spans, tangled := history.Apart(len(ops), func(i int) (string, time.Duration, time.Duration) {
		o := &ops[i]
		if o.Outcome == history.Unknown {
			return o.Client, o.Call, history.Endless
		}
		return o.Client, o.Call, end(o)
	}, whole)
	if spans == nil {
		return ops, false
	}
	moved = make([]Op, len(ops))
	all := make([]told, len(ops))
	for i, s := range spans {
		o := &moved[i]
		*o = ops[i]
		all[i] = told{o.called(), o.over(), s.Tied}
		o.Call, o.Return, o.told = s.Call, s.Return, &all[i]
	}
	return moved, tangled
}

// untied returns the operations with times that put simultaneous events in one possible order. Visualizations need
// this, because they show only intervals.
func untied(ops []Op) []Op {
	ops, _ = apart(ops, true)
	return ops
}

// ties links operations of one client that return and start at the same instant. The map after leads from the later
// operation's position to the earlier operation's, and the map before is its inverse.
type ties struct{ after, before map[int32]int32 }

func newTies(ops []Op) *ties {
	var t *ties
	last := map[string]int32{} // each client's last returned operation; tracked from the first tie on
	for i := range ops {
		if t == nil && !ops[i].tied() {
			continue
		}
		if t == nil {
			t = &ties{map[int32]int32{}, map[int32]int32{}}
			for j := range ops[:i] {
				if ops[j].Outcome != history.Unknown {
					last[ops[j].Client] = int32(j)
				}
			}
		}
		o := &ops[i]
		if p, known := last[o.Client]; known && o.tied() && end(&ops[p]) == o.Call {
			t.after[int32(i)], t.before[p] = p, int32(i)
		}
		if o.Outcome != history.Unknown {
			last[o.Client] = int32(i)
		}
	}
	return t
}

// leads reports whether x's client starts another operation, tied to x, at the instant when x returns. If so, x is not
// interchangeable with equal operations.
func (t *ties) leads(x int32) bool {
	if t == nil {
		return false
	}
	_, leads := t.before[x]
	return leads
}

// free reports whether the pending operation x may be linearized now. If x is tied to its client's previous operation,
// that operation must be linearized first.
func (s *searcher[S]) free(x int32) bool {
	if s.ties == nil {
		return true
	}
	p, tied := s.ties.after[x]
	return !tied || int(s.rank[p]) < s.stage || s.placed(p)
}
