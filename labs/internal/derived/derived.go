// Package derived marks checkers that configure another checker from the history of each run.
package derived

import "faultlab/checker"

// A Checker judges by Func, which needs the same faults and time as From in order to pass. From never judges a run. It
// lets package grade warn about a task that lacks those faults or that time.
type Checker struct {
	checker.Func
	From checker.Checker
}
