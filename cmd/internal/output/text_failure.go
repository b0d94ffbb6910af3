package output

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/internal/cause"
	"faultlab/internal/excerpt"
	"faultlab/internal/spelling"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// This file prints why a run failed or is unknown.

const ruleLabel, seenLabel = "  rule: ", "  seen: "

// maxInVerdict is the number of guarantees that a verdict names in full without --verbose.
const maxInVerdict = 2

// A failure is what the text says about a failed run, alone or in a set.
type failure struct {
	subject string // "The run", or "The run with seed 3"

	whole string // why the run failed apart from its guarantees, as by a crash; may be empty
	stack string // of that crash

	diagnostics *labs.Diagnostics // are printed below the failure; may be nil

	// The main violation is the one that lab explain chooses. Its name is empty if the failure as a whole came first.
	name, where     string
	statement, seen string
	others          []string // the names of the other violations

	// safety is the first violation of safety if the main one is declared as liveness. It is often the cause, because
	// a wrong reply also counts against availability.
	safety *labs.Judged

	busy bool // see tooBusy
}

// The texts for a run whose verdict is unknown because of a busy machine.
const (
	busyLead   = "The machine was too busy to judge "
	busyRemedy = "repeat the run when the machine is idle"
)

// tooBusy reports whether a busy machine made the verdict unknown: it starved a node, or may have caused each violation.
func tooBusy(run *labs.Run) bool {
	otherBreak := slices.ContainsFunc(run.Broken, func(b *nodes.Broken) bool { return !b.Starved })
	if run.Verdict != history.Undetermined || otherBreak {
		return false
	}
	all := run.Violations()
	otherDoubt := slices.ContainsFunc(all, func(j labs.Judged) bool { return j.Cause() != cause.Stalled })
	return len(all)+len(run.Broken) > 0 && !otherDoubt
}

// violationsByNodes returns the violations of a run, without those that stand for a bug in a checker. Run.Reason names
// such a checker.
func violationsByNodes(run *labs.Run) []labs.Judged {
	return slices.DeleteFunc(run.Violations(), func(j labs.Judged) bool {
		return j.Verdict == history.Fail && slices.Contains(run.Unfit, j.ID) && !run.Traits().Foreign
	})
}

// failureOf returns the failure of a single run.
func failureOf(run *labs.Run) failure {
	f, all := failure{subject: "The run", diagnostics: run.Diagnostics, busy: tooBusy(run)}, violationsByNodes(run)
	if run.Whole == history.Fail || run.Doubted() && run.Has("") {
		f.whole, f.stack = run.Reason, stackOf(run)
	}
	if len(all) > 0 && (f.whole == "" || run.Earliest() != "") {
		main := all[0]
		f.name, f.where = spelling.Guarantee(main.ID, main.Name), duringFault(run, main)
		f.statement, f.seen, all = main.Statement, main.Reason, all[1:]
		certain := func(j labs.Judged) bool { return j.Safety() && j.Verdict == history.Fail }
		if i := slices.IndexFunc(all, certain); i >= 0 && main.Liveness {
			f.safety = new(all[i])
			all = slices.Delete(all, i, i+1)
		}
	}
	f.others = names(all)
	return f
}

// duringFault returns " during partition:halves" if that fault alone was active when a safety violation became evident,
// and otherwise "". The reason of any other violation names its own period.
func duringFault(run *labs.Run, j labs.Judged) string {
	ops := run.Evidence(j.Result)
	if !j.Safety() || len(ops) <= len(j.Background) {
		return ""
	}
	at := slices.MaxFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Return, b.Return) }).Return
	active := slices.DeleteFunc(slices.Clone(run.History.Windows), func(w history.Window) bool {
		return !w.Took || isManualAction(w) || at < w.Start || at > w.End
	})
	switch {
	case len(active) != 1:
		return ""
	case active[0].Kind == nemesis.Custom:
		return " during " + active[0].Form
	}
	return " during " + strings.TrimSuffix(active[0].Kind+":"+active[0].Form, ":")
}

// isManualAction reports whether a window records a request by hand or a pause of the load. Neither is a fault.
func isManualAction(w history.Window) bool {
	name := w.Kind + ":" + w.Form
	return name == nemesis.ManualRequest || name == nemesis.ManualIdle
}

// failure prints the main violation with its rule and its evidence, the failure of the run as a whole, and the names of the
// other violations.
func (p *printer) failure(f failure, verbose bool) {
	failed := " failed because "
	headline, also := f.name+" was violated", "Also violated: "
	if f.busy {
		headline, also = busyLead+f.name, "Also unknown: "
	}
	if f.name != "" {
		p.Paragraph(headline + f.where + ".")
		p.Prefixed(ruleLabel, phrase.OneLine(f.statement))
		p.Prefixed(seenLabel, phrase.OneLine(phrase.Sentence(f.seen)))
		failed = " also" + failed
	}
	if j := f.safety; j != nil {
		p.Paragraph(spelling.Guarantee(j.ID, j.Name) + " was violated too, which may be the cause.")
		p.Prefixed(seenLabel, phrase.OneLine(phrase.Sentence(j.Reason)))
	}
	if f.whole != "" {
		if !verbose {
			f.whole = withoutTraceback(f.whole, f.diagnostics)
		}
		p.Paragraph(f.subject + failed + phrase.Sentence(f.whole))
		p.stack(f.stack, verbose)
	}
	p.named(also, f.others, verbose)
}

