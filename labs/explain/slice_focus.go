package explain

import (
	"slices"
	"strings"
	"time"

	"faultlab/labs/trace"
)

// This file chooses the operations, ids and keys from which the search for a violation's causes starts.

const (
	maxFocus   = 4  // cited operations that a story follows
	maxRelated = 2  // earlier operations on the same data that it adds
	maxClues   = 16 // names in a reason that it looks for; each costs a pass over the trace
)

// focus selects the operations to explain from those that the checker cited. A checker may cite many operations that
// only support its argument. So focus prefers the operations whose times the reason mentions, and then the latest ones.
func (x *index) focus(mentioned []time.Duration, cited []int) []*operation {
	var named, others []*operation
	seen := map[int]bool{}
	isMentioned := func(e *trace.Event) bool {
		return slices.ContainsFunc(mentioned, func(at time.Duration) bool { return (at - e.At).Abs() < time.Millisecond })
	}
	for _, i := range cited {
		op := x.byIndex[i]
		switch {
		case op == nil || seen[i]:
		case isMentioned(op.invoke) || isMentioned(op.last()):
			named = append(named, op)
		default:
			others = append(others, op)
		}
		seen[i] = true
	}
	if len(named) < 2 || len(named)+len(others) <= 3 {
		slices.SortFunc(others, func(a, b *operation) int { return byStart(b, a) })
		named = append(named, others...)
	}
	named = named[:min(len(named), maxFocus)]
	slices.SortFunc(named, byStart)
	return named
}

func byStart(a, b *operation) int { return int(a.invoke.ID) - int(b.invoke.ID) }

// clues returns those keys of a violation that are worth a search of the trace. Short keys and bare numbers match too
// much, and the names of nodes and clients are no clues.
func (x *index) clues(keys []string) (names []string) {
	for _, key := range keys {
		lane, _, _ := strings.Cut(key, ".") // of a retired identity, such as c3.1
		isLane := slices.Contains(x.Nodes, key) || slices.Contains(x.Clients, lane)
		if len(key) >= 3 && strings.Trim(key, digits+".-") != "" && !isLane && !slices.Contains(names, key) {
			names = append(names, key)
		}
	}
	return names[:min(len(names), maxClues)]
}

// names reports whether the request of the operation has the name in it.
func (op *operation) names(name string) bool {
	return mentions(op.invoke.Body, name) || mentions(op.invoke.Text, name) || slices.Contains(op.invoke.Keys, name)
}

// sharingData returns the operations that started before op ended and refer to the same data, the latest first. To
// identify the data it tries the rarest of the clues, then a key of op, then a word in op's request, and uses the first
// that matches any operation.
func (x *index) sharingData(op *operation, clues []string) (best []*operation) {
	naming := func(name string) (ops []*operation) {
		for _, other := range slices.Backward(x.ops) {
			if other != op && other.invoke.ID < op.last().ID && other.names(name) {
				ops = append(ops, other)
			}
		}
		return ops
	}
	var values []string
	for _, f := range slices.Concat(objects(op.invoke.Body)...) {
		if f.quoted {
			values = append(values, slices.DeleteFunc(words(f.value), func(w string) bool { return len(w) < 3 })...)
		}
	}
	for _, names := range [][]string{clues, op.invoke.Keys, values} {
		for _, name := range names[:min(len(names), maxClues)] {
			if slices.ContainsFunc(x.bands, func(b trace.Band) bool { return b.Group == name }) {
				continue // a whole group is no piece of data
			}
			if ops := naming(name); slices.ContainsFunc(ops, func(o *operation) bool { return o.invoke.Body != op.invoke.Body }) && (best == nil || len(ops) < len(best)) {
				best = ops
			}
		}
		if best != nil {
			break
		}
	}
	return best
}

const digits = "0123456789"
