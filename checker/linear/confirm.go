package linear

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"

	"github.com/anishathalye/porcupine"

	"faultlab/checker/history"
)

// This file uses Porcupine as a second checker. It may share the model with the first checker. It does not share the
// code that groups, orders, shifts or reduces operations, so that a bug in that code causes a disagreement.

const (
	counterexampleSteps = 500_000 // the budget for one counterexample
	firstRoundSteps     = 8       // the budget per operation in the first attempt at an object that passed
	setupSteps          = 2       // the cost per operation of starting Porcupine
)

// Confirm has Porcupine repeat the check that gave the report r, and adds the results to b.Confirm. It does nothing if
// b.Confirm is nil or the report is neither a pass nor a failure. [Check] and [CheckEach] call it, so it is needed only
// to confirm a report later.
//
// Porcupine gets one object at a time and no timeout, so its results are deterministic unless b has a Context.
func Confirm[S comparable](model func(key string) Model[S], ops []Op, r Report, b Budget) {
	switch {
	case b.Confirm == nil:
	case r.Verdict == history.Pass:
		if key, rejected := confirmPass(model, ops, b.orDefault()); rejected {
			disagree(b.Confirm, model(key).Name, key, "is linearizable")
		}
	case r.Verdict == history.Fail:
		confirmFailure(model, ops, r, b.orDefault())
	}
}

// CrossCheck has Porcupine check the result r of a checker that does not use the model m, and adds the results to
// b.Confirm, unless that is nil. For a pass, ops is the whole history; see [history.Confirmation.Rejected].
//
// Otherwise ops is the counterexample. If Porcupine rejects it, the returned copy of r has Porcupine's visualization. If
// not, nothing is recorded, because the model may cover only a part of the guarantee. The verdict never changes.
func CrossCheck[S comparable](m Model[S], ops []Op, r history.Result, b Budget) history.Result {
	if b.Confirm == nil {
		return r
	}
	b = b.orDefault()
	if r.Verdict == history.Pass {
		if key, rejected := confirmPass(func(string) Model[S] { return m }, ops, b); rejected {
			b.Confirm.Rejected = fmt.Sprintf("the %s %q", m.Name, key)
		}
		return r
	}
	keys, objects := objectsOf(m.Key, ops)
	left := counterexampleSteps
	for _, key := range keys {
		if verdict, _ := secondOpinion(&m, objects[key], b.Steps, &left, b); verdict != history.Fail {
			continue
		}
		b.Confirm.Counterexamples++
		b.Confirm.ConfirmedCounterexamples++
		var example []Op
		for _, o := range objects[key] {
			example = append(example, *o)
		}
		r.Picture = func(w io.Writer) error { return picture(&m, example, example, w) }
		break
	}
	return r
}

// objectsOf groups the operations that did not fail by their keys, which it lists in the order of ops. keyOf may be nil.
func objectsOf(keyOf func(in any) string, ops []Op) (keys []string, objects map[string][]*Op) {
	objects = map[string][]*Op{}
	for i := range ops {
		if ops[i].Outcome == history.Failed {
			continue
		}
		key := ""
		if keyOf != nil {
			key = keyOf(ops[i].In)
		}
		if objects[key] == nil {
			keys = append(keys, key)
		}
		objects[key] = append(objects[key], &ops[i])
	}
	return keys, objects
}

// confirmPass checks as many objects as the budget allows, smallest first. An object that Porcupine does not decide
// quickly gets another attempt with more steps after the others. It stops at the first object that Porcupine rejects,
// and returns its key.
//
// Inferred outcomes are kept. They only rule out orders, so an order that Porcupine finds is also valid for the
// recorded outcomes.
func confirmPass[S comparable](model func(key string) Model[S], ops []Op, b Budget) (_ string, rejected bool) {
	c := b.Confirm
	keys, objects := objectsOf(model("").Key, ops)
	c.Objects += len(keys)
	slices.SortStableFunc(keys, func(x, y string) int { return len(objects[x]) - len(objects[y]) })
	for perOp := int64(firstRoundSteps); len(keys) > 0; perOp *= 8 {
		var again []string
		for _, key := range keys {
			m, object := model(key), objects[key]
			limit := int(min(perOp*int64(len(object)), int64(b.Steps)))
			verdict, exhausted := secondOpinion(&m, object, limit, &c.Steps, b)
			switch {
			case verdict == history.Pass:
				c.Confirmed++
			case verdict == history.Fail:
				return key, true
			case exhausted && limit < b.Steps:
				again = append(again, key)
			}
		}
		keys = again
	}
	return "", false
}

// confirmFailure checks the counterexample of a failure, and the whole object without its inferred outcomes. The
// failure is confirmed if Porcupine rejects one of them and accepts neither.
func confirmFailure[S comparable](model func(key string) Model[S], ops []Op, r Report, b Budget) {
	c, keyOf := b.Confirm, model("").Key
	m, keys := model(r.Key), []string{r.Key}
	var object, example []*Op
	if r.together != nil {
		keys = r.together
	}
	for _, o := range ops {
		if keyOf != nil && (o.Outcome != history.Failed || o.Inferred) && !slices.Contains(keys, keyOf(o.In)) {
			continue
		}
		if o.Inferred {
			o.Outcome = history.Unknown
		}
		if o.Outcome != history.Failed {
			object = append(object, &o)
		}
	}
	for _, o := range r.example {
		o.Call, o.Return = o.called(), o.over()
		example = append(example, &o)
	}
	ask := func(ops []*Op, left *int) (v history.Verdict) {
		if r.together != nil {
			v, _ = secondOpinion(new(joint(model, keys)), ops, b.Steps, left, b)
		} else {
			v, _ = secondOpinion(&m, ops, b.Steps, left, b)
		}
		return v
	}
	c.Counterexamples++
	small := history.Undetermined
	if len(example) > 0 {
		small = ask(example, new(counterexampleSteps))
	}
	left := c.Steps
	if small == history.Undetermined {
		left = max(left, counterexampleSteps)
	}
	switch whole := ask(object, &left); {
	case whole == history.Pass:
		disagree(c, m.Name, r.Key, "is not linearizable")
	case small == history.Pass:
		disagree(c, m.Name, r.Key, fmt.Sprintf("has the operations %v as a counterexample", r.Ops))
	case whole == history.Fail || small == history.Fail:
		c.ConfirmedCounterexamples++
	}
}

