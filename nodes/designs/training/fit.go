package training

import "faultlab/nodes/replicated"

// The assumptions for the layout of a realistic model. The last quarter of an accelerator's memory is left for
// activations.
const (
	perWeight = 4  // bytes for a weight and its gradient, in every replica; they may fill half of the memory
	perMoment = 12 // bytes of optimizer state per weight, sharded over the replicas; they may fill a quarter
	machine   = 8  // the maximum tensor parallelism: the accelerators of one machine
	stages    = 128
)

// layout returns the Layout that needs the fewest accelerators, or a rejection if no layout fits. Each degree of
// parallelism is a power of two. A tie goes to the layout with the fewest pipeline stages, because stages wait for each
// other. layout therefore increases tensor parallelism before it adds stages.
func (b Fit) layout() any {
	if b.Parameters < 1 || b.MemoryGB < 1 || b.MemoryGB > 1e6 {
		return replicated.Refused{Why: "a model has parameters, and an accelerator has a gigabyte of memory or more"}
	}
	l := Layout{1, 1, 1}
	for !l.holds(b) {
		switch {
		case l.Tensor < machine:
			l.Tensor *= 2
		case l.Pipeline < stages:
			l.Pipeline *= 2
		default:
			return replicated.Refused{Why: "it fits nowhere: a copy has 1024 accelerators at most"}
		}
	}
	for !l.shares(b) {
		l.Data *= 2
	}
	return l
}

// holds reports whether each accelerator has room for its weights and gradients.
func (l Layout) holds(b Fit) bool {
	return 2*perWeight*float64(b.Parameters) <= float64(l.Tensor*l.Pipeline)*float64(b.MemoryGB)*1e9
}

// shares reports whether each accelerator has room for its share of the optimizer state.
func (l Layout) shares(b Fit) bool {
	return 4*perMoment*float64(b.Parameters) <= float64(l.Tensor*l.Pipeline*l.Data)*float64(b.MemoryGB)*1e9
}
