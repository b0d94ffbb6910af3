package star

import (
	"maps"
	"slices"
	"strings"

	"go.starlark.net/starlark"

	"faultlab/checker/history"
	"faultlab/checker/linear"
)

// This file decides whether a history that passes has tested anything.

// wrongResults has encoded results, of which a model must reject one.
var wrongResults = func() (all []string) {
	for _, v := range []starlark.Value{starlark.MakeInt(1_000_003), starlark.True, starlark.False, starlark.None, starlark.NewList(nil)} {
		text, _ := encode(v) // these values are within the limits
		all = append(all, text)
	}
	return all
}()

// tested applies the object's successful operations in turn. It reports whether the model rejects one of them, a repetition,
// or a wrong result. That does not count if only operations with an unknown outcome change the state, and no reply shows it.
func (o *object) tested() bool {
	state, rejects, changed, unseen := o.init, false, false, false
	for _, op := range o.ops {
		in := op.In.(Input).op
		step := func(state, result string) []string {
			t, _ := o.program.apply(state, in, result) // a bug that a wrong result causes is a rejection too
			return t.next
		}
		if op.Outcome != history.OK || op.Out == nil {
			unseen = unseen || slices.ContainsFunc(step(o.init, unknownResult), func(s string) bool { return s != o.init })
			continue
		}
		result := string(op.Out.(output))
		next := step(state, result)
		if len(next) == 0 {
			return true
		}
		rejects = rejects || len(step(next[0], result)) == 0 ||
			slices.ContainsFunc(wrongResults, func(wrong string) bool { return len(step(state, wrong)) == 0 })
		changed = changed || next[0] != state
		if state = next[0]; rejects && changed {
			return true
		}
	}
	return rejects && !unseen
}

// functionsOf lists the functions that the operations call.
func functionsOf(ops []linear.Op) string {
	names := map[string]bool{}
	for _, op := range ops {
		names[op.In.(Input).f] = true
	}
	return brief(strings.Join(slices.Sorted(maps.Keys(names)), ", "))
}
