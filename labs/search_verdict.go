package labs

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/spelling"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
)

// This file derives the verdict of many runs, and its reason. [Sum.Judge] is the only rule for that.

// SetRule states the condition that a multi-seed run must meet to pass. In addition, each run must pass or be excused;
// see Line.Excused.
const SetRule = "each required guarantee must be judged in at least 5% of the runs, " +
	"not counting runs with step-triggered faults; 20 or more runs must have an effective fault, " +
	"and samples for each guarantee that they could exercise"

// largeSet is the number of runs from which a gap in all of them is not put down to chance.
const largeSet = 20

// judge counts the verdicts of the lines, builds the set's [Sum], and gives the set the verdict of that sum.
//
// stopped means that the set ended early at its first failure.
func (s *Set) judge(guarantees []Guarantee, stopped bool) {
	should, could := make([]bool, len(s.Guarantees)), make([]bool, len(s.Guarantees))
	for _, line := range s.Runs {
		for _, f := range line.Findings {
			if i := slices.IndexFunc(s.Guarantees, func(c Count) bool { return c.ID == f.ID }); f.Chance && i >= 0 {
				s.Guarantees[i].Chance++
			}
		}
		for i, v := range line.verdicts {
			c := &s.Guarantees[i]
			needed := slices.Contains(line.needed, c.ID)
			undecided := v == history.Undetermined && c.Tier == TierGuarantee // a known failure can hide that
			could[i] = could[i] || needed || line.could[i]
			should[i] = should[i] || needed || line.could[i] && (undecided || !s.optional[c.ID])
			switch v {
			case history.Pass:
				c.Pass++
			case history.Fail:
				c.Fail++
			case history.Undetermined:
				c.Unknown++
			default:
				c.NotJudged++
				c.WhyNotJudged = max(c.WhyNotJudged, line.whyNotJudged[c.ID]) // the same in any order
			}
		}
	}
	s.Sum = s.sum(should, could)
	for i, c := range s.Guarantees {
		s.Sum.Guarantees[i].Pools = c.Chance > 0 && slices.ContainsFunc(guarantees, func(g Guarantee) bool { return g.ID == c.ID && g.Safety() })
	}
	s.Sum.pool()
	for i, p := range s.Sum.Guarantees {
		s.Guarantees[i].Pooled = p.Pooled
	}
	s.Sum.Stopped = stopped
	s.Sum.Known = s.known
	s.Doubted, s.Unmet = s.Sum.Doubted(), s.Sum.Unmet()
	s.Verdict, s.Reason = s.Sum.Judge(s.Seeds)
	for i := range s.Runs {
		s.Runs[i].Excused = s.Sum.excuses(s.Runs[i].kind())
	}
	for _, spec := range slices.Sorted(maps.Keys(s.Sum.Faults)) {
		if s.Sum.Faults[spec].Took > 0 {
			s.Struck = append(s.Struck, spec)
		}
	}
}

// Judge returns the verdict of the runs together, and its reason. The parameter seeds is the number of planned runs.
//
// The verdict is that of the worst run that is neither excused nor a known failure. It is at best unknown if runs are
// missing, or if they do not meet [SetRule].
func (s *Sum) Judge(seeds int) (v history.Verdict, reason string) {
	failures := s.causes(history.Fail, false)
	reasons := slices.Concat(failures, s.causes(history.Undetermined, true), s.causes(history.Undetermined, false))
	if done := s.Runs - s.Interrupted; done < seeds {
		progress := fmt.Sprintf("%d of %d runs were done", done, seeds)
		if s.Interrupted > 0 {
			progress += fmt.Sprintf(" (%d interrupted)", s.Interrupted)
		}
		reasons = append(reasons, progress)
	}
	if s.Stopped { // coverage gaps are expected
		reasons = append(reasons, "stopped at the first failure")
	} else {
		reasons = append(reasons, s.coverageGaps()...)
	}
	switch reason = strings.Join(reasons, "; "); {
	case len(failures) > 0:
		return history.Fail, reason
	case len(reasons) > 0 || s.Runs == 0:
		return history.Undecided(cause.Unmet), reason
	}
	return history.Pass, ""
}

