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
	"faultlab/internal/policy"
	"faultlab/internal/spelling"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

const (
	screenLines  = 30 // a passing run without gaps prints no more, if its lab has at most 18 guarantees
	frameLines   = 5  // the line about the runtime, and the last lines: a blank, the verdict, the folder and the report
	maxExplained = 3  // undecided checks, advisory notes or groups of seeds whose reasons are printed without --verbose
)

func textRun(w io.Writer, s terminal.Screen, r Run) error {
	run := r.Run
	if r.quiet {
		_, err := fmt.Fprintf(w, "%s  %s seed %d  %s%s\n",
			s.Paint(run.Verdict, run.Verdict.String()), run.Lab, run.Options.Seed,
			r.Folder, phrase.Aside(phrase.OneLine(verdictReason(run))))
		return err
	}
	p, results := newPrinter(w, s), run.Results()
	ops := results.Operations
	load := fmt.Sprintf("; %s: %d ok, %d failed, %d unknown",
		phrase.Count(ops.Asked, "operation"), ops.OK, ops.Failed, ops.Unknown)
	if r.Lab.Workload == nil { // a command's operations are not recorded
		load = ""
	}
	p.Text(fmt.Sprintf("%s, seed %d, nemesis %s%s: %s, %s%s",
		run.Lab, run.Options.Seed, results.Nemesis, bugNote(results.Bug), phrase.Count(results.Nodes, "node"),
		FaultPhase(run), load))
	p.faults(run.History.Windows, r.verbose)
	p.actions(run, r.verbose)
	p.settings(r.Lab, run.Options)
	p.Line("")
	lastLine := screenLines - frameLines - len(r.Notes) - p.measure(func(p *printer) { p.impact(run.Impact, r.verbose) })
	if run.Porcupine() != nil {
		lastLine--
	}
	if run.Traits().Services { // the run of a compose file fits on a screen even if it fails
		room := func() int { return screenLines - 1 - p.measure(func(p *printer) { p.ending(r) }) }
		if !r.verbose {
			results.Availability = nil // the impact says the same in fewer lines
			p.tight = p.Lines+len(run.Judged)+1 > room()
		}
		lastLine = room()
	}
	p.body(runRows(run), r.gaps(), results.Availability, r.verbose, lastLine)
	p.ending(r)
	return p.Err
}

