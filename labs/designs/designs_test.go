package designs_test

import (
	"slices"
	"testing"

	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/nodes"
)

func guarantees(t *testing.T, lab labs.Lab) []labs.Guarantee {
	t.Helper()
	topology, err := lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	return lab.Guarantees(topology)
}

func TestGuaranteesAreFew(t *testing.T) {
	const mostGuarantees = 30 // a run prints one line for each guarantee
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			n := 0
			for _, g := range guarantees(t, lab) {
				if g.Tier == labs.TierGuarantee {
					n++
				}
			}
			if n > mostGuarantees {
				t.Errorf("there are %d guarantees, and the limit is %d", n, mostGuarantees)
			}
		})
	}
}

func TestABugViolatesAGuaranteeUnlessClientsCannotObserveIt(t *testing.T) {
	for _, lab := range designs.Labs() {
		t.Run(lab.Name, func(t *testing.T) {
			tiers := map[string]labs.Tier{}
			for _, g := range guarantees(t, lab) {
				tiers[g.ID] = g.Tier
			}
			for _, bug := range lab.System.Bugs {
				violates := false
				for _, id := range bug.Refutes {
					tier, exists := tiers[id]
					if !exists {
						t.Errorf("%s names %s, which the lab does not have", bug.Name, id)
					}
					violates = violates || exists && tier == labs.TierGuarantee
				}
				if violates == (bug.Unobservable != "") {
					t.Errorf("%s must either name a guarantee or say why it is unobservable: %v, %q", bug.Name, bug.Refutes, bug.Unobservable)
				}
			}
		})
	}
}

func TestKnobsHaveDistinctNamesAndValidDefaults(t *testing.T) {
	for _, lab := range designs.Labs() {
		seen := map[string]bool{}
		for _, k := range lab.System.Knobs {
			if _, err := k.Parse(k.Format(k.Default)); err != nil || k.Min >= k.Max || k.About == "" || seen[k.Name] {
				t.Errorf("%s: %+v: %v", lab.Name, k, err)
			}
			seen[k.Name] = true
		}
	}
}

// A shared rule may name a knob that only some of its designs have.
func TestEachKnobRuleAppliesToAKnob(t *testing.T) {
	applies := map[string]bool{}
	for _, lab := range designs.Labs() {
		rules := lab.Retuning
		names := slices.Concat(rules.Highest, rules.Lowest, rules.Tiny)
		for _, f := range rules.Floors {
			names = append(names, f.Knob)
		}
		for _, name := range names {
			named := func(k nodes.Knob) bool { return k.Name == name }
			applies[name] = applies[name] || slices.ContainsFunc(lab.System.Knobs, named)
		}
	}
	for name, found := range applies {
		if !found {
			t.Errorf("no design with a rule for %s has that knob", name)
		}
	}
}
