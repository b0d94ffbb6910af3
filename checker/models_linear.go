package checker

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/plural"
)

// A turn is a function that translates an operation into the input and output of a checker/linear model. The output is
// used only if the operation is OK. The error is errUnknownOperation or comes from [call.wrong].
type turn func(o *objects, c call) (in, out any, err error)

// The type nothing is the output of a read that returned no value.
type nothing struct{}

// unrecorded is the output of a read of null that observed nothing; see Question.NullRead.
type unrecorded struct{}

// mismatchedReply is the output of an operation whose reply does not match its request. Such a reply is the node's
// failure.
type mismatchedReply struct{}

// unchecked is the output of an operation that the model accepts and that constrains nothing.
type unchecked struct{}

// objects collects the operations that a linear model checks.
type objects struct {
	name, words string
	turn        turn
	check       func(o *objects) linear.Report
	q           Question

	added    opList      // without the failed ones
	ops      []linear.Op // the copy of added that a check reads and modifies
	failed   int
	rejected []linear.Op     // the failed writes of registers, which a counterexample may name
	skipped  int             // operations whose output is unchecked
	keys     map[string]bool // of the independent objects; collected only for Question.Initial
	named    history.Value   // the key that a value itself contains, if any
	other    []Example       // replies that do not match their requests
	notes    eventNotes

	readsNull  bool           // a read of null counts as the initial value of a register or a counter
	addsReturn bool           // some add of a counter returned a number other than its delta
	lockNames  map[int]string // by Op.Index, the values in the invocations of acquire and release
	blind      bool           // see [observesNothing]
	otherLocks bool           // the history does not pass if those values name separate locks

	registers registerFacts
}

// An opList stores operations in chunks. One growing slice would copy a long history about five times.
type opList struct {
	chunks [][]linear.Op
	len    int
}

func (l *opList) add(op linear.Op) {
	const chunkSize = 1024
	if l.len%chunkSize == 0 {
		l.chunks = append(l.chunks, make([]linear.Op, 0, min(l.len, chunkSize)))
	}
	last := &l.chunks[len(l.chunks)-1]
	*last = append(*last, op)
	l.len++
}

func object(name, about, words string, t turn, check func(o *objects) linear.Report) Model {
	return Model{Name: name, About: about, Words: words, whole: true, fails: true, open: func(q Question) piece {
		return &objects{name: name, words: words, turn: t, check: check, q: q, keys: map[string]bool{}}
	}}
}

func (o *objects) add(c call) error {
	if c.Outcome == history.Failed && !isRead(c.f) && c.f != "cas" && contradicts(c.asked, c.answered) {
		c.at, _ = c.Out.(history.Jepsen)
		return c.wrong("a completion that matches the invocation %s, not %s", c.told(), c.answered)
	}
	if c.Outcome != history.OK {
		c.answered = history.Value{}
	}
	in, out, err := o.turn(o, c)
	if errors.Is(err, errUnknownOperation) {
		return c.wrong("an operation of a %s (%s), not %s", o.name, o.words, c.told())
	}
	if err != nil {
		return err
	}
	if _, skip := out.(unchecked); skip {
		o.skipped++
		return nil
	}
	if _, other := out.(mismatchedReply); other {
		o.other = append(o.other, mismatchExample(c))
		return nil
	}
	if err := o.one(c, in); err != nil {
		return err
	}
	op := linear.From(c.Op, in, out)
	if _, skipped := out.(unrecorded); skipped {
		op = unobserved(op)
	}
	if c.Outcome == history.Failed {
		if !isConditional(in) {
			o.drop(op)
			return nil
		}
		if !o.q.Mismatch {
			o.notes.note(c.at, "a failed "+c.f+" had no effect and observed nothing; see --failed-cas")
			o.drop(op)
			return nil
		}
		op.Outcome, op.Out = history.OK, false
	}
	if o.q.Initial != nil {
		o.keys[c.key] = true
	}
	o.added.add(op)
	return nil
}

// unobserved returns a read whose result was not recorded.
func unobserved(read linear.Op) linear.Op {
	read.Outcome, read.Out = history.Unknown, nil
	return read
}

// drop records a failed operation, which the check ignores.
func (o *objects) drop(op linear.Op) {
	o.failed++
	switch op.In.(type) {
	case linear.Write, linear.CAS:
		o.rejected = append(o.rejected, op)
	}
}

// contradicts reports whether two values have different numbers at the same position. It ignores other differences,
// because a failed operation may report an error in place of its value.
func contradicts(a, b history.Value) bool {
	if a.Kind == history.Int && b.Kind == history.Int {
		return !alike(a, b)
	}
	if a.Kind != history.List || b.Kind != history.List {
		return false
	}
	x, y := a.List(), b.List()
	return len(x) == len(y) && !slices.EqualFunc(x, y, func(a, b history.Value) bool { return !contradicts(a, b) })
}

