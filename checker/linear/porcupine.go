package linear

import (
	"cmp"
	"fmt"
	"hash/maphash"
	"html"
	"io"
	"math"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/anishathalye/porcupine"

	"faultlab/checker/history"
)

// Limits on the cost of Porcupine's visualization. They are counts and not durations, so that the same failure always
// gives the same HTML page.
const (
	pictured     = 600     // up to this many operations, the whole object is drawn and not only its counterexample
	picturedMost = 5_000   // a counterexample with more operations is not drawn
	pictureSteps = 100_000 // operations tried
	pictureShown = 20_000  // states that the page describes
	pictureState = 500     // bytes in the description of one state
)

// porcupineInput wraps an operation's input for Porcupine.
type porcupineInput struct {
	in   any
	open bool
}

// asPorcupine converts a model for Porcupine, which must linearize every operation. An unknown operation that never
// takes effect is therefore linearized as a no-op. The callback pay enforces the budget: once it returns false, every
// step is rejected.
func asPorcupine[S comparable](m *Model[S], pay func() bool) porcupine.Model {
	describe := func(in, out any) string { return m.say(in.(porcupineInput).in, out) }
	show := func(s any) string { return m.show(s.(S)) }
	if m.Branch != nil {
		branching := porcupine.NondeterministicModel{
			Init: func() []any { return []any{m.Init} },
			Step: func(state, in, out any) []any {
				if !pay() {
					return nil
				}
				i := in.(porcupineInput)
				next, err := m.Branch(state.(S), i.in, out)
				var all []any
				if err == nil {
					for _, s := range next {
						all = append(all, s)
					}
				}
				if i.open {
					all = append(all, state)
				}
				return all
			},
			DescribeOperation: describe,
			DescribeState:     show,
		}
		model := branching.ToModel()
		model.StepContext = nil // Porcupine would prefer it to Step, which the callers wrap
		return model
	}
	seed := maphash.MakeSeed() // the seed does not affect results: equal hashes are compared in full
	return porcupine.Model{
		Init: func() any { return m.Init },
		Hash: func(state any) uint64 { return maphash.Comparable(seed, state.(S)) },
		Step: func(state, in, out any) (bool, any) {
			if !pay() {
				return false, state
			}
			i := in.(porcupineInput)
			next, err := m.Step(state.(S), i.in, out)
			if err != nil {
				return i.open, state
			}
			return true, next
		},
		DescribeOperation: describe,
		DescribeState:     show,
	}
}

// operations converts a history for Porcupine. Times are replaced by positions in the order of events, with calls before
// returns at the same instant. Unknown operations have no end.
func operations(ops []Op) []porcupine.Operation {
	type event struct {
		op   int
		over bool
	}
	var events []event
	for i := range ops {
		events = append(events, event{i, false})
		if ops[i].Outcome != history.Unknown {
			events = append(events, event{i, true})
		}
	}
	at := func(e event) int64 {
		if e.over {
			return int64(end(&ops[e.op]))
		}
		return int64(ops[e.op].Call)
	}
	slices.SortStableFunc(events, func(a, b event) int {
		switch x, y := at(a), at(b); {
		case x < y:
			return -1
		case x > y:
			return 1
		case a.over == b.over:
			return 0
		case b.over:
			return -1
		}
		return 1
	})
	all := make([]porcupine.Operation, len(ops))
	clients := map[string]int{}
	for i := range ops {
		o := &ops[i]
		c, ok := clients[o.Client]
		if !ok {
			c = len(clients)
			clients[o.Client] = c
		}
		all[i] = porcupine.Operation{ClientId: c, Input: porcupineInput{o.In, o.Outcome == history.Unknown}, Output: o.known(), Return: math.MaxInt64}
	}
	for t, e := range events {
		if e.over {
			all[e.op].Return = int64(t)
		} else {
			all[e.op].Call = int64(t)
		}
	}
	return all
}

// porcupineBytes limits the memory of Porcupine, which stores one bit per operation with each state.
const porcupineBytes = 256 << 20

// maxPorcupineSteps returns the number of steps that fit in porcupineBytes, for the given number of operations.
func maxPorcupineSteps(ops int) int { return porcupineBytes / (ops/8 + 100) }

