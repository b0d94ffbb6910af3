package labs

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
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
	Activity   *Activity      `json:"activity,omitempty"` // nil if an older version did some of the runs

	// Samples adds up, by guarantee id, the samples of the runs that passed it or only lacked samples.
	Samples map[string][]history.Samples `json:"samples,omitempty"`
	// Exempt adds up the exempt cases of all runs, by guarantee id and assumption.
	Exempt map[string]map[string]int `json:"exempt,omitempty"`
	// Porcupine adds up [Judged.Confirmed] of all runs, by guarantee id.
	Porcupine map[string]history.Confirmation `json:"porcupine,omitempty"`

	StepsHit int   `json:"steps_hit,omitempty"` // the part of Drilled in which some fault took effect
	Stopped  bool  `json:"stopped,omitempty"`   // a set ended early; see SetOptions.FailFast
	Known    Known `json:"known,omitempty"`     // see Options

	Interrupted int `json:"interrupted,omitempty"` // the part of Runs that was interrupted; see Run.Stopped

	Unsupported []string `json:"unsupported,omitempty"` // of all runs; see [Run.Unsupported]
	Skipped     []string `json:"skipped,omitempty"`     // of all runs, sorted; see Run.Skipped

	Warnings map[string]int `json:"warnings,omitempty"` // by clause: the number of runs that have the warning
	// WarningCases adds up Warning.Cases of all runs, by clause.
	WarningCases map[string]int `json:"warning_cases,omitempty"`
	// WarningErrors adds up Warning.Errors of all runs, by clause.
	WarningErrors map[string]ErrorCounts `json:"warning_errors,omitempty"`
	// CommonWarnings has the sorted clauses of the warnings with IfAllRuns that all runs have.
	CommonWarnings []string `json:"common_warnings,omitempty"`
	// CommonGaps has the sorted clauses of the warnings of the kind WarningGap that all runs have.
	CommonGaps []string `json:"common_gaps,omitempty"`
}

// A Part holds the verdict counts of one guarantee in a [Sum], like a [Count] without the name and statement. It also
// records whether the runs are required to judge the guarantee.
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

	WhyNotJudged string `json:"why_not_judged,omitempty"` // see Count
	CouldRuns    int    `json:"could_runs,omitempty"`     // the number of runs whose schedules could exercise it

	// Pools means that the guarantee is about safety, where each sample is judged alone, and that some runs had too few.
	// Pooled then says how many times the samples of all runs together reach the minimum.
	Pools  bool `json:"pools,omitempty"`
	Pooled int  `json:"pooled,omitempty"`

	// The statement of an assertion comes from the system under test, not from the lab, so it is saved here. Older versions
	// saved a name only for an assertion.
	Asserted  bool   `json:"asserted,omitempty"`
	Name      string `json:"name,omitempty"`
	Statement string `json:"statement,omitempty"`
}

// enough reports whether at least 5% of the runs judged the guarantee; see [Count.enough].
func (p Part) enough(runs int) bool { return p.counted(Guarantee{}).enough(runs) }

func (c Count) part(should, could bool) Part {
	p := Part{
		ID: c.ID, Pass: c.Pass, Fail: c.Fail, Unknown: c.Unknown, NotJudged: c.NotJudged, Chance: c.Chance,
		Should: should, Could: could, Tier: c.Tier, Once: c.Once, Asserted: c.Asserted, WhyNotJudged: c.WhyNotJudged,
		Name: c.Name,
	}
	if c.Asserted {
		p.Statement = c.Statement
	}
	return p
}

