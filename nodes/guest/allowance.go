package guest

import (
	"context"
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/wasm"
)

// An Allowance bounds what the programs of one run may do together, so that a run ends whatever they do, and on every machine
// at the same point. A zero value is no bound.
type Allowance struct {
	Context context.Context // ends the programs when it ends
	Steps   uint64          // calls and rounds of loops
	Replies int             // bytes that they say to clients, which a history keeps
}

// StartWithin is Start with an allowance. A program that takes more breaks its node.
func StartWithin(spec nodes.Spec, a Allowance) (*Cluster, error) { return start(spec, a) }

// spend notes the steps that the program took since it last went on.
func (n *node) spend() {
	if n.module != nil {
		n.w.spent += wasm.StepsMost - n.module.ExportedGlobal(wasm.StepsName).Get()
	}
}

// afford ends the process if its run has nothing left to spend.
func (n *node) afford() {
	a := n.w.allowance
	switch {
	case a.Context != nil && a.Context.Err() != nil:
		n.broke("was ended, since the time for the run was over")
	case a.Steps > 0 && n.w.spent > a.Steps:
		n.broke(fmt.Sprintf("computed too much: the nodes of this run took more than %d steps, which are calls and rounds of loops%s", a.Steps, n.talker.LastWords()))
	}
}

// say notes a reply to a client, and says what is wrong if there are too many bytes of them.
func (w *world) say(text []byte) error {
	if w.said += len(text); w.allowance.Replies > 0 && w.said > w.allowance.Replies {
		return fmt.Errorf("flooded: replies to clients come to more than %d MiB in this run", w.allowance.Replies>>20)
	}
	return nil
}
