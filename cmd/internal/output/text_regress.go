package output

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
)

// outcomeWord returns the outcome in words for people. JSON and JUnit have the outcome itself.
func outcomeWord(t regression.Result) string {
	switch {
	case t.Outcome == regression.BreaksStill:
		return "fail (known)"
	case t.Doubted:
		return "unknown (doubted)"
	case t.Outcome == regression.BreaksAnew:
		return "fail (new)"
	case t.Outcome == regression.HoldsNow:
		return "pass (was open)"
	}
	return t.Verdict.String()
}

func textRegress(w io.Writer, s terminal.Screen, r regressionResults) error {
	p := newPrinter(w, s)
	var rows []row
	for _, t := range r.Regressions {
		about := t.Guarantee
		if t.Doubted {
			about = strings.TrimPrefix(about+"; the failure is doubted", "; ")
		} else if t.Verdict == history.Undetermined {
			about = t.Reason
		} else if t.Held() {
			about = strings.TrimPrefix(about+"; "+t.Reason, "; ")
		} else if t.Excuse != "" {
			about = strings.TrimPrefix(about+"; "+t.Excuse, "; ")
		}
		rows = append(rows, row{id: t.File, name: t.Lab, verdict: t.Verdict, word: outcomeWord(t), reason: about})
	}
	if !r.quiet {
		p.rows(rows, false)
		p.Line("")
		for _, t := range slices.SortedStableFunc(slices.Values(r.Regressions), worstFirst) {
			if t.Failed() {
				p.failedRegression(t)
			}
		}
	}
	p.verdict(r.Verdict, r.summary())
	return p.Err
}

// summary counts the outcomes, in the same words for every format.
func (r regressionResults) summary() string {
	return countOutcomes(r.Regressions) + lowestPower(r.Regressions)
}

// worstFirst sorts a certain failure before a doubted one, and that before a pass.
func worstFirst(a, b regression.Result) int { return cmp.Compare(b.Verdict, a.Verdict) }

// lowestPower returns a clause about the weakest of the regressions that pass, or "" if none passes.
func lowestPower(all []regression.Result) (clause string) {
	var powers []float64
	unknown := 0
	for _, t := range all {
		if t.Power != nil {
			powers = append(powers, *t.Power)
		} else if t.Held() {
			unknown++
		}
	}
	if len(powers) > 0 {
		clause = fmt.Sprintf("; lowest power %.1f%%", 100*slices.Min(powers))
	}
	if unknown > 0 {
		clause += fmt.Sprintf("; %d of unknown power", unknown)
	}
	return clause
}

// failedRegression prints the details of a regression that failed.
func (p *printer) failedRegression(t regression.Result) {
	since := ""
	if t.Since != "" {
		since = " (it had passed since " + t.Since + ")"
	}
	headline := t.File + " failed"
	if t.Stalled {
		headline = busyLead + t.File
	}
	p.Text(fmt.Sprintf("%s with seed %d: %s%s", headline, t.Seed, t.Guarantee, since))
	p.Text("  " + t.Reason)
	for _, op := range t.Operations {
		p.Text("  " + op)
	}
	if t.Folder != "" {
		p.Line("run folder: " + t.Folder)
	}
	p.Line("repeat it:  " + t.Command)
	p.Line("")
}

// countOutcomes counts the outcomes, the worst first, as in "3 regressions: 1 fail (new), 2 pass".
func countOutcomes(all []regression.Result) string {
	var words []string
	counts := map[string]int{}
	for _, t := range slices.SortedStableFunc(slices.Values(all), worstFirst) {
		word := outcomeWord(t)
		if counts[word] == 0 {
			words = append(words, word)
		}
		counts[word]++
	}
	for i, word := range words {
		words[i] = fmt.Sprintf("%d %s", counts[word], word)
	}
	return plural.Count(len(all), "regression") + ": " + strings.Join(words, ", ")
}
