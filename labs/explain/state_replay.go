package explain

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/internal/state"
	"faultlab/labs/inspect"
	"faultlab/labs/trace"
	"faultlab/nodes"
)

// This file replays the run of a design to read what the calls of its nodes changed, as lab inspect changes does.

// A call identifies the calls of a node at one instant.
type call struct {
	node string
	at   time.Duration
}

// readStates sets r.calls. Reading a state is slow, so a first replay finds the calls that apply log entries, and a
// second one reads the state around the most relevant calls.
func (r *replayer) readStates() error {
	x := r.x
	if x.Run.Traits().UserCode() || x.Trace == nil || len(x.Trace.Events) == 0 {
		return nil
	}
	r.begin("reading states", 2)
	s := newSlice(x.Trace, x.incident())
	sc, entries := s.scope(), s.entryWeights()
	weights := s.callWeights(sc)
	replay := func(watch func(*inspect.Cursor)) bool {
		cursor, err := inspect.Open(r.ctx, r.lab, r.again(x.Run))
		if err != nil {
			if r.ctx.Err() == nil {
				x.note("The steps lack the changes of state, because the run could not be replayed again: %v.", err)
			}
			return false
		}
		defer cursor.Close()
		watch(cursor)
		_ = cursor.RunTo(s.Event(s.horizon).At) // a run that a crash has ended keeps the calls before it
		r.advance(x.Run.Work())
		return true
	}
	r.appliers = map[string][]call{}
	forms := map[string]float64{} // the number of entries with each wording
	applied := func(a nodes.Action, entry string) {
		c, weight := call{string(a.Node), a.At}, entries[entryID(entry)]
		r.appliers[entry] = append(r.appliers[entry], c)
		if group, _, _ := strings.Cut(entry, ","); !slices.Contains(sc.groups, group) {
			return
		} else if len(r.appliers[entry]) > 1 {
			weight *= 0.75
		} else if a.At+aftermath >= s.Event(sc.first).At { // any entry may change the key, and most likely an uncommon one
			chance := major
			if mentions(entry, s.key) {
				chance = essential
			}
			form := fmt.Sprint(chance, wording(entry))
			forms[form]++
			weight = max(weight+marginal, chance/math.Pow(forms[form], 0.3))
		}
		weights[c] = max(weights[c], weight)
	}
	if !replay(func(c *inspect.Cursor) { c.WatchEntries(applied) }) {
		return nil
	}
	const work, fewest, most = 60_000, 60, 500 // a state grows with the number of operations
	wanted := heaviest(weights, min(max(work/(len(x.Run.History.Ops)+1), fewest), most))
	selects := func(a nodes.Action) bool { return wanted[call{string(a.Node), a.At}] }
	replay(func(c *inspect.Cursor) {
		c.Watch(state.Filter{}, selects, func(changed bool, step func() inspect.Step) {
			if changed {
				r.calls = append(r.calls, s.withBestChanges(step()))
			}
		})
	})
	return nil
}

// callWeights returns the calls with events or admin requests of the slice. It includes the calls on both sides of a
// restart, so that the states can be compared.
func (s *slice) callWeights(sc scope) map[call]float64 {
	weights := map[call]float64{}
	raise := func(e *trace.Event, weight float64) {
		if e != nil && slices.Contains(sc.nodes, e.Node) {
			weights[call{e.Node, e.At}] = max(weights[call{e.Node, e.At}], weight)
		}
	}
	for _, e := range s.sorted() {
		weight := s.weights[e.ID]
		isInput := func(o *trace.Event) bool { return o.Node == e.Node && inputRank(o) == 1 }
		switch {
		case e.Kind == nodes.ActionCrash:
			raise(s.previous(e.ID, isInput), weight)
			raise(s.following(e.ID, isInput), weight)
		case e.Kind == nodes.ActionWrite && e.Group != "", isRaft(s.Content(e)):
			raise(e, weight/4) // an entry changes the state when it is applied
		default:
			raise(e, weight)
		}
	}
	for _, f := range s.faults {
		i := slices.IndexFunc(s.index.ops, func(op *operation) bool { return op.invoke.At == f.At })
		if i >= 0 && f.fault.Kind == trace.AdminAction {
			for _, e := range s.index.ops[i].own {
				raise(e, f.weight)
			}
		}
	}
	return weights
}

// heaviest returns at most n calls, those with the most weight. Of equal ones, it takes the earliest.
func heaviest(weights map[call]float64, n int) map[call]bool {
	all := slices.SortedFunc(maps.Keys(weights), func(a, b call) int {
		return cmp.Or(cmp.Compare(weights[b], weights[a]), cmp.Compare(a.at, b.at), cmp.Compare(a.node, b.node))
	})
	chosen := map[call]bool{}
	for _, c := range all[:min(len(all), n)] {
		chosen[c] = weights[c] > 0
	}
	return chosen
}

// entryID returns the description of a log entry from its index on, without the group and the term before it.
func entryID(text string) string {
	head, _, _ := strings.Cut(text, ": ")
	text, _, _ = strings.Cut(text[strings.LastIndex(head, ",")+1:], nodes.BatchSeparator)
	return strings.TrimSpace(text)
}

// entryWeights returns the weights of the log entries that the slice's writes have, by [entryID].
func (s *slice) entryWeights() map[string]float64 {
	weights := map[string]float64{}
	for _, e := range s.sorted() {
		parts := strings.Split(e.Text, nodes.BatchSeparator)
		for _, part := range parts {
			if e.Kind == nodes.ActionWrite && (len(parts) == 1 || s.isNamedIn(part)) {
				weights[entryID(part)] = max(weights[entryID(part)], s.weights[e.ID])
			}
		}
	}
	return weights
}
