package labs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
)

// A Group is a set of runs that did not pass and have the same verdict on one guarantee.
type Group struct {
	Verdict history.Verdict `json:"verdict"`
	ID      string          `json:"id,omitempty"` // empty if a node broke, or the problem is with the run as a whole
	Name    string          `json:"name,omitempty"`
	Reason  string          `json:"reason"`         // of the first run
	Also    []string        `json:"also,omitempty"` // other guarantees with that verdict in some of the runs
	Runs    int             `json:"runs"`
	Seeds   []uint64        `json:"seeds"` // the lowest seeds
	Vary    []uint64        `json:"vary,omitempty"`
	Excused bool            `json:"excused,omitempty"` // see Line.Excused

	Command    string `json:"command,omitempty"`    // the command that reproduces the first run
	Shrunk     string `json:"shrunk,omitempty"`     // folder of the shrunk run, relative to the results directory
	Regression string `json:"regression,omitempty"` // the shrunk run, in the format of lab regress
}

// Groups divides the runs that did not pass into few groups. It greedily takes the runs that violated the most often violated
// guarantee, and repeats with the rest. One bug usually violates several guarantees, and a different subset in each run.
func (s *Sum) Groups() []Group {
	groups, _ := s.groups()
	return groups
}

// A trait is the property that all runs of a [Group] share.
type trait struct {
	verdict history.Verdict
	excused bool
	id      string // of the guarantee; or the shape of the run's reason, if it has no finding
}

func (s *Sum) traits(k *Kind) (all []trait) {
	excused := s.excuses(k)
	for _, f := range k.Found {
		all = append(all, trait{k.Verdict, excused, f.ID})
	}
	if len(all) == 0 {
		all = append(all, trait{k.Verdict, excused, "\x00" + k.Shape})
	}
	return all
}

func (s *Sum) groups() (groups []Group, by []trait) {
	left := slices.Clone(s.Kinds)
	for len(left) > 0 {
		runs := map[trait]int{}
		for i := range left {
			for _, t := range s.traits(&left[i]) {
				runs[t] += left[i].Runs
			}
		}
		most := slices.MaxFunc(slices.Collect(maps.Keys(runs)), func(a, b trait) int {
			return cmp.Or(cmp.Compare(a.verdict, b.verdict), cmp.Compare(runs[a], runs[b]), strings.Compare(b.id, a.id), cmp.Compare(fmt.Sprint(b.excused), fmt.Sprint(a.excused)))
		})
		g := Group{Verdict: most.verdict, Excused: most.excused}
		left = slices.DeleteFunc(left, func(k Kind) bool {
			if !slices.Contains(s.traits(&k), most) {
				return false
			}
			if g.Runs == 0 { // kinds are in the order of their first seeds
				g.Vary, g.Command, g.Reason = k.Vary, k.Command, k.Whole
				for _, f := range k.Found {
					if f.ID == most.id {
						g.ID, g.Name, g.Reason = f.ID, f.Name, f.Reason
					}
				}
			}
			for _, f := range k.Found {
				if f.ID != most.id && !slices.Contains(g.Also, f.ID) {
					g.Also = append(g.Also, f.ID)
				}
			}
			g.Runs += k.Runs
			g.Seeds = append(g.Seeds, k.Seeds...)
			return true
		})
		slices.Sort(g.Seeds)
		slices.Sort(g.Also)
		g.Seeds = g.Seeds[:min(len(g.Seeds), seedsKept)]
		groups, by = append(groups, g), append(by, most)
	}
	return groups, by
}

// Groups is like [Sum.Groups] for a multi-seed run. It also returns the index of each run's group, or -1 for a run that
// passed. It uses only the per-run entries of summary.json, because older versions wrote no Sum.
func (s *Set) Groups() (groups []Group, of []int) {
	sum, kinds, own := &Sum{Runs: len(s.Runs)}, byKey{}, make([]*Kind, len(s.Runs))
	for _, c := range s.Guarantees {
		sum.Guarantees = append(sum.Guarantees, c.part(false, false))
	}
	for i, l := range s.Runs {
		if l.Verdict <= history.Pass {
			continue
		}
		k := *l.kind()
		k.Chance, k.Missed, k.MissedSteps = l.Excused, nil, false
		one := k
		own[i] = &one
		kinds.add(&k)
	}
	sum.Kinds = kinds.all()
	groups, by := sum.groups()
	for _, k := range own {
		at := -1
		if k != nil {
			traits := sum.traits(k)
			at = slices.IndexFunc(by, func(t trait) bool { return slices.Contains(traits, t) })
		}
		of = append(of, at)
	}
	return groups, of
}
