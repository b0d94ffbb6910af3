package explain

import "time"

// Certainty shows when the failure became certain. The run is replayed up to several moments, and continued from each with
// fresh randomness.
type Certainty struct {
	Points []Point // in the order of time
	// From and To are the moments between which the share of failures rises most. They are equal if it does not rise.
	From, To time.Duration
	Summary  string // what the points show, in one or two sentences
	Runs     int    // in all
}

// A Point is the outcome of the continuations from one moment.
type Point struct {
	At time.Duration
	// Planned continuations inject the rest of the run's faults. Calm ones inject no fault that starts after At. The two are
	// the same once the last fault has started.
	Planned, Calm Share
}

// A Share counts the continuations that had the violation.
type Share struct{ Failed, Runs int }
