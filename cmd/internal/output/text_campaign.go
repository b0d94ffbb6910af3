package output

import (
	"fmt"
	"io"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/labs"
)

func textCampaign(w io.Writer, s terminal.Screen, r campaignResult) error {
	p := newPrinter(w, s)
	head := fmt.Sprintf("%s: %s, %d passed, %d failed%s, %d unknown%s",
		r.title(), plural.Count(r.Runs, "run"), r.Passed, r.Failed, knownRuns(r.Groups), r.Unknown,
		excusedRuns(r.ByChance)+doubtedRuns(r.Doubted))
	if r.quiet {
		p.Line(s.Paint(r.Verdict, r.Verdict.String()) + "  " + head + "  " + r.folder +
			phrase.Aside(phrase.OneLine(r.Reason)))
		return p.Err
	}
	p.Text(head)
	p.Line("")
	p.countedResults(r.Guarantees, r.Runs, r.gaps(), r.verbose, r.Verdict == history.Pass)
	p.Line("")
	for _, g := range r.Groups {
		p.group(g, r.Runs, r.verbose)
	}
	var notes []advisoryNote
	for _, c := range r.Guarantees {
		if c.Tier == labs.TierAdvisory && c.Fail > 0 {
			notes = append(notes, advisoryNote{c.ID, c.Name, "", verdictCounts(c)})
		}
	}
	p.advisories(notes)
	if n := len(r.Unreached); n > 0 && r.verbose {
		p.Text(fmt.Sprintf("%s never reached: %s", plural.Count(n, "probe"), strings.Join(r.Unreached, "; ")))
	}
	p.activity(r.Verdict, r.Activity, r.verbose)
	p.sites(r.Verdict, r.Activity, r.verbose)
	p.setNotes(r.Skipped, setWarnings{r.Warnings, r.WarningCases, r.CommonWarnings, r.WarningErrors}, r.verbose)
	if r.Coverage != nil {
		p.Text("code coverage: " + r.Coverage.String())
	}
	for _, by := range r.Workers {
		p.Text(fmt.Sprintf("worker %s completed %s", by.Name, plural.Count(by.Runs, "run")))
	}
	p.caveat(r.Unsupported, r.verbose)
	if len(r.Unsupported) > 0 && r.Failed+r.Doubted > 0 {
		p.Text(confirmAdvice)
	}
	reason := r.Reason
	if len(r.Groups) > 0 && !r.verbose {
		reason = shortSetReason(reason, groupTitle(r.Groups[0]))
	}
	p.verdict(r.Verdict, reason)
	if r.folder != "" {
		p.Line("campaign:   " + r.folder)
	}
	return p.Err
}
