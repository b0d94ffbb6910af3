package regression

import (
	"time"

	"faultlab/checker/history"
)

// The outcomes of a regression. They are values in JSON results, so they must not change.
const (
	Holds        = "holds"
	BreaksAnew   = "breaks anew"   // it fails, and was known to pass
	Breaks       = "breaks"        // it fails, and was not known to pass
	BreaksStill  = "breaks still"  // it fails, as its file says
	HoldsNow     = "holds now"     // it passes, although its file says that it fails
	TestsNothing = "tests nothing" // too few runs were decided, or their power is too low
)

// A Result is the result of one regression, as --format json prints it.
type Result struct {
	File       string          `json:"file"`
	Lab        string          `json:"lab"`
	Guarantee  string          `json:"promise,omitempty"` // that of the file, unless another one failed
	Verdict    history.Verdict `json:"verdict"`
	Outcome    string          `json:"became"`
	Since      string          `json:"holds_since,omitempty"`
	Runs       int             `json:"runs"`
	Seed       uint64          `json:"seed,omitempty"` // the seed that failed
	Reason     string          `json:"reason,omitempty"`
	Operations []string        `json:"operations,omitempty"`
	Folder     string          `json:"folder,omitempty"`
	Command    string          `json:"command,omitempty"`

	Doubted bool `json:"doubted,omitempty"` // it breaks, but a gap in the simulator could have caused the failure
	Stalled bool `json:"-"`                 // see labs.Run.BlamesStalls

	// Power is the probability that the runs of a regression that holds would have caught its bug; nil if unknown.
	// Reason then has it in words.
	Power *float64 `json:"power,omitempty"`

	// Excuse says why a failure that the file expects does not count, and which failures of new seeds it excuses too.
	Excuse string `json:"-"`

	Took     time.Duration `json:"-"`
	RealTime bool          `json:"-"`
}

// Failed reports whether the regression has a failure, doubted or not, that its file does not expect.
func (r Result) Failed() bool { return r.Verdict == history.Fail || r.Doubted }

// Held reports whether the regression was tested, and no run failed.
func (r Result) Held() bool { return r.Outcome == Holds || r.Outcome == HoldsNow }
