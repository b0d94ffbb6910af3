package history

import (
	"cmp"
	"fmt"
	"strings"

	"faultlab/internal/plural"
)

// A Confirmation asks Porcupine to repeat checks of linearizability as a second checker, and collects its results. The
// caller sets Steps, and each check adds to the other fields. It is not safe for concurrent use.
type Confirmation struct {
	// Steps is the remaining budget for objects that passed. Counterexamples have a separate, fixed budget.
	Steps int `json:"-"`

	Objects   int `json:"objects"`   // objects that passed the first checker
	Confirmed int `json:"confirmed"` // those of Objects that Porcupine found linearizable too

	Counterexamples          int `json:"counterexamples,omitempty"`
	ConfirmedCounterexamples int `json:"confirmed_counterexamples,omitempty"`

	// Disagreement describes the first object on which the checkers disagree. If it is set, one of them has a bug, and
	// the caller must discard the verdict.
	Disagreement string `json:"disagreement,omitempty"`

	// Rejected names the first object that passed a checker, but that Porcupine rejects with an independent model. Such a
	// model spans several guarantees, so this is a disagreement only if no other check fails.
	Rejected string `json:"rejected,omitempty"`
}

// Add adds the results in other, which may be nil, to c.
func (c *Confirmation) Add(other *Confirmation) {
	if other == nil {
		return
	}
	c.Objects += other.Objects
	c.Confirmed += other.Confirmed
	c.Counterexamples += other.Counterexamples
	c.ConfirmedCounterexamples += other.ConfirmedCounterexamples
	c.Disagreement = cmp.Or(c.Disagreement, other.Disagreement)
	c.Rejected = cmp.Or(c.Rejected, other.Rejected)
}

// Results returns a copy of c without its budget, or nil if c is nil or no check has used it.
func (c *Confirmation) Results() *Confirmation {
	if c == nil || c.Objects+c.Counterexamples == 0 {
		return nil
	}
	results := new(Confirmation)
	results.Add(c)
	return results
}

// String says what Porcupine confirmed: "Porcupine confirmed 3 of 5 linearizable objects (2 exceeded its budget)".
func (c Confirmation) String() string {
	if c.Rejected != "" {
		return "Porcupine rejected " + c.Rejected
	}
	var parts []string
	count := func(confirmed, all int, noun string) {
		if all > 0 {
			parts = append(parts, fmt.Sprintf("%d of %s", confirmed, plural.Count(all, noun)))
		}
	}
	count(c.ConfirmedCounterexamples, c.Counterexamples, "counterexample")
	count(c.Confirmed, c.Objects, "linearizable object")
	text := "Porcupine confirmed " + cmp.Or(strings.Join(parts, " and "), "nothing")
	undecided := c.Objects - c.Confirmed + c.Counterexamples - c.ConfirmedCounterexamples
	if undecided > 0 && c.Disagreement == "" {
		text += fmt.Sprintf(" (%d exceeded its budget)", undecided)
	}
	return text
}
