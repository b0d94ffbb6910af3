package labs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
)

// A Sum aggregates any number of runs of one lab. Adding the sums of parts gives the sum of the whole, on any machine and in any
// order. It is a part of summary.json.
type Sum struct {
	Runs       int            `json:"runs"`
	Passed     int            `json:"passed"`
	Drilled    int            `json:"at_steps"` // runs with step-triggered faults
	Operations Operations     `json:"operations"`
	Guarantees []Part         `json:"guarantees"`
	Faults     map[string]Hit `json:"faults"`  // by kind and form
	Reached    map[string]int `json:"reached"` // by probe: the number of sets that reached it
	Kinds      []Kind         `json:"kinds"`   // of runs that did not pass
	Impact     *ImpactSum     `json:"impact,omitempty"`
}

// A Part holds the verdict counts of one guarantee in a [Sum], like a [Count] without the name and statement. It also
// records whether the runs should have exercised the guarantee.
type Part struct {
	ID        string `json:"id"`
	Pass      int    `json:"pass,omitempty"`
	Fail      int    `json:"fail,omitempty"`
	Unknown   int    `json:"unknown,omitempty"`
	NotJudged int    `json:"not_judged,omitempty"`
	Chance    int    `json:"unknown_by_chance,omitempty"`
	Should    bool   `json:"should,omitempty"`
	Could     bool   `json:"could,omitempty"` // the schedule of some run could exercise it
	Tier      Tier   `json:"tier,omitempty"`
	Once      bool   `json:"once,omitempty"` // see Guarantee

	// The name and statement of an assertion come from the system under test, not from the lab, so they are saved here.
	Asserted  bool   `json:"asserted,omitempty"`
	Name      string `json:"name,omitempty"`
	Statement string `json:"statement,omitempty"`
}

// smallSet is the number of runs below which the random choice among all of a lab's faults may miss a guarantee entirely.
const smallSet = 40

// rare reports whether a guarantee was judged less often than required. The parameter "runs" counts all runs, and
// "others" counts the runs without step-triggered faults.
func (p Part) rare(runs, others int) bool {
	return p.Should && !p.Enough(others) && (p.Could || runs >= smallSet)
}

// Enough reports whether at least 5% of the runs judged the guarantee; see [Count.Enough].
func (p Part) Enough(runs int) bool { return p.counted(Guarantee{}).Enough(runs) }

func (c Count) part(should, could bool) Part {
	p := Part{
		ID: c.ID, Pass: c.Pass, Fail: c.Fail, Unknown: c.Unknown, NotJudged: c.NotJudged, Chance: c.Chance,
		Should: should, Could: could, Tier: c.Tier, Once: c.Once, Asserted: c.Asserted,
	}
	if c.Asserted {
		p.Name, p.Statement = c.Name, c.Statement
	}
	return p
}

func (p Part) counted(g Guarantee) Count {
	return Count{
		ID: p.ID, Name: cmp.Or(p.Name, g.Name), Statement: cmp.Or(p.Statement, g.Statement),
		Tier: p.Tier, Asserted: p.Asserted, Once: p.Once,
		Pass: p.Pass, Fail: p.Fail, Unknown: p.Unknown, NotJudged: p.NotJudged, Chance: p.Chance,
	}
}

// Counts returns the counts of the sum, with the names and statements of the given guarantees.
func (s *Sum) Counts(guarantees []Guarantee) []Count {
	counts := []Count{}
	for _, p := range s.Guarantees {
		var of Guarantee
		if i := slices.IndexFunc(guarantees, func(g Guarantee) bool { return g.ID == p.ID }); i >= 0 {
			of = guarantees[i]
		}
		counts = append(counts, p.counted(of))
	}
	return counts
}

// A Hit says in how many runs a fault was scheduled, and in how many it took effect.
type Hit struct {
	Had  int `json:"had"`
	Took int `json:"took"`
}

// A Kind aggregates the non-passing runs that have the same reasons for their verdict.
type Kind struct {
	Verdict history.Verdict `json:"verdict"`
	Found   []Finding       `json:"found,omitempty"`  // the guarantees that have this verdict, with the reasons of the first run
	Whole   string          `json:"whole,omitempty"`  // Run.Reason of the first run
	Shape   string          `json:"shape,omitempty"`  // Whole without the parts that differ between runs
	Chance  bool            `json:"chance,omitempty"` // the runs are unknown only by chance
	Missed  []string        `json:"missed,omitempty"` // faults that were scheduled and never took effect
	Runs    int             `json:"runs"`
	Seeds   []uint64        `json:"seeds"`             // the lowest seeds
	Vary    []uint64        `json:"vary,omitempty"`    // of the first run; see Options
	Command string          `json:"command,omitempty"` // the command that reproduces the first run
}

