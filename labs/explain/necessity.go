package explain

import "faultlab/checker/history"

// A Fault is a fault of the original run, with its part in the failure.
type Fault struct {
	Window history.Window // in Explanation.Run if Kept, and else in Original
	Kept   bool           // the shrunk run has it
	Need   Need
	// Runs is the number of replays without this fault, and Failed is how many of them had the violation.
	Runs, Failed int
}

// Need says whether the failure depends on a fault.
type Need string

const (
	Necessary   Need = "necessary"     // no replay without the fault had the violation
	Unnecessary Need = "not necessary" // the violation occurs without the fault
	Untested    Need = "not tested"
)
