package training

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/training"
	"faultlab/nodes/replicated"
)

// possible reports whether a request is valid and can be fulfilled.
func possible(in any) bool {
	switch b := in.(type) {
	case training.Submit:
		return b.ID != "" && b.Steps >= 1 && b.Steps <= 10000 && slices.Contains([]string{"ring", "servers"}, b.Exchange)
	case training.Resize:
		return b.Workers >= training.Fewest && b.Workers <= training.Most
	case training.Status:
		return b.Job != "j0"
	case training.Fit:
		_, fits := layout(b)
		return fits
	}
	return true
}

// layout finds the layout with the fewest accelerators, and then the fewest stages, by exhaustive search. can is false
// if the request is invalid or no layout fits. Weights and gradients take 4 bytes per weight, and may fill half of the
// memory. Moments take 12 bytes per weight, and may fill a quarter.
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

func rejections(h *history.History) history.Result {
	rejected := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Out == nil || op.Outcome == history.Unknown {
			continue
		}
		switch out, refused := op.Out.(replicated.Refused); {
		case refused && possible(op.In) && out.Why != training.NoJob: // G9 judges whether the job should be known
			return judging.WrongReply(op, "is valid, but was rejected with %q", out.Why)
		case refused:
			rejected++
		case op.Outcome == history.OK && !possible(op.In):
			return judging.WrongReply(op, "is invalid or impossible, but was accepted")
		}
	}
	r := history.Passed("only invalid or impossible requests were rejected (%s)", plural.Count(rejected, "request"))
	return judging.Enough(r, rejected, 10, "requests were rejected")
}

func bestLayouts(h *history.History) history.Result {
	layouts := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		got, ok := op.Out.(training.Layout)
		if !ok {
			continue
		}
		layouts++
		in := op.In.(training.Fit)
		if want, fits := layout(in); fits && got != want {
			return judging.WrongReply(op, "laid out %d parameters on %d GB accelerators as %dx%dx%d (tensor, pipeline, data), but the best layout is %dx%dx%d",
				in.Parameters, in.MemoryGB, got.Tensor, got.Pipeline, got.Data, want.Tensor, want.Pipeline, want.Data)
		}
	}
	return judging.Enough(history.Passed("every model layout used the fewest accelerators possible (%s)",
		plural.Count(layouts, "layout")), layouts, 10,
		"models were laid out")
}
