package output

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

// This file lays out the results of a single or multi-seed run by tier: guarantees, implementation checks and advisory
// checks.

// A row is the entry for one guarantee or check in the results table.
type row struct {
	id, name string
	tier     labs.Tier
	verdict  history.Verdict
	word     string
	reason   string
	asserted bool // see labs.Guarantee
	counted  bool // the reason only counts the verdicts of several runs
}

// ofTier returns the rows of one tier.
func ofTier(rows []row, tier labs.Tier) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.tier != tier })
}

// results prints a row for each guarantee, and one line for all other checks, followed by those that failed or are
// unknown. verbose prints a row for every check. clip makes each row one line. With clip, and in a multi-seed run, the
// guarantees that were not judged share one line.
func (p *printer) results(rows []row, verbose, clip bool) {
	main, checks := ofTier(rows, labs.TierGuarantee), ofTier(rows, labs.TierImplementation)
	advisory := ofTier(rows, labs.TierAdvisory)
	if len(main) == 0 { // --check selected only implementation checks
		main, checks = checks, nil
	}
	main, omitted := withoutAssertions(main, verbose)
	folds := func(r row) bool { return r.verdict == history.NotJudged && !verbose && (clip || r.counted) }
	p.rows(slices.DeleteFunc(slices.Clone(main), folds), clip)
	p.notJudged(slices.DeleteFunc(main, func(r row) bool { return !folds(r) }))
	if len(omitted) > 0 {
		p.Text(fmt.Sprintf("%s: %s (--verbose lists them)",
			phrase.Count(len(omitted), "more assertion"), rowCounts(omitted)))
	}
	if verbose {
		for i, heading := range []string{"Implementation checks:", "Advisory checks, which do not affect the verdict:"} {
			if rows := [][]row{checks, advisory}[i]; len(rows) > 0 {
				p.Line("")
				p.Text(heading)
				p.rows(rows, false)
			}
		}
		return
	}
	summary := otherChecks(checks, advisory)
	if clip && !p.tight {
		summary += " (--verbose prints all reasons)"
	}
	if summary != "" {
		p.Text(summary)
	}
	p.rows(slices.DeleteFunc(checks, func(r row) bool { return r.verdict <= history.Pass }), clip)
}

// notJudged names guarantees that were not judged in one line. The line has their reason if they all have the same
// reason and it fits; a reason is never cut.
func (p *printer) notJudged(rows []row) {
	if len(rows) == 0 {
		return
	}
	var ids []string
	for _, r := range rows {
		ids = append(ids, r.id)
	}
	text := phrase.Count(len(rows), "guarantee") + " not judged: " + strings.Join(ids, ", ")
	withReason := text + " (" + rows[0].reason + ")"
	shared := !slices.ContainsFunc(rows, func(r row) bool { return r.reason != rows[0].reason })
	switch {
	case rows[0].counted:
		p.Text(text)
	case shared && utf8.RuneCountInString(withReason) <= p.Screen.Width-2:
		p.Text(withReason)
	default:
		p.Text(text + " (--verbose says why)")
	}
}

// maxAssertionRows is the number of assertions that get a row without --verbose.
const maxAssertionRows = 12

// withoutAssertions splits rows into the rows to print and the assertion rows to omit for lack of space. If not all
// assertions fit, only those with the worst verdicts are kept.
func withoutAssertions(rows []row, verbose bool) (kept, omitted []row) {
	first := slices.IndexFunc(rows, func(r row) bool { return r.asserted })
	if verbose || first < 0 || len(rows)-first <= maxAssertionRows {
		return rows, nil
	}
	slices.SortStableFunc(rows[first:], func(a, b row) int { return cmp.Compare(b.verdict, a.verdict) })
	end := first
	for end < first+maxAssertionRows && rows[end].verdict > history.Pass {
		end++
	}
	return rows[:end], rows[end:]
}

