package checker

import (
	"math"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// A CounterOp is an operation that either adds the amount Add to a counter, or reads the counter and returns Value.
type CounterOp struct {
	Read  bool
	Add   int64 // may be negative
	Value int64
}

// Counter checks that every read lies between the lowest and the highest value that the counter can have held during the
// read. That range includes all changes acknowledged before the read, plus any subset of the other changes invoked before it
// returned. Counter does not check that a single order explains all reads; checker/linear does that.
type Counter struct {
	View    func(op *history.Op) (c CounterOp, ok bool)
	Initial int64
	Bounds  *[2]int64 // the counter's minimum and maximum; nil: unbounded
	AtLeast int       // reads that a pass needs; 0: 1
}

// Check judges every read that is OK.
func (c Counter) Check(h *history.History) history.Result {
	return c.check(h, amount{n: c.Initial}, func(op *history.Op) (counterStep, bool) {
		x, ok := c.View(op)
		if x.Read {
			return counterStep{reads: true, value: amount{n: x.Value}}, ok
		}
		return counterStep{adds: true, delta: amount{n: x.Add}}, ok
	})
}

// A counterStep is a CounterOp with exact numbers. A step that adds and reads returns the value after its own change.
type counterStep struct {
	adds, reads  bool
	delta, value amount
}

// check is Check with initial and view in place of c.Initial and c.View.
func (c Counter) check(h *history.History, initial amount, view func(*history.Op) (counterStep, bool)) history.Result {
	var called, done sums // of changes that did not fail, by call; of those that are OK, by return
	var reads []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		x, ok := view(op)
		if !ok || op.Outcome == history.Failed {
			continue
		}
		if x.reads && op.Outcome == history.OK {
			reads = append(reads, op)
		}
		if x.adds {
			called.add(op.Call, x.delta)
			if op.Outcome == history.OK {
				done.add(op.Return, x.delta)
			}
		}
	}
	called.sum()
	done.sum()
	r := history.Passed("%s of the counter stayed within the range that the adds allow", plural.Count(len(reads), "read")).
		Summarized("%s in the allowed range", plural.Count(len(reads), "read"))
	for _, op := range reads {
		x, _ := view(op)
		definite := done.before(op.Call)         // acknowledged before the read started
		possible := called.before(op.Return + 1) // invoked before the read returned
		own := changeBy(op.Call, x.delta)
		least := initial.plus(definite.up).plus(own.up).plus(possible.down)
		most := initial.plus(definite.down).plus(own.down).plus(possible.up)
		if b := c.Bounds; b != nil && !x.value.within(amount{n: b[0]}, amount{n: b[1]}) {
			return history.Refuted([]int{op.Index}, "%s read %s, but the counter is limited to the range %d to %d", name(op), x.value, b[0], b[1]).As("out-of-bounds")
		}
		if x.value.within(least, most) {
			continue
		}
		failure := history.Refuted([]int{op.Index}, "%s read %s, but the adds until then allow only %s to %s",
			name(op), x.value, least, most).As("wrong-sum")
		if !x.value.roundsTo(least) && !x.value.roundsTo(most) {
			return failure
		}
		r = roundingDoubt(failure)
	}
	if least := or(c.AtLeast, 1); len(reads) < least {
		r = history.Scarce("the history has only %s of the counter; the minimum is %d", plural.Count(len(reads), "read"), least)
	}
	r.Evidence = map[string]any{"reads": len(reads), "changes": len(called.list)}
	return r
}

// add returns a + b, saturating at the limits of int64.
func add(a, b int64) int64 {
	switch {
	case b > 0 && a > math.MaxInt64-b:
		return math.MaxInt64
	case b < 0 && a < math.MinInt64-b:
		return math.MinInt64
	}
	return a + b
}

// sums holds running totals of changes over time, separately for increments and decrements.
type sums struct{ list []change }

type change struct {
	at       time.Duration
	up, down amount
}

func changeBy(at time.Duration, delta amount) change {
	if delta.sign() < 0 {
		return change{at: at, down: delta}
	}
	return change{at: at, up: delta}
}

func (s *sums) add(at time.Duration, delta amount) { s.list = append(s.list, changeBy(at, delta)) }

func (s *sums) sum() {
	sortBy(s.list, func(c change) time.Duration { return c.at })
	for i := 1; i < len(s.list); i++ {
		s.list[i].up = s.list[i].up.plus(s.list[i-1].up)
		s.list[i].down = s.list[i].down.plus(s.list[i-1].down)
	}
}

// before returns the sum of the increments and the sum of the decrements before the given time.
func (s *sums) before(at time.Duration) change {
	if i := sort.Search(len(s.list), func(i int) bool { return s.list[i].at >= at }); i > 0 {
		return s.list[i-1]
	}
	return change{}
}
