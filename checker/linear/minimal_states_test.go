package linear

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
)

// markedClause matches a clause of the model in a reason, and the start of the operation that led to its state.
var markedClause = regexp.MustCompile(`<<(.*?)>>( after )?`)

// citesActualStates checks the reasons of a failed history: with the model, with only its transitions, and with an
// opaque model as in Starlark. Each cited state must be possible in the whole history, when the offender takes effect.
func citesActualStates[S comparable](t *testing.T, seed uint64, m Model[S], ops []Op) {
	t.Helper()
	step, branch := m.Step, m.Branch
	if branch == nil {
		branch = func(s S, in, out any) ([]S, error) {
			next, err := step(s, in, out)
			return []S{next}, err
		}
	}
	m.Branch = func(s S, in, out any) ([]S, error) {
		next, err := branch(s, in, out)
		if err != nil {
			err = fmt.Errorf("<<%w>>", err)
		}
		return next, err
	}
	bare := Model[S]{Init: m.Init, Branch: m.Branch, Key: m.Key}
	opaque := bare
	opaque.Opaque = true
	for _, m := range []Model[S]{m, bare, opaque} {
		r := Check(m, ops, Budget{})
		clauses := markedClause.FindAllStringSubmatch(r.Reason, -1)
		if m.Binds != nil && (clauses == nil || strings.HasSuffix(r.Reason, ofExampleOnly)) {
			continue
		}
		if clauses == nil || !slices.Contains(r.Ops, *r.offender) {
			t.Fatalf("seed %d: %v (%s) lacks a state or the offender, in %s", seed, r.Ops, r.Reason, tell(&m, ops))
		}
		keys, parts := partition(m.Key, ops)
		possible := possibleObjections(&m, parts[slices.Index(keys, r.Key)], *r.offender)
		for _, c := range clauses {
			if overwritten := m.Overwrites && c[2] != ""; !overwritten && !possible["<<"+c[1]+">>"] {
				t.Fatalf("seed %d: only shrinking produced %q (%s), in %s", seed, c[1], r.Reason, tell(&m, ops))
			}
		}
	}
}

// possibleObjections tries all valid orders of up to 64 operations, and collects the errors of the offender.
func possibleObjections[S comparable](m *Model[S], ops []Op, offender int) map[string]bool {
	type position struct {
		placed uint64
		state  S
	}
	possible, seen := map[string]bool{}, map[position]bool{}
	waits := func(o *Op, placed uint64) bool {
		for i := range ops {
			if placed&(1<<i) == 0 && ops[i].Outcome == history.OK && end(&ops[i]) < o.Call {
				return true
			}
		}
		return false
	}
	var visit func(position)
	visit = func(p position) {
		if seen[p] {
			return
		}
		seen[p] = true
		for i := range ops {
			o := &ops[i]
			if p.placed&(1<<i) != 0 || waits(o, p.placed) {
				continue
			}
			if all, err := m.Branch(p.state, o.In, o.known()); err == nil {
				for _, next := range all {
					visit(position{p.placed | 1<<i, next})
				}
			} else if o.Index == offender {
				possible[err.Error()] = true
			}
		}
	}
	visit(position{state: m.Init})
	return possible
}

func TestStaleReadWithoutBindsCitesTheLastWrite(t *testing.T) {
	m := Register("0")
	write := func(i int, value string) Op { return at(i, "1", 2*i, 2*i+1, Write{"x", value}, nil) }
	read := func(i int, value string) Op { return at(i, "2", 2*i, 2*i+1, Read{"x"}, value) }
	say(t, Model[string]{Step: m.Step, Say: m.Say, Init: "0"}, []one{
		{"stale read", []Op{write(0, "1"), read(1, "1"), write(2, "2"), read(3, "1")}, "x is 2 after write x=2", []int{2, 3}},
	})
}

func TestLongDependencyWithoutBindsCitesOnlyItsEnd(t *testing.T) {
	m := Model[int]{Step: func(last int, _, out any) (int, error) {
		if out != last+1 {
			return last, fmt.Errorf("the last ticket was %d", last)
		}
		return last + 1, nil
	}}
	var ops []Op
	for i := range 300 {
		ops = append(ops, at(i, "1", 2*i, 2*i+1, "take", i+1))
	}
	ops[200].Out = 7
	say(t, m, []one{{"repeated ticket", ops, "the last ticket was 200 after take = 200", []int{199, 200}}})
	checkConfirmed(t, m, ops)
}
