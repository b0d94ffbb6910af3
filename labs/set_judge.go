package labs

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
)

// This file derives the verdict of a multi-seed run (a [Set]), and its reason, from the verdicts of the individual
// runs.

// SetRule states the condition that a multi-seed run must meet to pass. In addition, each run must pass or be excused;
// see Line.Excused.
const SetRule = "each guarantee that the faults should exercise must be judged in at least 5% of the runs, " +
	"not counting runs with step-triggered faults"

// judge counts the verdicts of the lines and gives the set its own.
//
// A set gets the verdict of its worst run, except for runs that are excused. It is also unknown if a guarantee that it
// should exercise was judged in under 5% of its runs. It should exercise a guarantee if one of its schedules could, or if
// it picks from all of the lab's faults and the guarantee applies under each of them. Optional checks are exempt.
//
// stopped means that the set ended early at its first failure.
func (s *Set) judge(guarantees []Guarantee, faults []string, stopped bool) {
	should, could := make([]bool, len(s.Guarantees)), make([]bool, len(s.Guarantees))
	if len(faults) > 0 && (s.Nemesis == "all" || s.Nemesis == "swarm") {
		for i, g := range guarantees {
			should[i] = !slices.ContainsFunc(faults, func(spec string) bool {
				kind, _, _ := strings.Cut(spec, ":")
				return !slices.Contains(g.Under, spec) && !slices.Contains(g.Under, kind)
			})
		}
	}
	for _, line := range s.Runs {
		for _, f := range line.Findings {
			if i := slices.IndexFunc(s.Guarantees, func(c Count) bool { return c.ID == f.ID }); f.Chance && i >= 0 {
				s.Guarantees[i].Chance++
			}
		}
		for i, v := range line.verdicts {
			c := &s.Guarantees[i]
			could[i] = could[i] || line.could[i]
			should[i] = (should[i] || could[i]) && !s.optional[c.ID]
			switch v {
			case history.Pass:
				c.Pass++
			case history.Fail:
				c.Fail++
			case history.Undetermined:
				c.Unknown++
			default:
				c.NotJudged++
			}
		}
	}
	struck := map[string]bool{}
	for i := range s.Runs {
		line := &s.Runs[i]
		for spec, took := range line.faults {
			struck[spec] = struck[spec] || took
		}
		if line.Excused = s.excuses(line); line.Excused {
			s.Verdict = max(s.Verdict, history.Pass)
		} else {
			s.Verdict = max(s.Verdict, line.Verdict)
		}
	}
	for spec, took := range struck {
		if took {
			s.Struck = append(s.Struck, spec)
		}
	}
	slices.Sort(s.Struck)
	reasons := slices.Concat(s.causes(history.Fail), s.causes(history.Undetermined))
	if len(s.Runs) < s.Seeds {
		reasons = append(reasons, fmt.Sprintf("the set was interrupted after %d of %d runs", len(s.Runs), s.Seeds))
	}
	others := len(s.Runs)
	for _, line := range s.Runs {
		if line.stepTriggered {
			others--
		}
	}
	s.Sum = s.sum(should, could)
	var rare []string
	for _, p := range s.Sum.Guarantees {
		if p.rare(len(s.Runs), others) {
			rare = append(rare, p.ID)
		}
	}
	lacking := coverageGaps(rare, s.Sum.Guarantees)
	if stopped {
		reasons = append(reasons, "stopped at the first failure")
	} else {
		reasons = append(reasons, lacking...)
	}
	if len(lacking) > 0 || len(s.Runs) < s.Seeds || len(s.Runs) == 0 {
		s.Verdict = max(s.Verdict, history.Undetermined)
	}
	s.Reason = strings.Join(reasons, "; ")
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
		if l.Whole == history.NotJudged && (id == "" || at >= 0 && l.verdicts[at] == history.Pass || scarce) {
			runs++
		}
	}
	return runs
}

