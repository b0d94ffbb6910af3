package controlplane

import (
	"slices"

	"faultlab/checker/history"
	p "faultlab/nodes/controlplane"
)

// wearsOut reports whether w is an operation that makes the machine wear out.
func wearsOut(w history.Window, machine string) bool {
	return (w.Form == "wear" || w.Form == "replace") && slices.Contains(w.Nodes, machine)
}

// deaths returns a kill window for each time that a machine was down because it had worn out.
func deaths(h *history.History) (all []history.Window) {
	for i := range h.Events {
		e := &h.Events[i]
		if _, dies := e.Event.(p.Died); dies {
			all = append(all, history.Window{
				Kind: "kill", Form: "one", Nodes: []string{e.Node}, Down: []string{e.Node},
				Start: e.At, End: min(e.At+gone, h.End), Took: true,
			})
		}
	}
	return all
}

// withWear returns a copy of h whose windows cover the whole effect of wear. Healing does not stop wear: the machine is
// still drained, dies and restarts. So each wear window is extended until that restart, and each death gets a kill window.
func withWear(h *history.History) *history.History {
	c := *h
	c.Windows = slices.Clone(h.Windows)
	for _, d := range deaths(h) {
		for i, w := range slices.Backward(h.Windows) {
			if wearsOut(w, d.Nodes[0]) && w.Start < d.Start {
				c.Windows[i].End = max(c.Windows[i].End, d.End)
				break
			}
		}
		c.Windows = append(c.Windows, d)
	}
	return &c
}
