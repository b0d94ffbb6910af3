package project

import (
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A Repeater gives A1 enough samples of a rare type of request. A client repeats an unserved request of that type
// while its node serves the other types.
type Repeater struct {
	Attempts int // the most attempts of one request; A1 needs four unserved requests for a violation

	serving  map[string]bool           // by node: its latest request of another type was served
	unserved map[nodes.ID][]history.Op // by client: the attempts of its latest request, if none was served
}

// Next returns the request that a client is to repeat, or nil.
func (r *Repeater) Next(c *labs.Client, phase history.Phase) any {
	tries := r.unserved[c.ID]
	due := len(tries) > 0 && len(tries) < r.Attempts && r.serving[tries[0].Node]
	if due && phase == history.Safety && !c.Contending() {
		return tries[0].In
	}
	delete(r.unserved, c.ID)
	return nil
}

// Done records a finished operation. A request of the rare type must be safe to repeat.
func (r *Repeater) Done(c *labs.Client, op *history.Op, rare, served bool) {
	if r.serving == nil {
		r.serving, r.unserved = map[string]bool{}, map[nodes.ID][]history.Op{}
	}
	switch {
	case !rare:
		r.serving[op.Node] = served
	case served:
		delete(r.unserved, c.ID)
	default:
		r.unserved[c.ID] = append(r.unserved[c.ID], *op)
	}
}
