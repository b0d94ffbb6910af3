package labs

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
)

// A Tier classifies a [Guarantee]. It decides how the result is shown, and whether it counts towards the run's verdict.
type Tier int

const (
	// TierGuarantee is a claim of the design, which every correct implementation keeps.
	TierGuarantee Tier = iota
	// TierImplementation is a check of the lab's own nodes: a latency or message budget, housekeeping, or something that
	// nodes report about themselves.
	TierImplementation
	// TierAdvisory is an implementation check that correct nodes sometimes fail. A failure is printed as a note and does
	// not change the verdict of the run. In the results of a run, an entry that Options.Check leaves out has this tier too.
	TierAdvisory
)

var tierNames = []string{"guarantee", "implementation", "advisory"}

// MarshalText returns "guarantee", "implementation" or "advisory".
func (t Tier) MarshalText() ([]byte, error) {
	if t < 0 || int(t) >= len(tierNames) {
		return nil, fmt.Errorf("invalid tier %d", t)
	}
	return []byte(tierNames[t]), nil
}

// UnmarshalText parses the names that MarshalText returns.
func (t *Tier) UnmarshalText(text []byte) error {
	i := slices.Index(tierNames, string(text))
	if i < 0 {
		return fmt.Errorf("tier %q is not one of %s", text, strings.Join(tierNames, ", "))
	}
	*t = Tier(i)
	return nil
}

// These values of Options.Check each select whole tiers of checks; see [Tier].
const (
	// CheckDefault selects the guarantees and, for a lab's built-in nodes, the implementation checks. Unlike the other
	// values, it lets a run pass although a check lacks samples by chance; but see Guarantee.Required.
	CheckDefault        = "default"
	CheckGuarantees     = "guarantees"
	CheckImplementation = "implementation"
	CheckAll            = "all"
)

// checks returns Options.Check, or its default.
func (o Options) checks() []string {
	if len(o.Check) == 0 {
		return []string{CheckDefault}
	}
	return o.Check
}

// names reports whether Options.Check has the id or the tier of g.
func (o Options) names(g Guarantee) bool {
	return g.Tier != TierAdvisory && slices.ContainsFunc(o.checks(), func(word string) bool {
		switch word {
		case CheckGuarantees:
			return g.Tier == TierGuarantee
		case CheckImplementation:
			return g.Tier == TierImplementation
		}
		return word == CheckAll || word == g.ID
	})
}

// Tier returns the tier that g has in a run with these options: its own if Options.Check selects it, else TierAdvisory.
func (o Options) Tier(g Guarantee) Tier {
	if o.names(g) || slices.Contains(o.checks(), CheckDefault) && (g.Tier == TierGuarantee || !o.thirdParty()) {
		return g.Tier
	}
	return TierAdvisory
}

// guarantees returns the guarantees and checks of a run, each with the tier that it has in that run.
func (run *Run) guarantees(lab Lab) []Guarantee {
	all := slices.Clone(lab.Promises(run.weakestTopology(lab), run.Options.Demands))
	if lab.Internal.Assertions != nil && run.History != nil {
		all = append(all, lab.Internal.Assertions.In(run.History)...)
	}
	run.Options.requireMain(all)
	for i, g := range all {
		all[i].Tier = run.Options.Tier(g)
		all[i].Liveness = g.Liveness || g.Class == ClassLiveness
	}
	return all
}

// record adds a result to the run. It counts towards the run's verdict unless it is advisory.
func (run *Run) record(g Guarantee, r history.Result) {
	run.Judged = append(run.Judged, Judged{g, r})
	if g.Tier != TierAdvisory {
		run.Verdict = max(run.Verdict, r.Verdict)
	}
}
