package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/checker/linear"
)

// Begins returns an error if the model cannot start with Question.Initial.
func (m Model) Begins(initial history.Value) error {
	if initial.Kind == history.Nil {
		return nil
	}
	switch m.Name {
	case "linearizable-counter":
		if _, whole := initial.Int(); !whole {
			return fmt.Errorf("the initial value of a counter must be an integer, not %s", initial)
		}
	case "counter":
		return validateCounterStart(initial)
	case "bank":
		_, err := bankStart(initial, m.overdraft)
		return err
	}
	if m.ignoresInitial(initial) {
		return fmt.Errorf("the model %s cannot start in that state", m.Name)
	}
	return nil
}

// ignoresInitial reports whether the model would start in another state than the given one.
func (m Model) ignoresInitial(initial history.Value) bool {
	switch m.Name {
	case "register", "cas-register", "multi-register", "kv", "counter", "linearizable-counter", "bank", "rw-register", "long-fork":
		return false
	case "mutex", "owned-mutex":
		if slices.Contains([]string{"unlocked", "free", "released", "false", "0"}, strings.ToLower(named(initial))) {
			return false
		}
	}
	empty := initial.Kind >= history.List && len(initial.List()) == 0
	return !empty && len(prefill(m.Name, &initial, "")) == 0
}

// prefill returns the inputs of the operations that bring a new object of the named model to the given initial state.
func prefill(model string, initial *history.Value, key string) (inputs []any) {
	if initial == nil {
		return nil
	}
	if model == "mutex" && slices.Contains([]string{"locked", "held", "true", "1"}, strings.ToLower(named(*initial))) {
		return []any{linear.Acquire{Key: key}}
	}
	if initial.Kind != history.List {
		return nil
	}
	for _, v := range texts(*initial) {
		switch model {
		case "fifo-queue", "unordered-queue":
			inputs = append(inputs, linear.Enqueue{Key: key, Value: v})
		case "stack":
			inputs = append(inputs, linear.Push{Key: key, Value: v})
		case "linearizable-set":
			inputs = append(inputs, linear.Add{Key: key, Value: v})
		case "append-log":
			inputs = append(inputs, linear.Append{Key: key, Value: v})
		}
	}
	return inputs
}

// prefillIndex is the Index of the synthetic operations that [objects.fill] adds. Those operations appear in no history
// file.
const prefillIndex = -1

// fill prepends to the history synthetic operations that give each object its initial state.
func (o *objects) fill() {
	if len(prefill(o.name, o.q.Initial, "")) == 0 {
		return
	}
	var ops []linear.Op
	start := slices.MinFunc(o.ops, func(a, b linear.Op) int { return cmp.Compare(a.Call, b.Call) }).Call
	for _, key := range slices.Sorted(maps.Keys(o.keys)) {
		inputs := prefill(o.name, o.q.Initial, key)
		for i, in := range inputs {
			at := start - time.Duration(len(inputs)-i)
			ops = append(ops, linear.Op{Index: prefillIndex, Client: "--initial", In: in, Call: at, Return: at, Outcome: history.OK})
		}
	}
	o.ops = append(ops, o.ops...)
}

// spelled returns the initial value in the spelling that the operations use. Text typed by the user may match a keyword or a
// string in the history, and 1 may match 1.0.
func spelled(first history.Value, ops []linear.Op) history.Value {
	said := map[string]bool{}
	for _, op := range ops {
		mentioned(op, func(value string) { said[value] = true })
	}
	one := func(v history.Value) history.Value {
		for _, spelling := range v.Spellings() {
			if said[shown(spelling)] {
				return spelling
			}
		}
		return v
	}
	if first.Kind == history.List && !said[shown(first)] {
		var elements []history.Value
		for _, e := range first.List() {
			elements = append(elements, one(e))
		}
		return history.Vector(elements...)
	}
	if first.Kind != history.Map {
		return one(first)
	}
	var members []history.Value
	for i, list := 0, first.List(); i+1 < len(list); i += 2 {
		for _, key := range list[i].Spellings() {
			members = append(members, key, one(list[i+1]))
		}
	}
	return history.Members(members...)
}

// mentioned invokes the callback with each value that an operation writes, reads or compares with.
func mentioned(op linear.Op, say func(value string)) {
	switch out := op.Out.(type) {
	case string:
		say(out)
	case []string:
		for _, value := range out {
			say(value)
		}
	}
	switch in := op.In.(type) {
	case linear.Write:
		say(in.Value)
	case linear.CAS:
		say(in.Old)
		say(in.New)
	case linear.Contains:
		say(in.Value)
	case linear.Remove:
		say(in.Value)
	case linear.RegisterSteps:
		reads, _ := op.Out.([]linear.RegisterRead)
		for i, step := range in {
			if step.Set {
				say(step.Value)
			} else if i < len(reads) && reads[i].Known {
				say(reads[i].Value)
			}
		}
	}
}

