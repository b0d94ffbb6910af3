package guest

import (
	"context"
	"fmt"

	"faultlab/internal/wasm"
	"faultlab/nodes"
)

// An Allowance limits the total resources of the programs of one run, so that the run ends whatever they do. The limits
// on steps (function calls and loop iterations) and on replies are reached at the same point on every machine. A zero
// field means no limit.
type Allowance struct {
	Context context.Context // ends the programs when it ends
	Steps   uint64          // function calls and loop iterations
	Replies int             // bytes of replies to clients, which the history keeps
}

// StartWithin is like [Start], but with resource limits. A node whose program exceeds them is reported as broken.
func StartWithin(spec nodes.Spec, a Allowance) (*Cluster, error) { return start(spec, a) }

// spend counts the steps (function calls and loop iterations) that the program has executed since it was last resumed.
func (n *node) spend() {
	if n.module != nil {
		n.w.spent += wasm.StepsMost - n.module.ExportedGlobal(wasm.StepsName).Get()
	}
}

// enforceLimits ends the process if the run has exceeded the time limit or the step limit of its [Allowance].
func (n *node) enforceLimits() {
	a := n.w.allowance
	switch {
	case a.Context != nil && a.Context.Err() != nil:
		n.broke("was stopped because the run reached its time limit")
	case a.Steps > 0 && n.w.spent > a.Steps:
		n.broke(fmt.Sprintf("computed too much: the nodes of this run took more than %d steps (function calls and loop "+
			"iterations)%s", a.Steps, n.talker.LastWords()))
	}
}

// say counts a reply to a client, and returns an error if the replies exceed the allowance.
func (w *world) say(text []byte) error {
	if w.said += len(text); w.allowance.Replies > 0 && w.said > w.allowance.Replies {
		return fmt.Errorf("flooded: replies to clients add up to more than %d MiB in this run", w.allowance.Replies>>20)
	}
	return nil
}
