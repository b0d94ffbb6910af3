// Package warning defines the kinds of warning, which decide how a warning affects a verdict.
//
// A warning is only for what a run neither fails nor refuses. If a client saw a violation, a check must fail. If lab
// cannot do what the user wrote, it must refuse the run.
package warning

// A Kind says whether a warning's cause can hide a violation.
type Kind int

const (
	// Inconclusive means that a violation may be hidden. The run is unknown, so the text must name the remedy. It is the
	// zero value, so a warning that states no kind cannot accompany a pass.
	Inconclusive Kind = iota
	// Gap means that the run's faults happened to miss something. The run can pass, but a large set is unknown if all of
	// its runs have the gap. For an [Event], the rule for faults without effect applies instead.
	Gap
	// Information means that no violation can be hidden, and that the user can act on the text.
	Information
)

// An Event is an event of a history that is also a warning.
type Event interface {
	// Warning describes the event in a phrase that follows the name of its node.
	Warning() string
	WarningKind() Kind
}