// ending prints everything below the table of guarantees.
func (p *printer) ending(r Run) {
	run := r.Run
	p.Line("")
	if r.verbose {
		p.runExemptions(run)
	}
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
	if c := run.Porcupine(); c != nil {
		p.Text(c.String())
	}
	p.caveat(unsupportedOf(run), r.verbose)
	p.remarks(r)
	p.verdict(run.Verdict, verdictReason(run))
	if r.Folder != "" {
		p.Line("run folder: " + r.Folder)
	}
	p.reportPath(r.Folder)
	switch {
	case run.Failed():
		p.Line("")
		p.failure(run, r.verbose)
		p.commands(r.Command, r.Next, unsupportedOf(run))
	case run.Verdict == history.Undetermined:
		if stack := stackOf(run); stack != "" {
			p.gap()
			p.Line(fmt.Sprintf("The simulator stopped %s here:", run.Broken[0].Node))
			p.stack(stack, r.verbose)
		}
		p.undecided(run)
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

// body prints the results in the most detailed layout that does not go past lastLine. The layouts are: full reasons
// plus the availability table, full reasons only, and one line per guarantee. The reasons of gaps are always printed.
func (p *printer) body(rows []row, g gaps, cells []labs.Availability, verbose bool, lastLine int) {
	fits := func(print func(*printer)) bool { return p.Lines+p.measure(print) <= lastLine }
	whole := func(p *printer) {
		p.results(rows, verbose, false)
		p.gaps(gaps{faults: g.faults})
	}
	withAvailability := func(p *printer) {
		if whole(p); len(cells) > 0 {
			p.Line("")
			p.availability(cells)
		}
	}
	switch {
	case verbose || fits(withAvailability):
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
		rows = append(rows, row{j.ID, j.Name, j.Tier, j.Verdict, j.Verdict.String(), j.Reason, j.Asserted, false})
	}
	return rows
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

// failure explains why a run failed.
func (p *printer) failure(run *labs.Run, verbose bool) {
	if run.Whole == history.Fail || run.Doubted() && run.Has("") {
		p.Paragraph("The run failed because " + phrase.Sentence(run.Reason))
		p.stack(stackOf(run), verbose)
	}
	if all := run.Violations(); len(all) > 0 {
		first := all[0]
		p.violation(first.ID+" "+first.Name, first.Statement, "this run", first.Reason, ids(all[1:]))
	}
}

// violation explains one violation, and names the other violations. The parameter where is "this run" or names a seed.
func (p *printer) violation(what, statement, where, reason string, others []string) {
	if statement != "" {
		statement = " It states: " + statement
	}
	p.Paragraph(what + " was violated." + statement)
	p.Paragraph("In " + where + ", " + phrase.Sentence(reason))
	if len(others) > 0 {
		p.Paragraph("Also violated: " + strings.Join(others, ", ") + ".")
	}
}

// commands prints the command that reproduces a failure, and the suggested follow-up commands. Any of the commands may
// be empty. unsupported has the names of the unsupported calls.
func (p *printer) commands(repeat string, f FollowUp, unsupported []string) {
	if repeat != "" {
		p.gap()
		p.Line("repeat it:  " + repeat)
	}
	if f.Confirm != "" && len(unsupported) > 0 {
		p.Line("confirm it: " + f.Confirm)
	}
	if f.Explain != "" {
		p.Line("see why:    " + f.Explain)
	}
	if f.Next != "" {
		p.Line("next:       " + f.Next)
	}
}

// undecided explains the first guarantees that make a run unknown.
func (p *printer) undecided(run *labs.Run) {
	all := undecided(run)
	if len(all) == 0 || run.Stopped {
		return
	}
	p.Line("")
	for _, j := range all[:min(len(all), maxExplained)] {
		p.Paragraph(j.ID + " " + j.Name + " is undecided: " + phrase.Sentence(j.Reason))
	}
	if len(all) > maxExplained {
		p.Paragraph("--verbose prints the reasons of the others.")
	}
	switch {
	case !slices.ContainsFunc(all, func(j labs.Judged) bool { return j.Chance }):
	case run.Variant != nil:
		p.Paragraph("A longer --time-limit or a higher --rate gives more samples.")
	default:
		p.Paragraph("A longer --time or more --seeds gives more samples.")
	}
}

// undecided returns the unknown results that count towards the verdict, except for doubted violations.
func undecided(run *labs.Run) []labs.Judged {
	if slices.ContainsFunc(run.Broken, func(b *nodes.Broken) bool { return b.RuntimeLimit }) {
		return nil // the run ended there, which is the only reason worth printing
	}
	return slices.DeleteFunc(slices.Clone(run.Judged), func(j labs.Judged) bool {
		return j.Verdict != history.Undetermined || j.Doubt || j.Tier == labs.TierAdvisory
	})
}

func ids(all []labs.Judged) (ids []string) {
	for _, j := range all {
		ids = append(ids, spelling.Guarantee(j.ID, j.Name))
	}
	return ids
}

// verdictReason names what failed or is unknown in a run. It returns "" for a pass.
func verdictReason(run *labs.Run) string {
	var clauses []string
	broke := slices.IndexFunc(run.Broken, func(b *nodes.Broken) bool { return !b.Excused() })
	if broke >= 0 {
		clauses = append(clauses, fmt.Sprintf("node %s broke", run.Broken[broke].Node))
	}
	if all := run.Violations(); len(all) > 0 {
		clauses = append(clauses, strings.Join(ids(all), ", ")+" violated")
	}
	if run.Doubted() {
		clauses = []string{strings.Join(clauses, "; ") + ", but the failure is doubted"}
	}
	if run.Whole == history.Undetermined && (broke < 0 || !run.Doubted()) {
		clauses = append(clauses, run.Reason)
	}
	if all := undecided(run); len(all) > 0 && run.Verdict == history.Undetermined {
		clauses = append(clauses, strings.Join(ids(all), ", ")+" undecided")
	}
	return strings.Join(clauses, "; ")
}

// FaultPhase describes the fault phase as it really was: "41.3s of load with 1 of 2 faults".
func FaultPhase(run *labs.Run) string {
	phase, injected := run.Injected()
	faults := phrase.Count(injected, "fault")
	if planned := len(run.Schedule); injected < planned {
		faults = fmt.Sprintf("%d of %s", injected, phrase.Count(planned, "fault"))
	}
	return phrase.Duration(phase.Round(100*time.Millisecond)) + " of load with " + faults
}

// faults prints the kinds and forms of the faults that took effect, as "partition (region, link), kill (one)".
func (p *printer) faults(windows []history.Window, verbose bool) {
	var kinds []string
	forms := map[string][]string{}
	for _, w := range windows {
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
	if len(kinds) == 0 {
		return
	}
	detailed := slices.Clone(kinds)
	for i, kind := range kinds {
		if len(forms[kind]) > 0 {
			detailed[i] += " (" + strings.Join(forms[kind], ", ") + ")"
		}
	}
	text := "faults: " + strings.Join(detailed, ", ")
	if !verbose && len(terminal.Wrap(text, p.Screen.Width-2)) > 2 {
		text = "faults: " + strings.Join(kinds, ", ")
	}
	p.Text(text)
}

// actions prints the kinds of the workload's admin actions. If verbose is set, it prints their numbers and times too.
func (p *printer) actions(run *labs.Run, verbose bool) {
	kinds := run.ActionKinds()
	if len(kinds) == 0 {
		return
	}
	if !verbose {
		p.Text("admin actions: " + strings.Join(kinds, ", "))
		return
	}
	p.Text("admin actions:")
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
func (p *printer) settings(lab labs.Lab, o labs.Options) {
	values := o.Settings.Map()
	if server := lab.System.Of(o.Program).Server; server != nil {
		if words := server.Words(values); len(words) > 0 {
			p.Text("settings: " + strings.Join(words, ", "))
		}
	}
	var knobs, variables []string
	for _, name := range slices.Sorted(maps.Keys(values)) {
		changed := func(k nodes.Knob) bool {
			v, err := k.Parse(values[name])
			return k.Name == name && err == nil && v != k.Default
		}
		if slices.ContainsFunc(lab.System.Knobs, changed) {
			knobs = append(knobs, name+"="+values[name])
		} else if policy.Of(lab.Traits(o)).Variables {
			variables = append(variables, name+"="+values[name])
		}
	}
	if len(variables) > 0 {
		p.Text("settings: " + strings.Join(variables, ", "))
	}
	if len(knobs) > 0 {
		p.Text("knobs: " + strings.Join(knobs, ", "))
	}
	if len(o.Check) > 0 && !slices.Equal(o.Check, []string{labs.CheckAll}) {
		p.Text("checked: " + strings.Join(o.Check, ", "))
	}
}
