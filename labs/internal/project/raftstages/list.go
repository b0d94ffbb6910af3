package raftstages

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/project"
)

// This file checks the replicated list, which is the state machine of stages 2 to 4.

// A placement says that a node applied a value at a position.
type placement struct {
	node            string
	position, value int
}

// placements returns the placements in reports and replies, in time order.
func placements(h *history.History) []report[placement] {
	var all []report[placement]
	for _, r := range reports[Applied](h) {
		for i, value := range r.body.Values {
			all = append(all, report[placement]{r.at, placement{r.body.Node, r.body.First + i, value}})
		}
	}
	all = append(all, acknowledged(h)...)
	slices.SortStableFunc(all, func(a, b report[placement]) int { return cmp.Compare(a.at, b.at) })
	return all
}

// acknowledged returns the placements in replies, in call order.
func acknowledged(h *history.History) []report[placement] {
	var all []report[placement]
	for _, op := range answered(h) {
		if in, ok := op.In.(ListAppend); ok {
			all = append(all, report[placement]{op.Return, placement{op.Node, lengthAfter(op), in.Value}})
		}
	}
	return all
}

// answered returns the successful operations, in call order.
func answered(h *history.History) []*history.Op {
	var all []*history.Op
	for i := range h.Ops {
		if h.Ops[i].Outcome == history.OK {
			all = append(all, &h.Ops[i])
		}
	}
	return all
}

// lengthAfter returns the length of the list just after a successful operation.
func lengthAfter(op *history.Op) int {
	if out, ok := op.Out.(ListAppendOK); ok {
		return out.Position
	}
	return op.Out.(ListReadOK).Length
}

// lengthBefore returns the length of the list just before a successful operation.
func lengthBefore(op *history.Op) int {
	if isWrite(op) {
		return lengthAfter(op) - 1
	}
	return lengthAfter(op)
}

// appendsOf returns the indexes of the operations that append these values.
func appendsOf(h *history.History, values ...int) (ops []int) {
	for i := range h.Ops {
		if in, ok := h.Ops[i].In.(ListAppend); ok && slices.Contains(values, in.Value) {
			ops = append(ops, i)
		}
	}
	return ops
}

func logAgreement() labs.Guarantee {
	return labs.Guarantee{
		ID: "S3", Name: "log-agreement",
		Statement: "All nodes apply the same value at each position of the list, and no value has two positions. " +
			"A command is applied unchanged.",
		Checker: checker.Func(func(h *history.History) history.Result {
			byPosition, byValue := map[int]report[placement]{}, map[int]report[placement]{}
			for _, r := range placements(h) {
				p := r.body
				other, known := byPosition[p.position]
				if !known {
					other, known = byValue[p.value]
				}
				if o := other.body; !known {
					byPosition[p.position], byValue[p.value] = r, r
				} else if o.value != p.value || o.position != p.position {
					return history.Refuted(appendsOf(h, o.value, p.value),
						"%s had applied value %d at position %d by %s, but %s had applied value %d at position %d by %s",
						o.node, o.value, o.position, other.when(), p.node, p.value, p.position, r.when())
				}
			}
			if r, found := changedPadding(h); found {
				return history.Refuted(appendsOf(h, r.body.value),
					"%s had applied value %d by %s, but with another padding than the client sent",
					r.body.node, r.body.value, r.when())
			}
			if len(byPosition) == 0 {
				return history.Doubted("no node applied a value")
			}
			return history.Passed("the nodes agreed on %s", plural.Count(len(byPosition), "position"))
		}),
	}
}

func realTimeOrder() labs.Guarantee {
	return labs.Guarantee{
		ID: "S4", Name: "real-time-order",
		Statement: "A request sees a list at least as long as in every reply that preceded the request. " +
			"The list is never longer than the number of appends so far.",
		Checker: checker.Func(func(h *history.History) history.Result {
			called := answered(h)
			if len(called) == 0 {
				return history.Doubted("no request succeeded")
			}
			returned := slices.Clone(called)
			slices.SortStableFunc(returned, func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
			next, appends := 0, 0
			for _, op := range returned {
				for ; next < len(h.Ops) && h.Ops[next].Call <= op.Return; next++ {
					if isWrite(&h.Ops[next]) && h.Ops[next].Outcome != history.Failed {
						appends++
					}
				}
				if lengthBefore(op) < 0 || lengthAfter(op) > appends {
					return history.Refuted([]int{op.Index}, "%s answered %s, when %s could have taken effect",
						op.Node, project.Text(op.Out), plural.Count(appends, "append"))
				}
			}
			var longest *history.Op
			for _, op := range called {
				for ; returned[0].Return < op.Call; returned = returned[1:] {
					if longest == nil || lengthAfter(returned[0]) > lengthAfter(longest) {
						longest = returned[0]
					}
				}
				if longest != nil && lengthBefore(op) < lengthAfter(longest) {
					return history.Refuted([]int{longest.Index, op.Index},
						"%s answered from a list of length %d, but %s had confirmed length %d before that request was sent",
						op.Node, lengthBefore(op), longest.Node, lengthAfter(longest))
				}
			}
			return history.Passed("%s were in real-time order", plural.Count(len(called), "reply"))
		}),
	}
}

// replicatedAppends counts the acknowledged appends whose values a majority applied. It returns 0 if no node reports
// a committed entry, because the values then did not pass through a log.
func replicatedAppends(h *history.History) (n int) {
	if !slices.ContainsFunc(reports[State](h), func(r report[State]) bool { return r.body.CommitIndex > 0 }) {
		return 0
	}
	appliers := map[int][]string{} // by value
	for _, r := range placements(h) {
		if p := r.body; !slices.Contains(appliers[p.value], p.node) {
			appliers[p.value] = append(appliers[p.value], p.node)
		}
	}
	for _, op := range answered(h) {
		if in, ok := op.In.(ListAppend); ok && isMajority(h, appliers[in.Value]) {
			n++
		}
	}
	return n
}

// recoveredValues counts, for each crash of all nodes, the earlier acknowledged values that a node applied again after
// it, at the same position.
func recoveredValues(h *history.History) (n int) {
	const inFlight = 50 * time.Millisecond // the last reports of a process arrive after its crash
	acked, all := acknowledged(h), placements(h)
	for _, w := range h.Windows {
		if !w.Took || w.Kind == "pause" || len(w.Down) < len(h.Members) {
			continue
		}
		before := map[int]int{} // positions by value
		for _, r := range acked {
			if r.at < w.Start {
				before[r.body.value] = r.body.position
			}
		}
		for _, r := range all {
			if position, ok := before[r.body.value]; ok && position == r.body.position && r.at > w.End+inFlight {
				n++
				delete(before, r.body.value)
			}
		}
	}
	return n
}
