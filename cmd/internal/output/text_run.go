package output

import (
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/byhand"
	"faultlab/internal/plural"
	"faultlab/internal/policy"
	"faultlab/internal/spelling"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	screenLines  = 30 // the output aims to fit into this many lines, the first of which names the runtime
	maxExplained = 3  // advisory notes, places or groups of seeds that are printed in full without --verbose
)

func textRun(w io.Writer, s terminal.Screen, r Run) error {
	run := r.Run
	if r.quiet {
		_, err := fmt.Fprintf(w, "%s  %s seed %d  %s%s\n",
			s.Paint(run.Verdict, run.Verdict.String()), run.Lab, run.Options.Seed,
			r.Folder, phrase.Aside(phrase.OneLine(verdictReason(run, true))))
		return err
	}
	p := newPrinter(w, s)
	// A design's pass has more rows than a screen, whatever the other parts leave out.
	if !r.verbose && (run.Verdict != history.Pass || run.Traits().Services) {
		p.tight = !p.fits(func(p *printer) { p.run(r) })
	}
	p.run(r)
	return p.Err
}

// run prints a run. Without --verbose, only a pass has the table of results.
func (p *printer) run(r Run) {
	run, results := r.Run, r.Run.Results()
	p.Text(fmt.Sprintf("%s, seed %d, nemesis %s%s: %s",
		run.Lab, run.Options.Seed, results.Nemesis, bugNote(results.Bug), plural.Count(results.Nodes, "node")))
	p.faults(run, r.verbose)
	if ops := results.Operations; r.Lab.Workload != nil { // a command's operations are not recorded
		p.Text(fmt.Sprintf("%s: %d ok, %d failed, %d unknown",
			plural.Count(ops.Asked, "operation"), ops.OK, ops.Failed, ops.Unknown))
	}
	if r.verbose {
		p.actions(run)
	}
	p.settings(r.Lab, run.Options, runRows(run))
	p.Line("")
	if run.Traits().Services && !r.verbose {
		results.Availability = nil // the impact says the same in fewer lines
	}
	if run.Verdict == history.Pass || r.verbose {
		p.body(r, results.Availability)
		if r.verbose || !p.endingFillsScreen(r) {
			p.Line("")
		}
	}
	if r.verbose {
		p.runExemptions(run)
	}
	if run.Verdict != history.Pass {
		p.cause(r)
	}
	p.ending(r)
}

// endingFillsScreen reports whether the ending fits, but only without a blank line above it.
func (p *printer) endingFillsScreen(r Run) bool {
	return p.fits(func(p *printer) { p.ending(r) }) && !p.fits(func(p *printer) {
		p.Line("")
		p.ending(r)
	})
}

// cause prints why a run did not pass, and counts the verdicts if the table of results is left out.
func (p *printer) cause(r Run) {
	before := p.Lines
	if r.Run.Failed() {
		p.failure(failureOf(r.Run), r.verbose)
	} else {
		p.whyUnknown(r.Run, r.verbose)
	}
	if !r.verbose {
		p.tally(runRows(r.Run))
		p.gaps(r.gaps())
	}
	if p.Lines > before {
		p.gap()
	}
}

// ending prints everything below the results.
func (p *printer) ending(r Run) {
	run := r.Run
	p.impact(run.Impact, r.verbose)
	for _, line := range run.Statistics.Lines() {
		p.Text(line)
	}
	if run.Verdict != history.Pass || r.verbose {
		p.diagnostics(run.Diagnostics)
	}
	if policy.Of(run.Traits()).ServerLogs {
		p.clientErrors(run, r.verbose)
	}
	p.warnings(run, r.verbose)
	if run.Coverage != nil {
		p.Text("code coverage: " + run.Coverage.Count().String())
	}
	p.porcupine(porcupineOfRun(run))
	p.caveat(unsupportedOf(run), r.verbose)
	p.remarks(r)
	p.verdict(run.Verdict, verdictReason(run, r.verbose))
	if r.Folder != "" {
		p.Line("run folder: " + r.Folder)
	}
	p.reportPath(r.Folder)
	if tooBusy(run) {
		p.commands(r.Command, FollowUp{Next: busyRemedy}, nil)
	} else if run.Failed() {
		p.commands(r.Command, r.Next, unsupportedOf(run))
	} else if run.Verdict == history.Undetermined {
		p.commands("", FollowUp{Next: r.Next.Remedy}, nil)
	}
}