// disagree records that Porcupine contradicts a claim of the first checker.
func disagree(c *history.Confirmation, model, key, claim string) {
	object := "the object"
	if key != "" {
		object += fmt.Sprintf(" %q", key)
	}
	c.Disagreement = cmp.Or(c.Disagreement,
		fmt.Sprintf("lab's checker says that %s (%s) %s, but Porcupine disagrees", object, model, claim))
}

// secondOpinion decides one object with Porcupine. It uses at most limit steps, and subtracts them from *left.
// exhausted reports whether a higher limit might give a verdict.
func secondOpinion[S comparable](m *Model[S], ops []*Op, limit int, left *int, b Budget) (_ history.Verdict, exhausted bool) {
	// Porcupine copies and hashes one bit per operation at each step, and stores the copy.
	cost := 1 + len(ops)/4096
	most := min(limit, *left, maxPorcupineSteps(len(ops))*cost)
	used := setupSteps * len(ops)
	if used+cost*len(ops) > most {
		return history.Undetermined, most == limit
	}
	cancelled := false
	guarded := guardModel(m, func() bool {
		used += cost
		cancelled = cancelled || used%1024 < cost && b.over() != ""
		return used <= most && !cancelled
	})
	step := guarded.Step
	guarded.Step = func(state, in, out any) (bool, any) {
		used += stateCost(state)
		return step(state, in, out)
	}
	ok := porcupine.CheckOperations(withClientOrder(guarded.Model, ops))
	*left -= min(used, most)
	switch {
	case ok:
		return history.Pass, false
	case cancelled || guarded.vast.Load() || guarded.broke.Load() != nil:
		return history.Undetermined, false
	case used > most:
		return history.Undetermined, most == limit
	}
	return history.Fail, false
}

// stateCost estimates the extra steps that it costs to copy, hash and compare a large state.
func stateCost(state any) int {
	if set, many := state.([]any); many {
		return len(set) * len(set) / 16
	}
	if v := reflect.ValueOf(state); v.Kind() == reflect.String {
		return v.Len() / 256
	}
	return 0
}

// A sequencedInput is the input of an operation, with its place in its client's order.
type sequencedInput struct {
	in       any
	mark     string   // identifies the operation if it waits for another; otherwise ""
	releases []string // the marks of the operations that wait for this one
}

// A sequencedState is the state of a model, with the operations that no longer wait.
type sequencedState struct {
	state    any
	released []string // their marks
}

// withClientOrder converts operations for Porcupine, with their own times. Porcupine lets operations that meet at an
// instant overlap, even if they belong to one client. If there are such operations, the returned model rejects the
// later one until the earlier one is linearized.
func withClientOrder(m porcupine.Model, ops []*Op) (porcupine.Model, []porcupine.Operation) {
	ops = slices.Clone(ops)
	slices.SortStableFunc(ops, func(a, b *Op) int { return cmp.Compare(a.Call, b.Call) })
	all, inputs := make([]porcupine.Operation, len(ops)), make([]sequencedInput, len(ops))
	last, waits := map[string]int{}, false // last has each client's latest operation that returned
	for i, o := range ops {
		unknown := o.Outcome == history.Unknown
		all[i] = porcupine.Operation{Input: porcupineInput{o.In, unknown}, Call: int64(o.Call), Return: math.MaxInt64}
		if p, known := last[o.Client]; known && o.Client != "" && all[p].Return == all[i].Call {
			inputs[i].mark, waits = fmt.Sprint(i), true
			inputs[p].releases = append(inputs[p].releases, inputs[i].mark)
		}
		if !unknown {
			all[i].Output, all[i].Return = o.Out, int64(max(o.Call, o.Return))
			last[o.Client] = i
		}
	}
	if !waits {
		return m, all
	}
	for i := range all {
		inputs[i].in = all[i].Input
		all[i].Input = inputs[i]
	}
	return sequenced(m), all
}

// sequenced wraps a model for inputs of the type sequencedInput. The released operations depend only on the set of
// linearized operations, which Porcupine compares itself, so Equal and Hash ignore them.
func sequenced(m porcupine.Model) porcupine.Model {
	wrapped := porcupine.Model{
		Init: func() any { return sequencedState{state: m.Init()} },
		Step: func(state, input, out any) (bool, any) {
			s, in := state.(sequencedState), input.(sequencedInput)
			if in.mark != "" && !slices.Contains(s.released, in.mark) {
				return false, state
			}
			ok, next := m.Step(s.state, in.in, out)
			released := slices.DeleteFunc(slices.Concat(s.released, in.releases), func(x string) bool { return x == in.mark })
			return ok, sequencedState{next, released}
		},
		Equal: func(a, b any) bool {
			x, y := a.(sequencedState).state, b.(sequencedState).state
			if m.Equal != nil {
				return m.Equal(x, y)
			}
			return x == y
		},
	}
	if m.Hash != nil {
		wrapped.Hash = func(state any) uint64 { return m.Hash(state.(sequencedState).state) }
	}
	return wrapped
}
