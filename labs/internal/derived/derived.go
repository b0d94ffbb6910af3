// Package derived marks checkers that configure another checker from the history of each run.
package derived

import "faultlab/checker"

// A Checker judges a run with its Func field. The From field is a checker that needs the same faults and run length in
// order to pass. From never judges a run; package grade inspects it to warn about a task that lacks those faults or is
// too short.
type Checker struct {
	checker.Func
	From checker.Checker
}