// withoutTraceback returns a reason without its quotation, if that ends with one of the exceptions in d. It keeps the
// clauses after the quotation, such as a doubt about the crash. d may be nil.
func withoutTraceback(reason string, d *labs.Diagnostics) string {
	text, quoted := excerpt.Split(reason)
	start := strings.LastIndex(text, "; ")
	if d == nil || quoted == "" || start < 0 {
		return reason
	}
	lastLine := quoted[strings.LastIndex(quoted, "\n")+1:]
	for _, e := range d.Exceptions {
		if len(e.Lines) == 0 {
			continue
		}
		rest, found := strings.CutPrefix(lastLine, e.Lines[len(e.Lines)-1])
		if found && (rest == "" || rest[0] == ';' || rest[0] == ',') {
			return text[:start] + rest
		}
	}
	return reason
}

// named prints a sentence with all names, or else with those that fit into one line. It prints nothing without names.
func (p *printer) named(heading string, names []string, all bool) {
	for n := len(names); n > 0; n-- {
		text := heading + spelling.First(n, names) + "."
		if all || n == 1 || utf8.RuneCountInString(text) <= p.Screen.Width-2 {
			p.Text(text)
			return
		}
	}
}

// commands prints the command that reproduces a failure, and the suggested follow-up commands. Any of the commands may
// be empty. unsupported has the names of the unsupported calls.
func (p *printer) commands(repeat string, f FollowUp, unsupported []string) {
	if repeat != "" {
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

// whyUnknown prints the first guarantee that makes a run unknown, and the remedy. If the run is unknown as a whole, the
// verdict has the cause instead.
func (p *printer) whyUnknown(run *labs.Run, verbose bool) {
	if tooBusy(run) {
		p.Paragraph(busyLead + "the run.")
	}
	if stack := stackOf(run); stack != "" {
		p.Line(fmt.Sprintf("The simulator stopped %s here:", run.Broken[0].Node))
		p.stack(stack, verbose)
	}
	all := undecided(run)
	if len(all) == 0 || run.Whole == history.Undetermined {
		return
	}
	first := all[0]
	p.Paragraph(spelling.Guarantee(first.ID, first.Name) + " is unknown: " + phrase.Sentence(first.Reason))
	p.named("Also unknown: ", names(all[1:]), verbose)
	switch {
	case !first.Chance:
	case run.Variant != nil:
		p.Paragraph("A longer --time-limit or a higher --rate gives more samples.")
	default:
		p.Paragraph("A longer --time or more --seeds gives more samples.")
	}
}

// undecided returns the unknown results that count towards the verdict, except for doubted violations. Those that more
// samples would not decide come first.
func undecided(run *labs.Run) []labs.Judged {
	if slices.ContainsFunc(run.Broken, func(b *nodes.Broken) bool { return b.RuntimeLimit }) {
		return nil // the run ended there, which is the only reason worth printing
	}
	var lasting, scarce []labs.Judged
	for _, j := range run.Judged {
		switch {
		case j.Verdict != history.Undetermined || j.Doubt || j.Tier == labs.TierAdvisory:
		case j.Chance:
			scarce = append(scarce, j)
		default:
			lasting = append(lasting, j)
		}
	}
	return append(lasting, scarce...)
}

func names(all []labs.Judged) (names []string) {
	for _, j := range all {
		names = append(names, spelling.Guarantee(j.ID, j.Name))
	}
	return names
}

// verdictReason names what failed or is unknown in a run. It returns "" for a pass. Unless all is set, it names only the
// first of three or more guarantees.
func verdictReason(run *labs.Run, all bool) string {
	list := func(results []labs.Judged) string {
		if all || len(results) <= maxInVerdict {
			return strings.Join(names(results), ", ")
		}
		return spelling.First(1, names(results))
	}
	var clauses []string
	broke := slices.IndexFunc(run.Broken, func(b *nodes.Broken) bool { return !b.Excused() })
	if broke >= 0 {
		clauses = append(clauses, fmt.Sprintf("node %s broke", run.Broken[broke].Node))
	}
	violations := violationsByNodes(run)
	if len(violations) > 0 {
		clauses = append(clauses, list(violations)+" violated")
	}
	if len(violations) < len(run.Violations()) {
		clauses = append(clauses, "a checker has a bug")
	}
	if run.Doubted() && tooBusy(run) {
		clauses = []string{"the machine was too busy to judge " + list(run.Violations())}
	} else if run.Doubted() {
		clauses = []string{strings.Join(clauses, "; ") + ", but the failure is doubted"}
	}
	if run.Whole == history.Undetermined && (broke < 0 || !run.Doubted()) {
		clauses = append(clauses, run.Reason)
	}
	unknown := undecided(run)
	if len(unknown) > 0 && run.Verdict == history.Undetermined && (all || run.Whole != history.Undetermined) {
		clauses = append(clauses, "no verdict on "+list(unknown))
	}
	return strings.Join(clauses, "; ")
}