// otherChecks sums up the implementation and advisory checks in one line. It returns "" if there are none.
func otherChecks(checks, advisory []row) string {
	switch {
	case len(checks) > 0 && len(advisory) > 0:
		return phrase.Count(len(checks), "implementation check") + ": " + rowCounts(checks) + "; " +
			phrase.Count(len(advisory), "advisory check")
	case len(checks) > 0:
		return phrase.Count(len(checks), "implementation check") + ": " + rowCounts(checks)
	case len(advisory) > 0:
		return phrase.Count(len(advisory), "advisory check") + ": " + rowCounts(advisory)
	}
	return ""
}

// heldSummary returns "17 guarantees and 3 implementation checks held", or "" if none did.
func heldSummary(rows []row) string {
	rows = slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.verdict != history.Pass })
	var parts []string
	if n := len(ofTier(rows, labs.TierGuarantee)); n > 0 {
		parts = append(parts, phrase.Count(n, "guarantee"))
	}
	if n := len(ofTier(rows, labs.TierImplementation)); n > 0 {
		parts = append(parts, phrase.Count(n, "implementation check"))
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, " and ") + " held"
}

// rowCounts counts the verdicts of rows.
func rowCounts(rows []row) string {
	n := map[history.Verdict]int{}
	for _, r := range rows {
		n[r.verdict]++
	}
	return verdictCounts(labs.Count{
		Pass: n[history.Pass], Fail: n[history.Fail], Unknown: n[history.Undetermined], NotJudged: n[history.NotJudged],
	})
}

// rows prints rows in columns. On a narrow screen each reason stands below its row. With clip, a row takes one line,
// and has no reason, because the reasons for the run's verdict follow the table.
func (p *printer) rows(rows []row, clip bool) {
	id, name, word, reason := 0, 0, 0, 0
	for _, r := range rows {
		reason = max(reason, utf8.RuneCountInString(r.reason))
		id, name, word = max(id, utf8.RuneCountInString(r.id)), max(name, utf8.RuneCountInString(r.name)),
			max(word, len(r.word))
	}
	gap := "  "
	if clip {
		gap = " "
	}
	left := id + len(gap) + name + 2 + word + 2
	for _, r := range rows {
		if p.Screen.Width < terminal.Narrow || p.Screen.Width-left < min(max(reason, 8), 24) {
			p.Line(terminal.Pad(r.id, id) + "  " + r.name + "  " + p.Screen.Paint(r.verdict, r.word))
			if !clip {
				indent := min(id+2, p.Screen.Width/4) // the id of a regression is a path of any length
				for _, l := range terminal.Wrap(r.reason, p.Screen.Width-indent) {
					p.Line(strings.Repeat(" ", indent) + l)
				}
			}
			continue
		}
		lines := terminal.Wrap(r.reason, p.Screen.Width-left)
		if clip {
			lines = []string{""}
		}
		head := terminal.Pad(r.id, id) + gap + terminal.Pad(r.name, name) + "  " +
			p.Screen.Paint(r.verdict, r.word) + strings.Repeat(" ", word-len(r.word)+2)
		for _, l := range lines {
			p.Line(strings.TrimRight(head+l, " "))
			head = strings.Repeat(" ", left)
		}
	}
}

// An advisoryNote describes an advisory check that failed. Its field "where" names the failing seeds, or is empty.
type advisoryNote struct{ id, name, where, reason string }

func (a advisoryNote) String() string {
	return a.id + " " + a.name + " failed" + a.where + ", which does not affect the verdict: " + a.reason
}

// advisories prints the first notes in full, and the ids of the others.
func (p *printer) advisories(notes []advisoryNote) {
	var more []string
	for i, note := range notes {
		if i < maxExplained {
			p.Text("note: " + note.String())
		} else {
			more = append(more, note.id)
		}
	}
	if len(more) > 0 {
		p.Text("note: other advisory checks failed too: " + strings.Join(more, ", "))
	}
}
