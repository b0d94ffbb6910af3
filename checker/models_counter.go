package checker

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
)

// counterReader reads a counter with exact arithmetic.
type counterReader struct{}

// addResults says what the adds of a history return. All keys must follow one convention, or a key that lost an add could
// pass by another convention.
type addResults struct {
	returnValue bool // some add returned a number other than its delta, as Redis's INCRBY does
	previous    bool // that number is taken as the value before the add
}

const assumeAddReturnsValue = "an add returned a number other than its delta, " +
	"so either every add returns the counter's new value or every add returns the previous one"

// validateCounterStart reports an error unless initial is a number.
func validateCounterStart(initial history.Value) error {
	_, err := counterStart(&initial)
	return err
}

// counterStart returns the initial value of a counter.
func counterStart(initial *history.Value) (amount, error) {
	if initial == nil || initial.Kind == history.Nil {
		return amount{}, nil
	}
	n, ok := amountOf(*initial)
	if !ok {
		return amount{}, fmt.Errorf("the initial value of a counter must be a number, not %s", initial)
	}
	return n, nil
}

func (r *counterReader) read(c call, p *premises) (any, error) {
	switch c.f {
	case "add", "increment", "decrement":
		return r.readChange(c, p)
	case "read":
		n, null, err := readNumber(c, p)
		if err != nil || n == nil && !null {
			return nil, err
		}
		if null {
			start, err := counterStart(p.Initial)
			return counterStep{reads: true, value: start}, err
		}
		return counterStep{reads: true, value: *n}, nil
	}
	return nil, errUnknownOperation
}

func (r *counterReader) readChange(c call, p *premises) (any, error) {
	v, err := operand(c)
	delta, ok := amountOf(v)
	switch {
	case err != nil || !ok && c.Outcome == history.Failed:
		return nil, err
	case !ok:
		return nil, errUnknownOperation
	}
	if in, _ := c.In.(history.Jepsen); in.Value.Kind == history.Nil {
		p.assume("where the invocation of " + c.f + " has no value, the value of its completion is the delta")
	}
	step := counterStep{adds: true, delta: delta}
	if c.f == "decrement" {
		step.delta = delta.negated()
	}
	if step.value, step.reads = amountOf(c.answered); !step.reads {
		return step, acknowledged(c)
	}
	if c.Outcome == history.OK && step.value.compare(delta) != 0 {
		p.adds.returnValue = true
	}
	return step, nil
}

// readNumber returns the number that a read observed, if any. null is set if the read observed the initial value.
func readNumber(c call, p *premises) (n *amount, null bool, err error) {
	if !p.observed(c) {
		return nil, false, nil
	}
	if c.answered.Kind == history.Nil {
		p.readsNull = true
		return nil, true, nil
	}
	value, ok := amountOf(c.answered)
	if !ok {
		return nil, false, c.wrong("a number as the value of a read, not %s", c.answered)
	}
	return &value, false, nil
}

func (r *counterReader) check(h *history.History, p *premises) history.Result {
	start, _ := counterStart(p.Initial) // Model.Begins has validated it
	if !p.hasInitial() {
		p.assume("the counter starts at 0 (see --initial)")
	}
	if p.adds.returnValue {
		p.assume(assumeAddReturnsValue)
	}
	check := func() history.Result {
		return Counter{}.check(h, start, func(op *history.Op) (counterStep, bool) {
			step := op.In.(counterStep)
			step.reads = step.reads && (!step.adds || p.adds.returnValue)
			if p.adds.previous {
				step.value = step.value.plus(step.delta)
			}
			return step, true
		})
	}
	result := check()
	if result.Verdict == history.Fail && !p.hasInitial() {
		if start = impliedStart(h); check().Verdict == history.Pass {
			p.assume(suggestionOfInitial(start.String()))
		}
	}
	return result
}

// impliedStart returns the first read of a counter, minus the changes that were acknowledged before that read.
func impliedStart(h *history.History) amount {
	first := slices.IndexFunc(h.Ops, func(op history.Op) bool { return !op.In.(counterStep).adds })
	if first < 0 {
		return amount{}
	}
	start := h.Ops[first].In.(counterStep).value
	for i := range first {
		if op := &h.Ops[i]; op.Outcome == history.OK && op.Before(&h.Ops[first]) {
			start = start.plus(op.In.(counterStep).delta.negated())
		}
	}
	return start
}
