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
	"faultlab/internal/plural"
	"faultlab/internal/spelling"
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
	brief    string // replaces the reason if space is short
	asserted bool   // see labs.Guarantee
}

// ofTier returns the rows of one tier.
func ofTier(rows []row, tier labs.Tier) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.tier != tier })
}

// results prints a row for each guarantee, and one line for all other checks, followed by those that failed or are
// unknown. verbose prints a row for every check. clip prints the brief reasons.
func (p *printer) results(rows []row, verbose, clip bool) {
	main, checks := ofTier(rows, labs.TierGuarantee), ofTier(rows, labs.TierImplementation)
	advisory := ofTier(rows, labs.TierAdvisory)
	if len(main) == 0 { // --check selected only implementation checks
		main, checks = checks, nil
	}
	main, omitted := withoutAssertions(main, verbose)
	p.rows(main, clip)
	if len(omitted) > 0 {
		p.Text(fmt.Sprintf("%s: %s (--verbose lists them)",
			plural.Count(len(omitted), "more assertion"), rowCounts(omitted)))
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
	if summary := otherChecks(checks); summary != "" {
		p.Text(summary + " " + seeVerbose)
	}
	p.rows(slices.DeleteFunc(checks, func(r row) bool { return r.verdict <= history.Pass }), clip)
}

const seeVerbose = "(see --verbose)"

// tally counts the verdicts of each tier, in place of the table of results.
func (p *printer) tally(rows []row) {
	var lines []string
	if main := ofTier(rows, labs.TierGuarantee); len(main) > 0 {
		lines = append(lines, plural.Count(len(main), "guarantee")+": "+rowCounts(main))
	}
	if checks := otherChecks(ofTier(rows, labs.TierImplementation)); checks != "" {
		lines = append(lines, checks)
	}
	for i, line := range lines {
		if i == len(lines)-1 {
			line += " " + seeVerbose
		}
		p.Text(line)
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

// otherChecks sums up the implementation checks in one line. It returns "" if there are none.
func otherChecks(checks []row) string {
	if len(checks) == 0 {
		return ""
	}
	return plural.Count(len(checks), "implementation check") + ": " + rowCounts(checks)
}

// heldSummary returns "17 guarantees and 3 implementation checks held", or "" if none did.
func heldSummary(rows []row) string {
	rows = slices.DeleteFunc(slices.Clone(rows), func(r row) bool { return r.verdict != history.Pass })
	var parts []string
	if n := len(ofTier(rows, labs.TierGuarantee)); n > 0 {
		parts = append(parts, plural.Count(n, "guarantee"))
	}
	if n := len(ofTier(rows, labs.TierImplementation)); n > 0 {
		parts = append(parts, plural.Count(n, "implementation check"))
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

// rows prints rows in columns. On a narrow screen each reason stands below its row. clip prints the brief reasons, and
// cuts that of a pass to one line.
func (p *printer) rows(rows []row, clip bool) {
	rows = slices.Clone(rows)
	id, name, word, reason := 0, 0, 0, 0
	for i, r := range rows {
		if clip {
			rows[i].reason = r.brief
		}
		reason = max(reason, utf8.RuneCountInString(rows[i].reason))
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
			indent := min(id+2, p.Screen.Width/4) // the id of a regression is a path of any length
			p.Prefixed(strings.Repeat(" ", indent), phrase.OneLine(r.reason))
			continue
		}
		head := terminal.Pad(r.id, id) + gap + terminal.Pad(r.name, name) + "  " +
			p.Screen.Paint(r.verdict, r.word) + strings.Repeat(" ", word-len(r.word)+2)
		limit := 0
		if clip && r.verdict == history.Pass {
			limit = 1
		}
		for _, l := range wrapIndented(phrase.OneLine(r.reason), p.Screen.Width-left, limit) {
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

// advisories prints the first notes in full, and the names of the others.
func (p *printer) advisories(notes []advisoryNote) {
	var more []string
	for i, note := range notes {
		if i < maxExplained {
			p.Text("note: " + note.String())
		} else {
			more = append(more, spelling.Guarantee(note.id, note.name))
		}
	}
	if len(more) > 0 {
		p.Text("note: these also failed without affecting the verdict: " + strings.Join(more, ", "))
	}
}
