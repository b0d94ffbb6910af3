package standard

import (
	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
)

// CutOrJustHealed is an [Outage.Scope] that extends [RegionCut] over the grace period after the heal. Use it for requests
// that never needed the links of the cut, and so must also be served while those links recover.
func CutOrJustHealed(h *history.History, f checker.Faults) (region string, ok bool) {
	return labs.OnlyCutOff(h.Members, f.All(), nil)
}
