package labs

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs/internal/outage"
)

// A Group is a set of runs that did not pass and share a cause: the signature of a failure, or an undecided
// guarantee.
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
	Doubted bool            `json:"doubted,omitempty"` // see [Run.Doubted]

	// Signatures has the signature that all the runs share, and then those that some of them have; see Run.Signatures.
	// A group of new failures omits the known signatures.
	Signatures []string      `json:"signatures,omitempty"`
	Cheapest   *Example      `json:"cheapest,omitempty"`
	Known      *KnownFailure `json:"known,omitempty"` // set if the runs have only known failures

	Errors ErrorCounts `json:"errors,omitempty"` // the sum of Line.Errors

	Command    string `json:"command,omitempty"`    // the command that reproduces the first run
	Shrunk     string `json:"shrunk,omitempty"`     // folder of the shrunk run, relative to the results directory
	Regression string `json:"regression,omitempty"` // the shrunk run, in the format of lab regress
}

// An Example is one failed run of a group.
type Example struct {
	Seed       uint64   `json:"seed"`
	Vary       []uint64 `json:"vary,omitempty"` // see Options
	Faults     int      `json:"faults"`
	Operations int      `json:"operations"`
	Command    string   `json:"command,omitempty"` // reproduces the run
}

// cheaper returns the example with fewer faults, or else with fewer operations. Either may be nil.
func cheaper(a, b *Example) *Example {
	if a != nil && b != nil && cmp.Or(b.Faults-a.Faults, b.Operations-a.Operations, cmp.Compare(b.Seed, a.Seed)) < 0 {
		return b
	}
	return cmp.Or(a, b)
}

// Groups divides the runs that did not pass into few groups. It greedily takes the runs with the most frequent signature,
// and repeats with the rest, because one bug usually violates several guarantees, and a different subset in each run.
// Crashes and exits are taken first and availability after safety, so that a common consequence does not merge
// different bugs.
func (s *Sum) Groups() []Group {
	groups, _ := s.groups()
	return groups
}

// A symptom is the property that all runs of a [Group] share.
type symptom struct {
	verdict history.Verdict
	failed  bool   // see [Run.Failed]
	excused bool   // by chance, or as a known failure
	name    string // a signature; without one, the id of a guarantee, or else the shape of the run's reason
}

// symptoms returns the symptoms by which runs may be grouped. A run with a new failure is not grouped by its known ones.
func (s *Sum) symptoms(k *Kind) (all []symptom) {
	names, excused := s.Known.New(k.Signatures), s.excuses(k)
	switch {
	case len(names) > 0:
	case len(k.Signatures) > 0:
		names, excused = k.Signatures, true
	case len(k.Found) == 0:
		names = []string{"\x00" + k.Shape}
	default:
		for _, f := range k.Found {
			names = append(names, f.ID)
		}
	}
	for _, name := range names {
		all = append(all, symptom{k.Verdict, k.Verdict == history.Fail || k.Doubted, excused, name})
	}
	return all
}

// finding returns the finding behind a symptom. Its ID is empty if the symptom concerns the run as a whole.
func (k *Kind) finding(t symptom) Finding {
	for _, f := range k.Found {
		if f.ID == signatureID(t.name) {
			return f
		}
	}
	return Finding{Reason: k.Whole}
}

// precedence returns the sort key of a symptom, given the number of runs that have it. The lowest forms the next group.
func (s *Sum) precedence(t symptom, runs int) []int {
	id, excused, rank := signatureID(t.name), 0, 0
	if t.excused {
		excused = 1
	}
	at := slices.IndexFunc(s.Guarantees, func(p Part) bool { return p.ID == id })
	if !t.failed {
		rank = math.MaxInt
	} else if at >= 0 && !outage.IsExit(t.name) {
		rank = 1 + Guarantee{ID: id, Tier: s.Guarantees[at].Tier}.rank()
	}
	return []int{-int(t.verdict), excused, rank, -runs, at}
}

func (s *Sum) groups() (groups []Group, by []symptom) {
	left := slices.Clone(s.Kinds)
	for len(left) > 0 {
		runs := map[symptom]int{}
		for i := range left {
			for _, t := range s.symptoms(&left[i]) {
				runs[t] += left[i].Runs
			}
		}
		next := slices.MinFunc(slices.Collect(maps.Keys(runs)), func(a, b symptom) int {
			return cmp.Or(slices.Compare(s.precedence(a, runs[a]), s.precedence(b, runs[b])), strings.Compare(a.name, b.name))
		})
		var members []Kind
		left = slices.DeleteFunc(left, func(k Kind) bool {
			has := slices.Contains(s.symptoms(&k), next)
			if has {
				members = append(members, k)
			}
			return has
		})
		groups, by = append(groups, s.group(next, members)), append(by, next)
	}
	return groups, by
}

// group returns the group of the kinds that share a symptom.
func (s *Sum) group(shared symptom, members []Kind) Group {
	g := Group{Verdict: shared.verdict, Doubted: shared.failed && shared.verdict != history.Fail}
	var all Kind
	for _, k := range members {
		all.merge(&k)
		for _, t := range s.symptoms(&k) {
			if id := k.finding(t).ID; id != "" && id != signatureID(shared.name) {
				g.Also = appendNew(g.Also, id)
			}
			if len(k.Signatures) > 0 {
				g.Signatures = appendNew(g.Signatures, shared.name, t.name)
			}
		}
	}
	slices.Sort(g.Also)
	first := all.finding(shared)
	g.ID, g.Name, g.Reason = first.ID, first.Name, first.Reason
	g.Runs, g.Seeds, g.Cheapest = all.Runs, all.Seeds, all.Cheapest
	g.Vary, g.Command, g.Errors = all.Vary, all.Command, all.Errors
	if at := s.Known.index(shared.name); at >= 0 && shared.excused && shared.failed {
		g.Known = &s.Known[at]
	} else {
		g.Excused = shared.excused
	}
	return g
}

// Groups is like [Sum.Groups] for a multi-seed run. It also returns the index of each run's group, or -1 for a run that
// passed. It uses the per-run entries of summary.json, because older versions wrote no Sum.
func (s *Set) Groups() (groups []Group, of []int) {
	sum, kinds, own := &Sum{Runs: len(s.Runs)}, byKey{}, make([]*Kind, len(s.Runs))
	if s.Sum != nil {
		sum.Known = s.Sum.Known
	}
	for _, c := range s.Guarantees {
		sum.Guarantees = append(sum.Guarantees, c.part(false, false))
	}
	for i, l := range s.Runs {
		if l.Verdict <= history.Pass {
			continue
		}
		k := *l.kind()
		k.Chance, k.Missed, k.MissedSteps, k.NoLeader = l.Excused, nil, false, false
		one := k
		own[i] = &one
		kinds.add(&k)
	}
	sum.Kinds = kinds.all()
	groups, by := sum.groups()
	for _, k := range own {
		at := -1
		if k != nil {
			symptoms := sum.symptoms(k)
			at = slices.IndexFunc(by, func(t symptom) bool { return slices.Contains(symptoms, t) })
		}
		of = append(of, at)
	}
	return groups, of
}

// Failed reports whether the runs of the group have a failure, doubted or not.
func (g Group) Failed() bool { return g.Verdict == history.Fail || g.Doubted }

// Doubted returns the number of runs whose failures are all doubted, and not all known.
func (s *Sum) Doubted() (runs int) {
	for _, k := range s.Kinds {
		if k.Doubted && !s.Known.Covers(k.Signatures) {
			runs += k.Runs
		}
	}
	return runs
}
