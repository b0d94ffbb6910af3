package training

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/replicated"
	"faultlab/nodes/training"
)

// The promise about what can be done, and what cannot.

// possible says whether a request can be done, and what the answer is where that depends on the request alone.
func possible(in any) (answer any, can bool) {
	switch b := in.(type) {
	case training.Submit:
		return nil, b.ID != "" && b.Steps >= 1 && b.Steps <= 10000 && slices.Contains([]string{"ring", "servers"}, b.Exchange)
	case training.Resize:
		return nil, b.Workers >= training.Fewest && b.Workers <= training.Most
	case training.Status:
		return nil, b.Job != "j0"
	case training.Fit:
		l, can := layout(b)
		return l, can
	}
	return nil, true
}

// layout tries all layouts there are. Weights and gradients, 4 bytes of each weight, fill half of the memory at most, and moments, 12
// bytes, a quarter.
func layout(b training.Fit) (best training.Layout, can bool) {
	if b.Parameters < 1 || b.MemoryGB < 1 || b.MemoryGB > 1e6 {
		return best, false
	}
	weights, memory := float64(b.Parameters), float64(b.MemoryGB)*1e9
	order := func(l training.Layout) []int { return []int{l.Tensor * l.Pipeline * l.Data, l.Pipeline, l.Tensor} }
	for tensor := 1; tensor <= 8; tensor *= 2 {
		for stages := 1; stages <= 128; stages *= 2 {
			for data := 1; data <= 8; data *= 2 {
				l := training.Layout{Tensor: tensor, Pipeline: stages, Data: data}
				holds := 4*weights <= memory/2*float64(tensor*stages) && 12*weights <= memory/4*float64(tensor*stages*data)
				if holds && (!can || slices.Compare(order(l), order(best)) < 0) {
					best, can = l, true
				}
			}
		}
	}
	return best, can
}

// refusals compares answers with what can be done.
func refusals(h *history.History) history.Result {
	no, yes := 0, 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Out == nil || op.Outcome == history.Unknown {
			continue
		}
		want, can := possible(op.In)
		out, refused := op.Out.(replicated.Refused)
		switch {
		case refused && can && out.Why != training.NoJob, !refused && !can:
			return history.Refuted([]int{i}, "%s asked for %+v, which can be done: %v, and was answered %+v", op.Client, op.In, can, op.Out)
		case refused:
			no++
		case want != nil && want != op.Out && can:
			return history.Refuted([]int{i}, "%+v is best laid out as %+v, and the answer was %+v", op.In, want, op.Out)
		case want != nil:
			yes++
		}
	}
	return judging.Enough(judging.Enough(history.Passed("%d requests were refused that cannot be done, and %d models laid out well", no, yes), no, 10, "requests cannot be done"), yes, 10, "models were laid out")
}
