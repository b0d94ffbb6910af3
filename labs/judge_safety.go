package labs

import (
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
)

// SafetyFaults lists the fault kinds under which safety guarantees apply. The admin operations among them matter only if the lab
// has any.
var SafetyFaults = []string{
	"partition", "kill", "power-loss", "pause", "slow", "reorder", "loss", "lost-reply", "clock", "duplicate", "corrupt", "clog",
	"restart-all", "wipe", "disk", "ops", "membership", "upgrade", "client-crash", "duplicate-submit",
}

// Harmful returns the windows of faults that may reduce availability. It omits clock faults, reordering, duplicates and admin
// operations, which a system must handle without an outage.
func Harmful(windows []history.Window) []history.Window {
	return judging.Harmful.Windows(windows)
}