// diagnostics prints the message counts, the unhandled message types and the exceptions of a user's nodes. d may be
// nil.
func (p *printer) diagnostics(d *labs.Diagnostics) {
	if sent := d.Sent(); sent != "" {
		p.Text(sent)
	}
	for _, problem := range d.Problems() {
		lines := strings.Split(problem, "\n")
		p.Text(lines[0])
		for _, line := range lines[1:] { // a traceback keeps its layout
			p.Line("  " + escape.Line(line))
		}
	}
}

// body prints the results in the most detailed layout that leaves room for the ending. The layouts are: full reasons plus
// the availability table, full reasons only, and the main figure of each guarantee. The reasons of gaps are always printed.
func (p *printer) body(r Run, cells []labs.Availability) {
	rows, g := runRows(r.Run), r.gaps()
	fits := func(print func(*printer)) bool {
		return p.fits(func(p *printer) {
			print(p)
			p.Line("")
			p.ending(r)
		})
	}
	rest := g.withoutGuarantees()
	if r.verbose {
		rest.unjudged = nil // their rows have the reasons
	}
	whole := func(p *printer) {
		p.results(rest.others(rows), r.verbose, false)
		p.gaps(rest)
	}
	withAvailability := func(p *printer) {
		if whole(p); len(cells) > 0 {
			p.Line("")
			p.availability(cells)
		}
	}
	switch {
	case r.verbose || fits(withAvailability):
		withAvailability(p)
	case fits(whole):
		whole(p)
	default:
		p.results(g.others(rows), false, true)
		p.gaps(g)
	}
}

// remarks prints what was skipped, the advisory failures and the other notes of a run.
func (p *printer) remarks(r Run) {
	for _, why := range r.Run.Skipped {
		if r.Run.Verdict != history.Undetermined || !strings.Contains(r.Run.Reason, why) { // else the verdict has it
			p.Text("skipped: " + why)
		}
	}
	repeats := r.Run.Variant != nil && r.Run.Verdict == history.Fail // lab test's advisory checks include its other checks
	if !r.verbose && !repeats {                                      // the full table has them
		p.advisories(advisoriesOfRun(r.Run))
	}
	for _, why := range []string{r.Run.Shortened(), r.Run.Stalled()} {
		if why != "" {
			p.Text("note: " + why)
		}
	}
	for _, note := range r.Notes {
		p.Text(note)
	}
}

// runRows returns the rows of a run's results table, one for each guarantee or check.
func runRows(run *labs.Run) (rows []row) {
	for _, j := range run.Judged {
		rows = append(rows, row{
			id: j.ID, name: j.Name, tier: j.Tier, verdict: j.Verdict, word: j.Verdict.String(),
			reason: j.Reason, brief: briefReason(j), asserted: j.Asserted,
		})
	}
	return rows
}

// briefReason returns the main figure of a pass. For a liveness guarantee, it adds the number of exempt requests. For any
// other verdict, it returns the reason.
func briefReason(j labs.Judged) string {
	if j.Verdict != history.Pass {
		return j.Reason
	}
	text := j.Summary
	if text == "" && len(j.Samples) > 0 {
		text = fmt.Sprint(j.Samples[0].Count, " ", j.Samples[0].What)
	}
	if text == "" {
		text, _, _ = strings.Cut(j.Reason, "; ")
	}
	exempt := 0
	for _, a := range j.Assumptions {
		if a.Unit == "" && !j.Safety() {
			exempt += j.Exempt[a.Name]
		}
	}
	if exempt > 0 {
		text += fmt.Sprintf("; %d exempt", exempt)
	}
	return text
}

// advisoriesOfRun returns a note for each advisory check that failed in a run.
func advisoriesOfRun(run *labs.Run) (notes []advisoryNote) {
	for _, j := range run.Judged {
		if j.Tier == labs.TierAdvisory && j.Failed() {
			notes = append(notes, advisoryNote{j.ID, j.Name, "", j.Reason})
		}
	}
	return notes
}