func (p Part) counted(g Guarantee) Count {
	return Count{
		ID: p.ID, Name: cmp.Or(p.Name, g.Name), Statement: cmp.Or(p.Statement, g.Statement),
		Tier: p.Tier, Asserted: p.Asserted, Once: p.Once, Pooled: p.Pooled, WhyNotJudged: p.WhyNotJudged,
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
	Missed  []string        `json:"missed,omitempty"` // required faults that never took effect
	Runs    int             `json:"runs"`
	Seeds   []uint64        `json:"seeds"`             // the lowest seeds
	Vary    []uint64        `json:"vary,omitempty"`    // of the first run; see Options
	Command string          `json:"command,omitempty"` // the command that reproduces the first run

	MissedSteps bool `json:"missed_steps,omitempty"` // step-triggered faults did not take effect; Missed is then empty
	NoLeader    bool `json:"no_leader,omitempty"`    // no fault took effect, as when none found a leader

	Signatures []string `json:"signatures,omitempty"` // sorted; see Run.Signatures
	Cheapest   *Example `json:"cheapest,omitempty"`   // set if Signatures is
	Doubted    bool     `json:"doubted,omitempty"`    // see [Run.Doubted]

	Errors ErrorCounts `json:"errors,omitempty"` // the sum of Line.Errors
}

const (
	seedsKept   = 20   // per Kind
	skippedKept = 20   // per Sum
	kindsKept   = 2000 // per Sum; further kinds are merged into one with the same verdict and signatures
)

// key returns a string that is equal for runs of the same kind.
func (k *Kind) key() string {
	flags := fmt.Sprint(k.Chance, k.MissedSteps, k.NoLeader, k.Doubted)
	words := []string{k.Verdict.String(), k.Shape, flags, strings.Join(k.Missed, ",")}
	for _, f := range k.Found {
		words = append(words, f.ID)
	}
	return strings.Join(append(words, k.Signatures...), "\x00")
}

// sum aggregates the per-run results of a judged multi-seed run. should[i] says whether the runs are required to judge
// guarantee i, and could[i] whether the fault schedule of some run could exercise it.
func (s *Set) sum(should, could []bool) *Sum {
	sum := &Sum{Runs: len(s.Runs), Faults: map[string]Hit{}, Reached: map[string]int{}, Activity: &Activity{}}
	for i, c := range s.Guarantees {
		sum.Guarantees = append(sum.Guarantees, c.part(should[i], could[i]))
	}
	kinds := byKey{}
	for i := range s.Runs {
		l := &s.Runs[i]
		sum.Operations.add(l.Operations)
		sum.Activity = sum.Activity.plus(&l.activity)
		sum.Impact = sum.Impact.plus(l.Impact.sum(l.Seed))
		sum.Unsupported = union(sum.Unsupported, l.unsupported)
		sum.addSkipped(l.skipped)
		sum.addWarnings(l.warnings)
		sum.addWarningCases(l.warningCases)
		sum.addWarningErrors(l.warningErrors)
		sum.addCommonWarnings(l.common, l.gaps, i == 0)
		sum.addSamples(l.samples)
		sum.addExempt(l.exempt)
		sum.addPorcupine(l.porcupine)
		if l.interrupted {
			sum.Interrupted++
		}
		for g, could := range l.could {
			if could {
				sum.Guarantees[g].CouldRuns++
			}
		}
		hit := false
		for spec, took := range l.faults {
			h := sum.Faults[spec]
			h.Had++
			if took {
				h.Took++
				hit = true
			}
			sum.Faults[spec] = h
		}
		if l.stepTriggered {
			sum.Drilled++
			if hit {
				sum.StepsHit++
			}
		}
		if l.Verdict <= history.Pass {
			sum.Passed++
		} else {
			kinds.add(l.kind())
		}
	}
	sum.Kinds = kinds.all()
	return sum
}

// addSkipped adds entries of Run.Skipped. It keeps the first in sorted order, so the order of the runs does not matter.
func (s *Sum) addSkipped(more []string) {
	all := union(s.Skipped, more)
	s.Skipped = all[:min(len(all), skippedKept)]
}

func (s *Sum) addExempt(more map[string]map[string]int) {
	for id, counts := range more {
		if s.Exempt == nil {
			s.Exempt = map[string]map[string]int{}
		}
		if s.Exempt[id] == nil {
			s.Exempt[id] = map[string]int{}
		}
		for name, n := range counts {
			s.Exempt[id][name] += n
		}
	}
}

func (s *Sum) addPorcupine(more map[string]history.Confirmation) {
	for id, c := range more {
		if s.Porcupine == nil {
			s.Porcupine = map[string]history.Confirmation{}
		}
		total := s.Porcupine[id]
		total.Add(&c)
		s.Porcupine[id] = total
	}
}

// addSamples adds counts to s.Samples. The lists are sorted, so the order of the runs does not matter.
func (s *Sum) addSamples(more map[string][]history.Samples) {
	for id, list := range more {
		for _, b := range list {
			if s.Samples == nil {
				s.Samples = map[string][]history.Samples{}
			}
			i, found := slices.BinarySearchFunc(s.Samples[id], b, func(a, b history.Samples) int { return cmp.Compare(a.What, b.What) })
			if !found {
				s.Samples[id] = slices.Insert(s.Samples[id], i, history.Samples{What: b.What})
			}
			a := &s.Samples[id][i]
			a.Count, a.During, a.After, a.Minimum = a.Count+b.Count, a.During+b.During, a.After+b.After, max(a.Minimum, b.Minimum)
		}
	}
}

// pool sets Part.Pooled.
func (s *Sum) pool() {
	for i, p := range s.Guarantees {
		if p.Pools {
			s.Guarantees[i].Pooled = s.timesSampled(p.ID, p.Pass+p.Chance)
		}
	}
}

// timesSampled returns how many times the samples of all runs together reach a guarantee's minimums, up to a limit.
func (s *Sum) timesSampled(id string, limit int) int {
	if len(s.Samples[id]) == 0 {
		return 0
	}
	for _, all := range s.Samples[id] {
		limit = min(limit, all.Count/max(all.Minimum, 1))
	}
	return limit
}

// kind returns the Kind that consists of this run alone.
func (l *Line) kind() *Kind {
	k := &Kind{Verdict: l.Verdict, Runs: 1, Seeds: []uint64{l.Seed}, Vary: l.Vary, Errors: l.Errors, Doubted: l.Doubted}
	onlyFindings := l.Whole != history.Undetermined && len(l.Findings) > 0
	k.Chance = l.Verdict == history.Undetermined && (l.chance || onlyFindings)
	for _, f := range l.Findings {
		if f.Verdict == l.Verdict || f.Doubted {
			k.Found = append(k.Found, f)
		}
		k.Chance = k.Chance && f.Chance
	}
	if l.Whole == l.Verdict || len(k.Found) == 0 { // a line of summary.json lacks Whole
		k.Whole, k.Shape = l.Reason, shapeOf(l.Reason)
	}
	if len(l.Signatures) > 0 {
		k.Signatures = slices.Sorted(slices.Values(l.Signatures))
		k.Whole, k.Shape = l.Reason, ""
		k.Cheapest = &Example{Seed: l.Seed, Vary: l.Vary, Faults: l.Faults, Operations: l.Operations.Asked}
	}
	if k.Chance && l.chance {
		k.Shape = ""
		k.NoLeader = !slices.Contains(slices.Collect(maps.Values(l.faults)), true)
		k.MissedSteps = l.stepTriggered && len(l.missed) > 0
		if !k.MissedSteps {
			k.Missed = l.missed
		}
	}
	return k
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
// nodes. The shape ends before the quoted errors, whose order differs between runs with the same problem.
func shapeOf(text string) string {
	text, _, _ = strings.Cut(text, errorcount.Lead)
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
	if k.Runs == 0 || other.Seeds[0] < k.Seeds[0] {
		k.Found, k.Whole, k.Vary, k.Command = other.Found, other.Whole, other.Vary, other.Command
	}
	k.Cheapest = cheaper(k.Cheapest, other.Cheapest)
	k.Runs += other.Runs
	k.Errors = k.Errors.Plus(other.Errors)
	k.Seeds = append(slices.Clone(k.Seeds), other.Seeds...)
	slices.Sort(k.Seeds)
	k.Seeds = k.Seeds[:min(len(k.Seeds), seedsKept)]
}

// Add adds other to s. It returns an error if the two differ in their guarantees or in --check.
func (s *Sum) Add(other *Sum) error {
	if s.Runs == 0 {
		s.Guarantees = slices.Clone(other.Guarantees)
		s.Activity = other.Activity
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
		s.Activity = s.Activity.plus(other.Activity)
		for i := range ours {
			a, b := &ours[i], &theirs[i]
			a.Pass, a.Fail, a.Unknown, a.NotJudged, a.Chance = a.Pass+b.Pass, a.Fail+b.Fail, a.Unknown+b.Unknown, a.NotJudged+b.NotJudged, a.Chance+b.Chance
			a.Should, a.Could = a.Should || b.Should, a.Could || b.Could
			a.WhyNotJudged = max(a.WhyNotJudged, b.WhyNotJudged)
			a.CouldRuns += b.CouldRuns
			a.Pools = a.Pools || b.Pools
		}
	}
	if s.Faults == nil {
		s.Faults, s.Reached = map[string]Hit{}, map[string]int{}
	}
	if other.Runs > 0 {
		s.addCommonWarnings(other.CommonWarnings, other.CommonGaps, s.Runs == 0)
	}
	s.Runs, s.Passed, s.Drilled = s.Runs+other.Runs, s.Passed+other.Passed, s.Drilled+other.Drilled
	s.Known = appendNew(slices.Clip(s.Known), other.Known...)
	s.Interrupted += other.Interrupted
	s.Unsupported = union(s.Unsupported, other.Unsupported)
	s.addSkipped(other.Skipped)
	s.addWarnings(other.Warnings)
	s.addWarningCases(other.WarningCases)
	s.addWarningErrors(other.WarningErrors)
	s.addSamples(other.Samples)
	s.addExempt(other.Exempt)
	s.addPorcupine(other.Porcupine)
	s.pool()
	s.StepsHit += other.StepsHit
	s.Stopped = s.Stopped || other.Stopped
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
		if !known && len(s.Kinds) >= kindsKept && !k.Chance { // whether a kind is excused depends on its details
			i = slices.IndexFunc(s.Kinds, func(is Kind) bool {
				return is.Verdict == k.Verdict && !is.Chance && slices.Equal(is.Signatures, k.Signatures)
			})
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