// one checks that the operations act on a single object when the history was not split by key. It rejects values such
// as {"key":"x","value":1} that name different keys, because those keys would be merged into one object. Queues and
// sets may contain such values.
func (o *objects) one(c call, in any) error {
	switch in.(type) {
	case linear.Read, linear.Write, linear.CAS, linear.Acquire, linear.Release, linear.Take, linear.Use:
	default:
		return nil
	}
	key, _, keyed := c.asked.Keyed()
	if !keyed || keyOf(in) != "" {
		return nil
	}
	if o.named.Kind != history.Nil && shown(o.named) != shown(key) {
		return c.wrong("a key in each invocation, since the history has the keys %s and %s", o.named, key)
	}
	o.named = key
	return nil
}

// isConditional reports whether an operation is conditional, so that its failure may be a rejection.
func isConditional(in any) bool {
	switch in.(type) {
	case linear.CAS, linear.Use:
		return true
	}
	return false
}

// answer checks the collected operations. An object on which all operations failed is linearizable; the splitter
// decides whether the whole history is then unknown. If some operations took effect but none returned an observation,
// no reply could have been wrong, so the verdict is unknown.
func (o *objects) answer() (a Judgement) {
	defer func() { a.Assumptions = o.notes.sentences() }()
	o.ops = slices.Concat(o.added.chunks...)
	switch {
	case len(o.other) > 0:
		return mismatchFailure(o.other)
	case len(o.ops) == 0 && o.skipped > 0:
		return Judgement{Result: history.Doubted("no operation that %s checks took effect", o.name)}
	case len(o.ops) == 0:
		return Judgement{Result: history.Passed("every operation failed, so none took effect (%s)",
			plural.Count(o.failed, "operation"))}
	}
	if o.q.Initial != nil {
		o.q.Initial = new(spelled(*o.q.Initial, o.ops))
		o.fill()
	}
	valueless := o.valueless()
	starts := o.likelyStarts()
	report := o.check(o)
	a.Result = report.Result()
	a.Ops = slices.DeleteFunc(a.Ops, func(index int) bool { return index == prefillIndex })
	switch {
	case a.Verdict == history.Pass && (valueless || o.answers() == 0):
		a.Result = history.Doubted("%s cannot be checked: no read returned a value, "+
			"and no other reply shows the state of the %s", plural.Count(len(o.ops), "operation"), o.name)
	case a.Verdict == history.Pass && o.blind:
		a.Result = nothingObserved()
	case o.otherLocks:
		a.doubt("the history does not pass if the values of acquire and release name separate locks: " +
			"put the name of a lock into the field key, or remove the values")
	case a.Verdict == history.Fail:
		if o.readsNull { // any value that was written would then pass as the initial value
			o.q.adviseOnNulls(&a.Result)
			starts = nil
		}
		o.q.Confirm = nil // the checks for a hint decide no verdict
		o.suggestInitial(starts)
	case a.Verdict == history.Undetermined && o.q.over() == nil:
		a.Reason += fmt.Sprintf("; --model %s needs a higher --budget than %d", o.name, cmp.Or(o.q.Steps, defaultSearchSteps))
	}
	return a
}

// valueless reports whether all operations read and write only null, as when a file has its values in another field.
// Call it before o.check.
func (o *objects) valueless() bool {
	for _, op := range o.ops {
		switch op.In.(type) {
		case linear.Read, linear.Write, linear.RegisterSteps:
		default:
			return false
		}
		hasValue := false
		mentioned(op, func(value string) { hasValue = hasValue || value != nilValue })
		if hasValue {
			return false
		}
	}
	return true
}

// answers counts the replies that could have been wrong: reads, rejections, and operations on a lock that has more than
// one operation. Call it after o.check, which decides how reads of null are interpreted.
func (o *objects) answers() (n int) {
	locks := map[string]int{}
	for _, op := range o.ops {
		switch op.In.(type) {
		case linear.RegisterSteps:
			reads, _ := op.Out.([]linear.RegisterRead)
			for _, r := range reads {
				if r.Known {
					n++
				}
			}
		case linear.Acquire, linear.Take:
			if op.Out == false {
				n++
			} else if op.Out != nil || op.Index == prefillIndex {
				locks[keyOf(op.In)]++
			}
		default:
			if op.Out != nil {
				n++
			}
		}
	}
	for _, taken := range locks {
		n += taken - 1
	}
	return n
}
