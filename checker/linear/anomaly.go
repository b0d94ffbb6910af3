package linear

import (
	"slices"

	"faultlab/checker/history"
)

// The kinds of anomaly. A wrong order, such as a stale read, has no name.
const (
	phantom   = "phantom"   // a result has a value that nobody wrote, or that only a failed operation wrote
	duplicate = "duplicate" // a list has an element twice

	// permanent is a wrong order that stale reads do not explain, such as a lost write. Not every run of such a bug has
	// the evidence. The unnamed anomaly therefore stays the first one, by which runs are shrunk and hits are counted.
	permanent = ",permanent"
)

// hasPhantom reports whether an operation saw a state that is neither the initial one nor the effect of an operation.
// It decides that only for models with Overwrites.
func (m *Model[S]) hasPhantom(ops []Op) bool {
	if !m.Overwrites || m.Binds == nil || m.Step == nil {
		return false
	}
	given := map[string]bool{Everything: true}
	for _, o := range ops {
		gives, _ := m.Binds(o.In, o.Out)
		for _, effect := range gives {
			given[effect] = true
		}
	}
	return slices.ContainsFunc(ops, func(o Op) bool {
		_, needs := m.Binds(o.In, o.Out)
		if o.Outcome != history.OK || len(needs) == 0 || slices.ContainsFunc(needs, func(n string) bool { return given[n] }) {
			return false
		}
		_, err := m.Step(m.Init, o.In, o.Out)
		return err != nil
	})
}