// Upheld counts the runs that could have violated a guarantee and did not: their faults took effect, and its checker ran. A run
// counts even if the checker had too few samples for a pass. For an empty id or an advisory check, Upheld counts the runs that
// had no problem as a whole.
func (s *Set) Upheld(id string) (runs int) {
	at := slices.IndexFunc(s.Guarantees, func(c Count) bool { return c.ID == id })
	if at >= 0 && s.Guarantees[at].Tier == TierAdvisory {
		id = ""
	}
	for _, l := range s.Runs {
		scarce := slices.ContainsFunc(l.Findings, func(f Finding) bool { return f.ID == id && f.Chance })
		scarce = scarce || slices.Contains(l.partlyTested, id)
		effective := l.Whole == history.NotJudged && !l.ineffective
		if effective && (id == "" || at >= 0 && l.verdicts[at] == history.Pass || scarce) {
			runs++
		}
	}
	return runs
}

// excuses reports whether the runs in k are unknown only by chance, and the other runs make up for them. That requires:
//   - Enough runs judged each guarantee that these runs left unknown.
//   - Each required fault that never took effect in these runs did so in another run. For step-triggered faults, whose
//     steps may not occur in a short run, some fault must have taken effect in most such runs.
//   - If no fault took effect in these runs, one did in another run.
//   - If the system may have kept a preset's fault from taking effect, it served most requests of the set, or 5% of the runs passed.
func (s *Sum) excuses(k *Kind) bool {
	if !k.Chance || k.MissedSteps && 2*s.StepsHit <= s.Drilled {
		return false
	}
	presetMissed := k.Whole != "" && len(k.Missed) == 0 && !k.MissedSteps
	if presetMissed && !s.Operations.mostlyOK() && 20*s.Passed < s.Runs {
		return false
	}
	if k.NoLeader && !slices.ContainsFunc(slices.Collect(maps.Values(s.Faults)), func(h Hit) bool { return h.Took > 0 }) {
		return false
	}
	for _, f := range k.Found {
		if !slices.ContainsFunc(s.Guarantees, func(p Part) bool { return p.ID == f.ID && p.enough(s.Runs) }) {
			return false
		}
	}
	return !slices.ContainsFunc(k.Missed, func(spec string) bool { return s.Faults[spec].Took == 0 })
}

// Unmet returns the obligations that no run has met: the named faults that never took effect, and the required checks that
// too few runs have judged.
func (s *Sum) Unmet() (unmet []Obligation) {
	for _, name := range s.MissedFaults() {
		if slices.ContainsFunc(s.Kinds, func(k Kind) bool { return slices.Contains(k.Missed, name) }) {
			unmet = append(unmet, Obligation{Name: verdict.FaultPrefix + name, Reason: "it took effect in no run"})
		}
	}
	if i := slices.IndexFunc(s.Kinds, func(k Kind) bool { return k.MissedSteps && !s.excuses(&k) }); i >= 0 {
		unmet = append(unmet, Obligation{Name: verdict.AllFaults, Reason: s.Kinds[i].Whole})
	}
	for _, p := range s.Guarantees {
		if !s.Stopped && (s.tooRare(p) || p.counted(Guarantee{}).Unmet()) {
			why := cmp.Or(p.WhyNotJudged, "too few runs had enough samples")
			unmet = append(unmet, Obligation{Name: spelling.Guarantee(p.ID, p.Name), Reason: why})
		}
	}
	return unmet
}

// tooRare reports whether a guarantee is required, and was judged in under 5% of the runs.
func (s *Sum) tooRare(p Part) bool {
	if len(s.Known) > 0 { // a known failure hides that its run left other guarantees undecided
		p.Chance = p.Unknown
	}
	return p.Should && p.Could && !p.enough(max(1, s.Runs-s.Drilled))
}

// MissedFaults returns the sorted kinds and forms of the scheduled faults that took effect in no run.
func (s *Sum) MissedFaults() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Faults)), func(spec string) bool { return s.Faults[spec].Took > 0 })
}

