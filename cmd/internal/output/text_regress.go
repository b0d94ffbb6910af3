package output

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
)

func textRegress(w io.Writer, s terminal.Screen, r regressionResults) error {
	p := newPrinter(w, s)
	counts := map[string]int{}
	var rows []row
	for _, t := range r.Regressions {
		counts[t.Outcome]++
		about := t.Guarantee
		if t.Doubted {
			about = strings.TrimPrefix(about+"; the failure is doubted", "; ")
		} else if t.Verdict == history.Undetermined {
			about = t.Reason
		} else if t.Held() {
			about = strings.TrimPrefix(about+"; "+t.Reason, "; ")
		}
		rows = append(rows, row{id: t.File, name: t.Lab, verdict: t.Verdict, word: t.Outcome, reason: about})
	}
	if !r.quiet {
		p.rows(rows, false)
		p.Line("")
		for _, t := range r.Regressions {
			if t.Verdict == history.Fail || t.Doubted {
				p.failedRegression(t)
			}
		}
	}
	p.verdict(r.Verdict, tally(counts, len(r.Regressions))+lowestPower(r.Regressions))
	return p.Err
}

// lowestPower returns a clause about the weakest of the regressions that hold, or "" if none holds.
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
	p.Text(fmt.Sprintf("%s %s with seed %d: %s%s", t.File, t.Outcome, t.Seed, t.Guarantee, since))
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

// tally counts the outcomes, as in "3 regressions: 1 breaks anew, 2 holds".
func tally(counts map[string]int, all int) string {
	var words []string
	worstFirst := []string{
		regression.BreaksAnew, regression.Breaks, regression.TestsNothing,
		regression.BreaksStill, regression.HoldsNow, regression.Holds,
	}
	for _, outcome := range worstFirst {
		if counts[outcome] > 0 {
			words = append(words, fmt.Sprintf("%d %s", counts[outcome], outcome))
		}
	}
	return phrase.Count(all, "regression") + ": " + strings.Join(words, ", ")
}
