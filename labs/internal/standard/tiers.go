package standard

import (
	"slices"

	"faultlab/labs"
)

// Tiered returns a lab's guarantees, followed by its implementation checks. The Under field of each entry defaults to
// [labs.SafetyFaults], and the tier of each check defaults to [labs.TierImplementation].
func Tiered(guarantees, checks []labs.Guarantee) []labs.Guarantee {
	all := slices.Concat(guarantees, checks)
	for i := range all {
		if all[i].Under == nil {
			all[i].Under = labs.SafetyFaults
		}
		if i >= len(guarantees) {
			all[i].Tier = max(all[i].Tier, labs.TierImplementation)
		}
	}
	return all
}
