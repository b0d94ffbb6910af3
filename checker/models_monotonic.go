package checker

import (
	"slices"

	"faultlab/checker/history"
)

// monotonicReader reads the history of numbers that never decrease. It ignores failed and unknown operations, which is
// sound because a number may grow by any amount at any time.
type monotonicReader struct {
	sawNumber bool // some read returned a value other than null
	unkeyed   bool // some read returned a plain number
}

// A monotonicStep is a read or an increment, with the numbers that it returned.
type monotonicStep struct {
	f        string
	numbers  []keyedNumber
	argument history.Value // of an increment: its key or its delta
}

// A keyedNumber is the value of one key.
type keyedNumber struct {
	key    string  // theNumber, or "key 4"
	value  *amount // nil is the initial value, which is below every number
	raised bool    // the operation raised the key to this value
	rank   int64   // of the value among all values of the history
}

const theNumber = "the number"

func keyLabel(key history.Value) string { return "key " + keyName(key) }

func assumeUnchecked(f string) string {
	return "where " + f + " does not return the number's value, only reads are compared"
}

func (r *monotonicReader) read(c call, p *premises) (any, error) {
	switch c.f {
	case "read":
		numbers, err := readNumbers(c, p)
		if len(numbers) == 0 {
			return nil, err
		}
		r.sawNumber = r.sawNumber || slices.ContainsFunc(numbers, func(n keyedNumber) bool { return n.value != nil })
		r.unkeyed = r.unkeyed || numbers[0].key == theNumber && numbers[0].value != nil
		return monotonicStep{f: c.f, numbers: numbers}, nil
	case "add", "inc", "increment", "write":
		return r.readUpdate(c, p), nil
	}
	return nil, errUnknownOperation
}

// readUpdate returns the step of an update that may have returned numbers, or nil.
func (r *monotonicReader) readUpdate(c call, p *premises) any {
	if c.Outcome != history.OK {
		return nil
	}
	numbers, _ := readNumbers(c, &premises{}) // any other result is only an acknowledgement
	numbers = slices.DeleteFunc(numbers, func(n keyedNumber) bool { return n.value == nil })
	if len(numbers) == 0 || c.f == "write" {
		p.assume(assumeUnchecked(c.f))
		return nil
	}
	step := monotonicStep{f: c.f, numbers: numbers, argument: c.asked}
	in := invocation(c.Op)
	if c.key != "" {
		_, in.Value, _ = split(in.Value)
	}
	// The completion supplies a missing delta of add and increment, as in the model counter. Jepsen's inc has no delta.
	if c.f == "inc" && (in.Value.Kind == history.Nil || in.Uninvoked && in.Value.Kind == history.Map) {
		step.argument = history.Value{}
	}
	if !alike(step.argument, c.answered) {
		p.adds.returnValue = true
	}
	return step
}

// readNumbers returns the observations in a result, which is a number or a map of numbers.
func readNumbers(c call, p *premises) (all []keyedNumber, err error) {
	fields := []history.Value{{}, c.answered}
	isMap := c.answered.Kind == history.Map
	if isMap {
		fields = c.answered.List()
	}
	for field := range slices.Chunk(fields, 2) {
		c.answered = field[1]
		switch n, null, err := readNumber(c, p); {
		case err != nil:
			return nil, err
		case n == nil && !null:
		case isMap:
			all = append(all, keyedNumber{key: keyLabel(field[0]), value: n})
		default:
			all = append(all, keyedNumber{key: theNumber, value: n})
		}
	}
	return all, nil
}

func (r *monotonicReader) check(h *history.History, p *premises) history.Result {
	result := checkGrowth(rewritten(h, func(op *history.Op) { op.In = r.numbers(op.In.(monotonicStep), p) }), p.Steps)
	if result.Verdict == history.Pass && !r.sawNumber && !p.adds.returnValue {
		return history.Doubted("every read returned null, so no numbers can be compared")
	}
	return result
}

// numbers returns the values that the keys had directly after a step.
func (r *monotonicReader) numbers(step monotonicStep, p *premises) []keyedNumber {
	all := slices.Clone(step.numbers)
	if step.f == "read" {
		return all
	}
	plain := all[0].key == theNumber
	if !p.adds.returnValue || r.unkeyed && !plain {
		p.assume(assumeUnchecked(step.f))
		return nil
	}
	delta, hasDelta := amountOf(step.argument)
	if plain && hasDelta && (r.unkeyed || step.f != "inc") {
		p.assume(assumeAddReturnsValue)
		if p.adds.previous {
			all[0].value = new(all[0].value.plus(delta))
		}
		all[0].raised = delta.sign() > 0
		return all
	}
	p.assume(step.f + " raises a number, and returns the new value")
	own := keyLabel(step.argument)
	if plain && !r.unkeyed && step.argument.Kind != history.Nil {
		all[0].key = own
	}
	namesKey := slices.ContainsFunc(all, func(n keyedNumber) bool { return n.key == own })
	for i := range all {
		all[i].raised = !namesKey || all[i].key == own
	}
	return all
}
