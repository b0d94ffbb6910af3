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

// A Sum is what any number of runs of one lab came to, in a form that adds up: the sum of parts, whoever did them and in
// whatever order, is that of the whole. It is a part of summary.json.
type Sum struct {
	Runs       int            `json:"runs"`
	Passed     int            `json:"passed"`
	Drilled    int            `json:"at_steps"` // runs whose faults struck at steps
	Operations Operations     `json:"operations"`
	Guarantees []Part         `json:"guarantees"`
	Faults     map[string]Hit `json:"faults"`  // by kind and form
	Reached    map[string]int `json:"reached"` // probes that were reached, and in how many sets of runs
	Kinds      []Kind         `json:"kinds"`   // of runs that did not pass
	Impact     *ImpactSum     `json:"impact,omitempty"`
}

// A Part is a Count without words, and whether these runs should have exercised the guarantee.
type Part struct {
	ID        string `json:"id"`
	Pass      int    `json:"pass,omitempty"`
	Fail      int    `json:"fail,omitempty"`
	Unknown   int    `json:"unknown,omitempty"`
	NotJudged int    `json:"not_judged,omitempty"`
	Chance    int    `json:"unknown_by_chance,omitempty"`
	Should    bool   `json:"should,omitempty"`
	Could     bool   `json:"could,omitempty"` // the schedule of one of them could have
	Tier      Tier   `json:"tier,omitempty"`
}

// few runs show by chance alone which promises they judge, where faults are drawn of all that a lab has.
const few = 40

// rare says that a guarantee was judged less often than it should have been, in so many runs of which others were not drilled.
func (p Part) rare(runs, others int) bool {
	return p.Should && !p.Enough(others) && (p.Could || runs >= few)
}

// Enough is that of a Count.
func (p Part) Enough(runs int) bool { return p.counted(Guarantee{}).Enough(runs) }

func (p Part) counted(g Guarantee) Count {
	return Count{
		ID: p.ID, Name: g.Name, Statement: g.Statement, Tier: p.Tier,
		Pass: p.Pass, Fail: p.Fail, Unknown: p.Unknown, NotJudged: p.NotJudged, Chance: p.Chance,
	}
}

// Counts are the guarantees with their words, which those of the lab give.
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

// A Kind is runs that did not pass for the same reasons.
type Kind struct {
	Verdict history.Verdict `json:"verdict"`
	Found   []Finding       `json:"found,omitempty"`  // the guarantees that have this verdict, with the reasons of the first run
	Whole   string          `json:"whole,omitempty"`  // what the first run said of itself as a whole
	Shape   string          `json:"shape,omitempty"`  // Whole without what differs from run to run
	Chance  bool            `json:"chance,omitempty"` // chance alone made them unknown
	Missed  []string        `json:"missed,omitempty"` // faults that were scheduled and never took effect
	Runs    int             `json:"runs"`
	Seeds   []uint64        `json:"seeds"`             // the lowest
	Vary    []uint64        `json:"vary,omitempty"`    // of the first, see Options
	Command string          `json:"command,omitempty"` // what is typed to repeat the first
}

const (
	seedsKept = 20   // of a Kind
	kindsKept = 2000 // of a Sum; further ones are counted with those of the same verdict
)

// key is the same for runs of one kind.
func (k *Kind) key() string {
	words := []string{k.Verdict.String(), k.Shape, fmt.Sprint(k.Chance), strings.Join(k.Missed, ",")}
	for _, f := range k.Found {
		words = append(words, f.ID)
	}
	return strings.Join(words, "\x00")
}