// causes returns clauses that name the guarantees and seeds of the runs with verdict v that have, or do not have,
// only doubted failures. It leaves out excused runs and known failures.
func (s *Sum) causes(v history.Verdict, doubted bool) (clauses []string) {
	var names []string
	var named, whole Kind // runs in which a guarantee has the verdict, and in which only the run as a whole has it
	for _, k := range s.Kinds {
		if k.Verdict != v || k.Doubted != doubted || s.excuses(&k) || s.Known.Covers(k.Signatures) {
			continue
		}
		found, symptoms := false, s.symptoms(&k)
		for _, f := range k.Found {
			if slices.ContainsFunc(symptoms, func(t symptom) bool { return signatureID(t.name) == f.ID }) {
				found = true
				names = appendNew(names, spelling.Guarantee(f.ID, f.Name))
			}
		}
		if found {
			named.merge(&k)
		} else {
			whole.merge(&k)
		}
	}
	format, reason := "no verdict on %s in %s", whole.Whole
	if v == history.Fail {
		format, reason = "%s"+spelling.ViolatedIn+"%s", "a node broke"
	} else if doubted {
		format, reason = "%s violated but doubted in %s", "a node broke, but that failure is doubted"
	}
	if len(names) > maxNamed && v != history.Fail {
		names = []string{fmt.Sprintf("%d guarantees or checks", len(names))}
	}
	if named.Runs > 0 {
		clauses = append(clauses, fmt.Sprintf(format, strings.Join(names, ", "), named.seedList()))
	}
	switch {
	case whole.Runs == 1 || whole.Runs > 1 && (v == history.Fail || doubted):
		clauses = append(clauses, fmt.Sprintf("in %s, %s", whole.seedList(), reason))
	case whole.Runs > 1:
		clauses = append(clauses, fmt.Sprintf("%s are inconclusive (in the first, %s)", whole.seedList(), reason))
	}
	return clauses
}

// coverageGaps returns the reasons why a multi-seed run is unknown although no individual run is. They name the
// required guarantees that were judged too rarely, those that had to hold at least once but never did, and the gaps
// that chance cannot explain.
func (s *Sum) coverageGaps() (reasons []string) {
	var rare, never []string
	for _, p := range s.Guarantees {
		if s.tooRare(p) {
			rare = append(rare, spelling.Guarantee(p.ID, p.Name))
		} else if s.neverSampled(p) {
			never = append(never, spelling.Guarantee(p.ID, p.Name))
		}
	}
	if len(rare) > 0 {
		reasons = append(reasons, strings.Join(rare, ", ")+" required, but judged in under 5% of the runs (use more --seeds or a longer --time)")
	}
	if len(never) > 0 {
		const text = "%s not judged in any of %d runs (use a longer --time or other faults, or select guarantees with --check)"
		reasons = append(reasons, fmt.Sprintf(text, strings.Join(never, ", "), s.Runs))
	}
	changesLoad := func(spec string) bool { return verdict.NamesClientFault(spec) || spec == nemesis.ManualIdle }
	faults := slices.DeleteFunc(slices.Collect(maps.Keys(s.Faults)), changesLoad)
	took := func(spec string) bool { return s.Faults[spec].Took > 0 }
	if s.Runs >= largeSet && len(faults) > 0 && !slices.ContainsFunc(faults, took) {
		reasons = append(reasons, fmt.Sprintf("no fault took effect in any of %d runs", s.Runs))
	}
	if s.Runs >= largeSet && len(s.CommonGaps) > 0 {
		reasons = append(reasons, fmt.Sprintf("in each of %d runs, %s", s.Runs, strings.Join(s.CommonGaps, ", and ")))
	}
	if why := unmet(s.Guarantees); why != "" {
		reasons = append(reasons, why)
	}
	return reasons
}

// neverSampled reports whether many runs could exercise a guarantee, but even together had too few samples for it.
func (s *Sum) neverSampled(p Part) bool {
	expected := p.Tier == TierGuarantee && !p.Once && p.CouldRuns >= largeSet
	return expected && p.NotJudged == s.Runs && s.timesSampled(p.ID, 1) == 0
}

// seedList returns "seed 3" or "seeds 3, 5".
func (k *Kind) seedList() string {
	if k.Runs == 1 {
		return "seed " + Seeds(k.Seeds)
	}
	return "seeds " + firstSeeds(k.Seeds, k.Runs)
}

// Seeds formats a list of seeds: the first five, and the number of the others.
func Seeds(seeds []uint64) string { return firstSeeds(seeds, len(seeds)) }

// firstSeeds is like [Seeds] for a list that has only the lowest of total seeds.
func firstSeeds(seeds []uint64, total int) string {
	var words []string
	for _, seed := range seeds[:min(5, len(seeds))] {
		words = append(words, fmt.Sprint(seed))
	}
	text := strings.Join(words, ", ")
	if more := total - len(words); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