// A guardedModel wraps a model for Porcupine. Porcupine runs its own goroutines, where a panic would end the program,
// and it takes quadratic time to merge a set of states.
type guardedModel struct {
	porcupine.Model
	broke atomic.Value // the text of the first panic
	vast  atomic.Bool  // a set of states was too large
}

// statesMost is how many states a branching model may be in at once.
const statesMost = 1000

func guardModel[S comparable](m *Model[S], pay func() bool) *guardedModel {
	t := &guardedModel{Model: asPorcupine(m, pay)}
	step := t.Step
	t.Step = func(state, in, out any) (ok bool, next any) {
		if set, many := state.([]any); many && len(set) > statesMost {
			t.vast.Store(true)
		}
		if t.vast.Load() || t.broke.Load() != nil {
			return false, state
		}
		defer func() {
			if p := recover(); p != nil {
				t.broke.CompareAndSwap(nil, fmt.Sprint(p))
				ok, next = false, state
			}
		}()
		return step(state, in, out)
	}
	return t
}

// porcupine decides one object with Porcupine, within the steps and the context of a budget.
func (m *Model[S]) porcupine(ops []Op, b Budget) history.Verdict {
	n, most := 0, min(b.Steps, maxPorcupineSteps(len(ops)))
	model := guardModel(m, func() bool {
		n++
		if n%1024 == 0 && b.over() != "" {
			n = most + 1
		}
		return n <= most
	})
	switch ok := porcupine.CheckOperations(model.Model, operations(ops)); {
	case ok:
		return history.Pass
	case n > most || model.vast.Load() || model.broke.Load() != nil:
		return history.Undetermined
	}
	return history.Fail
}

// picture draws one object, or only its counterexample if the object is too expensive. If the counterexample is too expensive
// as well, the page shows the partial result.
func picture[S comparable](m *Model[S], part, small []Op, w io.Writer) error {
	if len(small) > picturedMost {
		return fmt.Errorf("linear: picture: the counterexample has %d operations, and at most %d can be drawn", len(small), picturedMost)
	}
	var info porcupine.LinearizationInfo
	for _, shown := range [][]Op{part, small} {
		if len(shown) > max(pictured, len(small)) {
			continue
		}
		n := 0
		model := guardModel(m, func() bool { n++; return n <= pictureSteps })
		_, info = porcupine.CheckOperationsVerbose(model.Model, operations(shown), 0)
		if p := model.broke.Load(); p != nil {
			return fmt.Errorf("linear: picture: %v", p)
		}
		if n <= pictureSteps && !model.vast.Load() {
			break
		}
	}
	for i, orders := range info.PartialLinearizations() {
		info.PartialLinearizations()[i] = fewer(orders)
	}
	// Visualize replays the accepted steps and panics if one is rejected, so this model has no step limit.
	model := asPorcupine(m, func() bool { return true })
	say := model.DescribeState
	model.DescribeState = func(state any) string {
		text := say(state)
		if len(text) > pictureState {
			text = strings.ToValidUTF8(text[:pictureState], "") + "..."
		}
		// The page inserts states as HTML. It inserts the descriptions of operations as text.
		return html.EscapeString(text)
	}
	err := porcupine.Visualize(model, info, w)
	if err == nil {
		_, err = io.WriteString(w, jumpToError)
	}
	if err != nil {
		return fmt.Errorf("linear: picture: %w", err)
	}
	return nil
}

// jumpToError follows the page's link "jump to first error", because Porcupine has no option to open the page there.
const jumpToError = `<script>document.querySelector('#jump-link')?.dispatchEvent(new Event('click'))</script>` + "\n"

// fewer returns the longest partial linearizations that fit on a page. It sorts them first, because Porcupine returns
// them in random order.
func fewer(orders [][]int) [][]int {
	slices.SortFunc(orders, func(a, b []int) int { return cmp.Or(len(b)-len(a), slices.Compare(a, b)) })
	room := pictureShown
	for i, order := range orders {
		if room -= len(order); room < 0 && i > 0 {
			return orders[:i]
		}
	}
	return orders
}