const (
	seedsKept = 20   // per Kind
	kindsKept = 2000 // per Sum; further kinds are merged into one with the same verdict
)

// key returns a string that is equal for runs of the same kind.
func (k *Kind) key() string {
	words := []string{k.Verdict.String(), k.Shape, fmt.Sprint(k.Chance), strings.Join(k.Missed, ",")}
	for _, f := range k.Found {
		words = append(words, f.ID)
	}
	return strings.Join(words, "\x00")
}

// sum aggregates the per-run results of a judged multi-seed run. should[i] says whether the runs should have exercised
// guarantee i, and could[i] whether the fault schedule of some run could exercise it.
func (s *Set) sum(should, could []bool) *Sum {
	sum := &Sum{Runs: len(s.Runs), Faults: map[string]Hit{}, Reached: map[string]int{}}
	for i, c := range s.Guarantees {
		sum.Guarantees = append(sum.Guarantees, c.part(should[i], could[i]))
	}
	kinds := byKey{}
	for i := range s.Runs {
		l := &s.Runs[i]
		sum.Operations.add(l.Operations)
		sum.Impact = sum.Impact.plus(l.Impact.sum(l.Seed))
		if l.stepTriggered {
			sum.Drilled++
		}
		var missed []string
		for spec, took := range l.faults {
			h := sum.Faults[spec]
			if h.Had++; took {
				h.Took++
			} else {
				missed = append(missed, spec)
			}
			sum.Faults[spec] = h
		}
		if l.Verdict <= history.Pass {
			sum.Passed++
			continue
		}
		k := Kind{Verdict: l.Verdict, Runs: 1, Seeds: []uint64{l.Seed}, Vary: l.Vary}
		k.Chance = l.Verdict == history.Undetermined && (l.Whole != history.Undetermined || l.chance) && (l.chance || len(l.Findings) > 0)
		for _, f := range l.Findings {
			if f.Verdict == l.Verdict {
				k.Found = append(k.Found, f)
			}
			k.Chance = k.Chance && f.Chance
		}
		if l.Whole == l.Verdict {
			k.Whole = l.Reason
			k.Shape = shapeOf(l.Reason)
		}
		if k.Chance && l.chance {
			slices.Sort(missed)
			k.Missed, k.Shape = missed, ""
		}
		kinds.add(&k)
	}
	sum.Kinds = kinds.all()
	return sum
}

// byKey holds the kinds of a Sum under construction, by Kind.key.
type byKey map[string]*Kind

func (of byKey) add(k *Kind) {
	if same := of[k.key()]; same != nil {
		same.merge(k)
	} else {
		of[k.key()] = k
	}
}

func (of byKey) all() (all []Kind) {
	for _, k := range of {
		all = append(all, *k)
	}
	sortKinds(all)
	return all
}

// sortKinds sorts kinds by their first seeds.
func sortKinds(kinds []Kind) {
	slices.SortFunc(kinds, func(a, b Kind) int {
		return cmp.Or(cmp.Compare(a.Seeds[0], b.Seeds[0]), strings.Compare(a.key(), b.key()))
	})
}

// shapeOf returns the first 30 words of a reason that have no digits. That removes times, seeds and the names of clients and
// nodes.
func shapeOf(text string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == ';' || r == ',' })
	words = slices.DeleteFunc(words, func(w string) bool {
		return strings.ContainsAny(w, "0123456789") && !strings.Contains(w, ".go:") // source positions distinguish bugs
	})
	return strings.Join(words[:min(len(words), 30)], " ")
}

func (o *Operations) add(other Operations) {
	o.Asked, o.OK, o.Failed, o.Unknown = o.Asked+other.Asked, o.OK+other.OK, o.Failed+other.Failed, o.Unknown+other.Unknown
}

func (k *Kind) merge(other *Kind) {
	if other.Seeds[0] < k.Seeds[0] {
		k.Found, k.Whole, k.Vary, k.Command = other.Found, other.Whole, other.Vary, other.Command
	}
	k.Runs += other.Runs
	k.Seeds = append(slices.Clone(k.Seeds), other.Seeds...)
	slices.Sort(k.Seeds)
	k.Seeds = k.Seeds[:min(len(k.Seeds), seedsKept)]
}