// sum adds up the lines of a set that was judged. should says by guarantee what it should have exercised, and could what one of
// its schedules allowed.
func (s *Set) sum(should, could []bool) *Sum {
	sum := &Sum{Runs: len(s.Runs), Faults: map[string]Hit{}, Reached: map[string]int{}}
	for i, c := range s.Guarantees {
		sum.Guarantees = append(sum.Guarantees, Part{c.ID, c.Pass, c.Fail, c.Unknown, c.NotJudged, c.Chance, should[i], could[i], c.Tier})
	}
	kinds := byKey{}
	for i := range s.Runs {
		l := &s.Runs[i]
		sum.Operations.add(l.Operations)
		sum.Impact = sum.Impact.plus(l.Impact.sum(l.Seed))
		if l.drilled {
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

// byKey are the kinds of a Sum while it is made.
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
	order(all)
	return all
}

// order puts kinds in that of their first seeds.
func order(kinds []Kind) {
	slices.SortFunc(kinds, func(a, b Kind) int {
		return cmp.Or(cmp.Compare(a.Seeds[0], b.Seeds[0]), strings.Compare(a.key(), b.key()))
	})
}

// shapeOf is a reason without numbers, and so without times, seeds and the names of clients and nodes.
func shapeOf(text string) string {
	words := strings.FieldsFunc(text, func(r rune) bool { return r == ' ' || r == ';' || r == ',' })
	words = slices.DeleteFunc(words, func(w string) bool {
		return strings.ContainsAny(w, "0123456789") && !strings.Contains(w, ".go:") // a place in the code is what tells bugs apart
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

// Add adds other runs. An error says why they are not of the same lab.
func (s *Sum) Add(other *Sum) error {
	if s.Runs == 0 {
		s.Guarantees = slices.Clone(other.Guarantees)
	} else if other.Runs > 0 {
		if !slices.EqualFunc(s.Guarantees, other.Guarantees, func(a, b Part) bool { return a.ID == b.ID }) {
			return errors.New("they have different guarantees")
		}
		countsAlike := func(a, b Part) bool { return (a.Tier == TierAdvisory) == (b.Tier == TierAdvisory) }
		if !slices.EqualFunc(s.Guarantees, other.Guarantees, countsAlike) {
			return errors.New("they were run with different --check")
		}
		for i := range s.Guarantees {
			a, b := &s.Guarantees[i], &other.Guarantees[i]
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
	order(s.Kinds)
	return nil
}

// A Group is runs that did not pass, by the promise that all of them broke.
type Group struct {
	Verdict history.Verdict `json:"verdict"`
	ID      string          `json:"id,omitempty"` // none if a node broke, or for what holds for the run as a whole
	Name    string          `json:"name,omitempty"`
	Reason  string          `json:"reason"`         // of the first
	Also    []string        `json:"also,omitempty"` // promises that some of them broke too
	Runs    int             `json:"runs"`
	Seeds   []uint64        `json:"seeds"` // the lowest
	Vary    []uint64        `json:"vary,omitempty"`
	Excused bool            `json:"excused,omitempty"` // unknown by chance, and enough other runs judged what they did not

	Command    string `json:"command,omitempty"`    // what is typed to repeat the first
	Shrunk     string `json:"shrunk,omitempty"`     // the folder of its smallest run, relative to the store
	Regression string `json:"regression,omitempty"` // that run, as lab regress reads it
}

// Groups puts the runs that did not pass into as few groups as it can: first those that broke the promise that most of them
// broke, then of the others the same. A mistake mostly breaks several promises, in each run some of them.
func (s *Sum) Groups() []Group {
	groups, _ := s.groups()
	return groups
}

// A trait is what the runs of a group have in common.
type trait struct {
	verdict history.Verdict
	excused bool
	id      string // of the promise; or what was said of the run as a whole, if it broke none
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

// Groups are those of the runs of a set, as of a Sum, and the place of each run's group among them, -1 for a run that passed.
// They need no more of a run than summary.json has, in which older versions wrote no Sum.
func (s *Set) Groups() (groups []Group, of []int) {
	sum, kinds, own := &Sum{Runs: len(s.Runs)}, byKey{}, make([]*Kind, len(s.Runs))
	for _, c := range s.Guarantees {
		sum.Guarantees = append(sum.Guarantees, Part{c.ID, c.Pass, c.Fail, c.Unknown, c.NotJudged, c.Chance, false, false, c.Tier})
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

// excuses is Set.excuses for runs of one kind.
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

// Judge gives a verdict on the runs, of which there were to be so many, by the rules of a set.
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
	if len(rare) > 0 {
		reasons = append(reasons, rarelyJudged(rare))
	}
	if len(rare) > 0 || s.Runs < seeds || s.Runs == 0 {
		v = max(v, history.Undetermined)
	}
	return v, strings.Join(reasons, "; ")
}
