// Package spacing decides how often a node checks an invariant of its whole state.
package spacing

// A state of up to small items is checked at every occasion. Checking more than large items would stall the node, so
// such a state can be checked only while its snapshot is written in the background.
const (
	small = 2048
	large = 16 * small
)

// Due reports whether a state with the given number of items is checked at an occasion. Occasions are numbered
// consecutively. The average cost of an occasion is highest for a state of 2,048 items.
func Due(occasion uint64, items int) bool {
	factor := uint64(max(1, (items+small-1)/small))
	return items <= large && occasion%(factor*factor) == 0
}