// initial returns the value that the register with a key holds at first. Without Question.Initial that is nil, unless
// the register is seen to hold 0 or "" and no operation writes that value. By default, a read of null rules out 0.
func (o *objects) initial(key string, u *registerUse) string {
	if o.q.Initial != nil {
		return shown(own(*o.q.Initial, key))
	}
	first := nilValue
	if wasEmpty := o.q.NullRead == "" && u.readsNull; u.zero.seen && !u.zero.written && !wasEmpty {
		first = "0"
	}
	// If a store returns "" for a missing key, clients may still write "" to that store.
	if u.empty.seen && first == nilValue && (!u.empty.written || !u.readsNull) {
		first = emptyText
	}
	if first != nilValue {
		o.notes.assume("the initial value is " + first + " where " + first + " is read before any write (see --initial)")
	}
	return first
}

// The representations of nil and of the empty string in the models.
const (
	nilValue  = "nil"
	emptyText = `""`
)

// A registerUse summarizes the operations on a register, for [objects.initial].
type registerUse struct {
	readsNull   bool
	zero, empty valueUse // of the values 0 and ""
}

// A valueUse records whether operations observe a value, and whether they may write it.
type valueUse struct{ seen, written bool }

func (u *registerUse) add(op *linear.Op) {
	_, null := op.Out.(nothing)
	u.readsNull = u.readsNull || null
	u.zero.add(op, "0")
	u.empty.add(op, emptyText)
}

func (u *valueUse) add(op *linear.Op, value string) {
	switch in := op.In.(type) {
	case linear.Write:
		u.written = u.written || in.Value == value
	case linear.CAS:
		u.written = u.written || in.New == value && op.Out != false
		u.seen = u.seen || in.Old == value && op.Out == true
	case linear.Read:
		read, _ := op.Out.(string)
		u.seen = u.seen || read == value
	case linear.RegisterSteps:
		reads, _ := op.Out.([]linear.RegisterRead)
		for i, step := range in {
			u.written = u.written || step.Set && step.Value == value
			u.seen = u.seen || i < len(reads) && reads[i].Known && reads[i].Value == value
		}
	}
}

// own returns the initial value of the register with a key. If registers have keys, the parameter first may be a map
// with an initial value for each key.
func own(first history.Value, key string) history.Value {
	if key == "" || first.Kind != history.Map {
		return first
	}
	for i, list := 0, first.List(); i+1 < len(list); i += 2 {
		if shown(list[i]) == key || list[i].Kind == history.Int && shown(history.Word(named(list[i]))) == key {
			return list[i+1]
		}
	}
	return history.Value{}
}

// keyOf returns the key of an operation on a register or a lock, or "" if there is only one object.
func keyOf(in any) string {
	switch in := in.(type) {
	case linear.Read:
		return in.Key
	case linear.Write:
		return in.Key
	case linear.CAS:
		return in.Key
	case linear.Delete:
		return in.Key
	case textUpdate:
		return in.key
	case linear.Acquire:
		return in.Key
	case linear.Release:
		return in.Key
	case linear.Take:
		return in.Key
	case linear.Use:
		return in.Key
	}
	return ""
}

// likelyStarts returns the values of --initial that are worth trying if the history fails without that flag: the first
// value that an operation observed, and 0.
func (o *objects) likelyStarts() []string {
	if o.q.Initial != nil {
		return nil
	}
	switch o.name {
	case "mutex":
		return []string{"locked"}
	case "register", "cas-register", "multi-register", "kv", "linearizable-counter":
	default:
		return nil
	}
	first, at := "0", history.Endless
	for _, op := range o.ops {
		if value := observedValue(op); value != "" && op.Outcome == history.OK && op.Return < at {
			first, at = value, op.Return
		}
	}
	return slices.Compact([]string{first, "0"})
}

// observedValue returns the first value that an operation found in a register or a counter, or "".
func observedValue(op linear.Op) string {
	switch out := op.Out.(type) {
	case string:
		return out
	case int64:
		return fmt.Sprint(out)
	case []linear.RegisterRead:
		if i := slices.IndexFunc(out, func(r linear.RegisterRead) bool { return r.Known }); i >= 0 {
			return out[i].Value
		}
	}
	if cas, is := op.In.(linear.CAS); is && op.Out == true {
		return cas.Old
	}
	return ""
}

// suggestInitial records an assumption if the operations, which failed the check, pass with one of the initial values.
func (o *objects) suggestInitial(starts []string) {
	const steps = 1_000_000 // a hint must not delay the verdict much
	for _, start := range starts {
		v, err := history.Parse(start)
		if err != nil {
			continue
		}
		trial := *o
		trial.rejected = nil // only the verdict matters
		trial.notes, trial.keys = eventNotes{}, map[string]bool{}
		trial.q.Initial, trial.q.Steps, trial.q.Race = &v, min(cmp.Or(o.q.Steps, steps), steps), false
		for _, op := range o.ops {
			trial.keys[keyOf(op.In)] = true
		}
		if trial.answer().Verdict == history.Pass {
			o.notes.assume(suggestionOfInitial(start))
			return
		}
	}
}

func suggestionOfInitial(value string) string {
	return "the initial value is not " + value + "; the history passes with --initial " + value
}
