package labs

import (
	"slices"
	"strings"
)

// Question returns the question that the design answers: the paragraph of the guide that starts with "**Question.**". Without
// that paragraph it returns the first sentence of the guide's first paragraph, and without a guide it returns About.
func (lab Lab) Question() string {
	_, text, found := strings.Cut(lab.Guide, "**Question.**")
	if !found {
		_, text, found = strings.Cut(lab.Guide, "\n\n")
		text, _, _ = strings.Cut(text, ". ")
		text = strings.TrimSuffix(text, ".") + "."
	}
	if !found {
		return lab.About
	}
	text, _, _ = strings.Cut(strings.TrimSpace(text), "\n\n")
	return strings.Join(strings.Fields(text), " ")
}

// Weakest returns the guarantee that the most known bugs violate; on a tie, the first one. ok is false if no known bug violates
// a guarantee.
func (lab Lab) Weakest() (worst Guarantee, ok bool) {
	t, err := lab.Topology(0)
	if err != nil {
		return worst, false
	}
	most := 0
	for _, g := range lab.Promises(t, Demands{}) {
		n := 0
		for _, b := range lab.System.Bugs {
			if slices.Contains(b.Refutes, g.ID) {
				n++
			}
		}
		if n > most {
			worst, most = g, n
		}
	}
	return worst, most > 0
}