// FaultPhase describes the fault phase as it really was: "41.3s of load with 1 of 2 faults".
func FaultPhase(run *labs.Run) string {
	if summary := byhand.Summary(run.History); summary != "" {
		return summary
	}
	phase, injected := run.Injected()
	faults := plural.Count(injected, "fault")
	if planned := len(run.Schedule); injected < planned {
		faults = fmt.Sprintf("%d of %s", injected, plural.Count(planned, "fault"))
	}
	return phrase.Duration(phase.Round(100*time.Millisecond)) + " of load with " + faults
}

// faults prints the length of the fault phase, and the kinds and forms of the faults that took effect, as "partition
// (region, link), kill (one)".
func (p *printer) faults(run *labs.Run, verbose bool) {
	var kinds []string
	forms := map[string][]string{}
	for _, w := range run.History.Windows {
		if isManualAction(w) {
			continue
		}
		if w.Kind == nemesis.Custom { // the user knows it by its name
			w.Kind, w.Form = w.Form, ""
		}
		if w.Took && !slices.Contains(kinds, w.Kind) {
			kinds = append(kinds, w.Kind)
		}
		if w.Took && w.Form != "" && !slices.Contains(forms[w.Kind], w.Form) {
			forms[w.Kind] = append(forms[w.Kind], w.Form)
		}
	}
	detailed := slices.Clone(kinds)
	for i, kind := range kinds {
		if len(forms[kind]) > 0 {
			detailed[i] += " (" + strings.Join(forms[kind], ", ") + ")"
		}
	}
	phase := FaultPhase(run)
	if byhand.Summary(run.History) != "" && len(kinds) > 0 { // that summary does not end with the faults
		phase += "; faults"
	}
	text := phase + phrase.Colon(strings.Join(detailed, ", "))
	if !verbose && len(terminal.Wrap(text, p.Screen.Width-2)) > 2 {
		text = phase + phrase.Colon(strings.Join(kinds, ", "))
	}
	p.Text(text)
}

// actions prints the kinds of the workload's admin actions, with their numbers and times.
func (p *printer) actions(run *labs.Run) {
	kinds := run.ActionKinds()
	if len(kinds) > 0 {
		p.Text("admin actions of the workload:")
	}
	for _, kind := range kinds {
		all := slices.DeleteFunc(run.Actions(), func(a labs.Action) bool { return a.Kind != kind })
		from, to := all[0].Start.Seconds(), all[len(all)-1].End.Seconds()
		if len(all) == 1 {
			p.Line(fmt.Sprintf("  %s: once, at %.1f s", kind, from))
		} else {
			p.Line(fmt.Sprintf("  %s: %d times, from %.1f s to %.1f s", kind, len(all), from, to))
		}
	}
}

// settings prints the knobs or server settings that differ from their defaults, and the selection of --check.
func (p *printer) settings(lab labs.Lab, o labs.Options, rows []row) {
	values := o.Settings.Map()
	if server := lab.System.Of(o.Program).Server; server != nil {
		if words := server.Words(values); len(words) > 0 {
			p.Text("settings: " + strings.Join(words, ", "))
		}
	}
	var settings []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		changed := func(k nodes.Knob) bool {
			v, err := k.Parse(values[name])
			return k.Name == name && err == nil && v != k.Default
		}
		if slices.ContainsFunc(lab.System.Knobs, changed) || policy.Of(lab.Traits(o)).Variables {
			settings = append(settings, name+"="+values[name])
		}
	}
	if len(settings) > 0 {
		p.Text("settings: " + strings.Join(settings, ", "))
	}
	if len(o.Check) > 0 && !slices.Equal(o.Check, []string{labs.CheckAll}) {
		checked := slices.Clone(o.Check)
		for _, r := range rows {
			if i := slices.IndexFunc(checked, func(word string) bool { return strings.EqualFold(word, r.id) }); i >= 0 {
				checked[i] = spelling.Guarantee(r.id, r.name)
			}
		}
		p.Text("checked: " + strings.Join(checked, ", "))
	}
}