// excuses reports whether a run is unknown only by chance, and the other runs make up for it. That requires:
//   - Enough runs judged each guarantee that this run left unknown.
//   - Each fault that never took effect in this run did so in most runs that scheduled it. For step-triggered faults, whose
//     steps may not occur in a short run, it suffices that some fault took effect in most such runs.
func (s *Set) excuses(line *Line) bool {
	onlyFindings := line.Whole != history.Undetermined && len(line.Findings) > 0
	if line.Verdict != history.Undetermined || !line.chance && !onlyFindings {
		return false
	}
	for _, f := range line.Findings {
		if !f.Chance || !slices.ContainsFunc(s.Guarantees, func(c Count) bool { return c.ID == f.ID && c.Enough(len(s.Runs)) }) {
			return false
		}
	}
	if line.chance && line.stepTriggered {
		return s.stepFaultsTookEffect()
	}
	for spec, took := range line.faults {
		if took || !line.chance {
			continue
		}
		had, struck := 0, 0
		for i := range s.Runs {
			if took, scheduled := s.Runs[i].faults[spec]; scheduled {
				had++
				if took {
					struck++
				}
			}
		}
		if 2*struck <= had {
			return false
		}
	}
	return true
}

// stepFaultsTookEffect reports whether some fault took effect in most of the runs with step-triggered faults.
func (s *Set) stepFaultsTookEffect() bool {
	had, struck := 0, 0
	for i := range s.Runs {
		if l := &s.Runs[i]; l.stepTriggered {
			had++
			if slices.Contains(slices.Collect(maps.Values(l.faults)), true) {
				struck++
			}
		}
	}
	return 2*struck > had
}

// faultEffects reports, for each kind and form of fault in the schedule, whether such a fault took effect.
func (run *Run) faultEffects() map[string]bool {
	took := map[string]bool{}
	for _, f := range run.Schedule {
		took[faultName(f.Kind, f.Form)] = false
	}
	for _, w := range run.History.Windows {
		if w.Took || shadowed(w, run.History.Windows) {
			took[faultName(w.Kind, w.Form)] = true
		}
	}
	return took
}

// causes returns clauses that name the guarantees and seeds because of which the multi-seed run has verdict v.
func (s *Set) causes(v history.Verdict) (clauses []string) {
	var ids []string
	var named, whole []uint64 // seeds in which a guarantee has the verdict, and in which only the run as a whole has it
	reason := "a node broke"
	for _, line := range s.Runs {
		if line.Verdict != v || line.Excused {
			continue
		}
		found := false
		for i, got := range line.verdicts {
			if c := s.Guarantees[i]; got == v && c.Tier != TierAdvisory {
				if found = true; !slices.Contains(ids, c.ID) {
					ids = append(ids, c.ID)
				}
			}
		}
		if found {
			named = append(named, line.Seed)
		} else if whole = append(whole, line.Seed); len(whole) == 1 && v != history.Fail {
			reason = line.Reason
		}
	}
	if len(named) > 0 {
		clauses = append(clauses, fmt.Sprintf("%s %s in %s", strings.Join(ids, ", "), outcomeWord(v), seedList(named)))
	}
	switch {
	case len(whole) == 1 || len(whole) > 1 && v == history.Fail:
		clauses = append(clauses, fmt.Sprintf("in %s, %s", seedList(whole), reason))
	case len(whole) > 1:
		clauses = append(clauses, fmt.Sprintf("%s are inconclusive (in the first, %s)", seedList(whole), reason))
	}
	return clauses
}

// outcomeWord returns the word for a guarantee that failed or is unknown.
func outcomeWord(v history.Verdict) string {
	if v == history.Fail {
		return "violated"
	}
	return "undecided"
}

// coverageGaps returns the reasons why a multi-seed run is unknown although no individual run is. They name the
// guarantees that were judged too rarely, and those that had to hold at least once but never did.
func coverageGaps(rare []string, parts []Part) (reasons []string) {
	if len(rare) > 0 {
		reasons = append(reasons, strings.Join(rare, ", ")+" judged in under 5% of the runs (use more --seeds or a longer --time)")
	}
	if why := unmet(parts); why != "" {
		reasons = append(reasons, why)
	}
	return reasons
}

// seedList returns "seed 3" or "seeds 3, 5".
func seedList(seeds []uint64) string {
	if len(seeds) == 1 {
		return "seed " + Seeds(seeds)
	}
	return "seeds " + Seeds(seeds)
}

// Seeds formats a list of seeds: the first five, and the number of the others.
func Seeds(seeds []uint64) string {
	const few = 5
	words := make([]string, 0, few)
	for _, seed := range seeds[:min(few, len(seeds))] {
		words = append(words, fmt.Sprint(seed))
	}
	text := strings.Join(words, ", ")
	if more := len(seeds) - few; more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
}