// Add adds other to s. It returns an error if the two differ in their guarantees or in --check.
func (s *Sum) Add(other *Sum) error {
	if s.Runs == 0 {
		s.Guarantees = slices.Clone(other.Guarantees)
	} else if other.Runs > 0 {
		ours, theirs := s.withAssertionsOf(other), other.withAssertionsOf(s)
		if !slices.EqualFunc(ours, theirs, func(a, b Part) bool { return a.ID == b.ID }) {
			return errors.New("the runs have different guarantees")
		}
		countsAlike := func(a, b Part) bool { return (a.Tier == TierAdvisory) == (b.Tier == TierAdvisory) }
		if !slices.EqualFunc(ours, theirs, countsAlike) {
			return errors.New("the runs were done with different --check")
		}
		s.Guarantees = ours
		for i := range ours {
			a, b := &ours[i], &theirs[i]
			a.Pass, a.Fail, a.Unknown, a.NotJudged, a.Chance = a.Pass+b.Pass, a.Fail+b.Fail, a.Unknown+b.Unknown, a.NotJudged+b.NotJudged, a.Chance+b.Chance
			a.Should, a.Could = a.Should || b.Should, a.Could || b.Could
		}
	}
	if s.Faults == nil {
		s.Faults, s.Reached = map[string]Hit{}, map[string]int{}
	}
	s.Runs, s.Passed, s.Drilled = s.Runs+other.Runs, s.Passed+other.Passed, s.Drilled+other.Drilled
	s.Operations.add(other.Operations)
	s.Impact = s.Impact.plus(other.Impact)
	for spec, h := range other.Faults {
		s.Faults[spec] = Hit{s.Faults[spec].Had + h.Had, s.Faults[spec].Took + h.Took}
	}
	for probe, n := range other.Reached {
		s.Reached[probe] += n
	}
	places := map[string]int{}
	for i := range s.Kinds {
		places[s.Kinds[i].key()] = i
	}
	for _, k := range other.Kinds {
		i, known := places[k.key()]
		if !known && len(s.Kinds) >= kindsKept {
			i = slices.IndexFunc(s.Kinds, func(is Kind) bool { return is.Verdict == k.Verdict && is.Chance == k.Chance })
			known = i >= 0
		}
		if known {
			s.Kinds[i].merge(&k)
			continue
		}
		places[k.key()] = len(s.Kinds)
		s.Kinds = append(s.Kinds, k)
	}
	sortKinds(s.Kinds)
	return nil
}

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
		k := Kind{Verdict: l.Verdict, Chance: l.Excused, Runs: 1, Seeds: []uint64{l.Seed}, Vary: l.Vary}
		for _, f := range l.Findings {
			if f.Verdict == l.Verdict {
				k.Found = append(k.Found, f)
			}
		}
		if len(k.Found) == 0 {
			k.Whole, k.Shape = l.Reason, shapeOf(l.Reason)
		}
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

// excuses reports whether the runs in k were unknown only by chance, and other runs make up for them; see
// [Set.excuses].
func (s *Sum) excuses(k *Kind) bool {
	if !k.Chance {
		return false
	}
	for _, f := range k.Found {
		if !slices.ContainsFunc(s.Guarantees, func(p Part) bool { return p.ID == f.ID && p.Enough(s.Runs) }) {
			return false
		}
	}
	return !slices.ContainsFunc(k.Missed, func(spec string) bool { return 2*s.Faults[spec].Took <= s.Faults[spec].Had })
}

// Judge returns the overall verdict, by the same rules as for a multi-seed run. The parameter seeds is the number of
// planned runs.
func (s *Sum) Judge(seeds int) (v history.Verdict, reason string) {
	if s.Passed > 0 {
		v = history.Pass
	}
	var reasons []string
	for _, g := range s.Groups() {
		if g.Excused {
			v = max(v, history.Pass)
			continue
		}
		v = max(v, g.Verdict)
		what := g.ID + " " + outcomeWord(g.Verdict)
		if g.ID == "" && g.Verdict == history.Fail {
			what = "a node broke"
		} else if g.ID == "" {
			what = "no conclusion"
		}
		reasons = append(reasons, what+" in "+judging.Count(g.Runs, "run"))
	}
	if s.Runs < seeds {
		reasons = append(reasons, fmt.Sprintf("%d of %d runs were done", s.Runs, seeds))
	}
	var rare []string
	for _, p := range s.Guarantees {
		if p.rare(s.Runs, s.Runs-s.Drilled) {
			rare = append(rare, p.ID)
		}
	}
	lacking := coverageGaps(rare, s.Guarantees)
	if reasons = append(reasons, lacking...); len(lacking) > 0 || s.Runs < seeds || s.Runs == 0 {
		v = max(v, history.Undetermined)
	}
	return v, strings.Join(reasons, "; ")
}
