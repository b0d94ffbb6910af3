package labs

import (
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
)

// SafetyFaults are the faults that no promise of safety excludes: all kinds there are, those of operations as far as a lab
// has any.
var SafetyFaults = []string{
	"partition", "kill", "power-loss", "pause", "slow", "reorder", "loss", "lost-reply", "clock", "duplicate", "corrupt", "clog",
	"restart-all", "wipe", "disk", "ops", "membership", "upgrade", "client-crash", "duplicate-submit",
}

// Harmful are the windows of faults that may keep something from somebody: all but those of clocks, order and duplicates, and
// of operations, which a system is to take without a gap.
func Harmful(windows []history.Window) []history.Window {
	return judging.Harmful.Windows(windows)
}
