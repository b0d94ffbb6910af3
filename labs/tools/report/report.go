// Package report renders one run as one HTML page: the verdict, the evidence for each guarantee, and a timeline. The page needs
// no script and no other file, and the same run gives the same bytes. The package judges nothing. The few figures that it
// computes, such as latencies and success rates, do not affect any verdict.
package report

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"html/template"
	"io"
	"slices"
	"strings"
	"sync"

	"faultlab/checker/history"
	"faultlab/internal/byhand"
	"faultlab/internal/excerpt"
	"faultlab/internal/plural"
	"faultlab/internal/policy"
	"faultlab/labs"
)

// Options hold the information for the page that a labs.Run lacks. An empty field is left out of the page.
type Options struct {
	Command  string            // the command that reproduces the run: "./lab run multi-master --seed 7"
	Build    string            // the executable, by version or hash
	Pictures map[string]string // a checker's own picture of a failure, by guarantee id: a path relative to the page
	Files    []string          // other files of the run to link to, relative to the page

	Explanation *Explanation // what lab explain left in the run's folder
}

// CSS is the style sheet of the report, and of all other pages that show runs.
//
//go:embed page.css
var CSS string

//go:embed page.html
var html string

//go:embed chart.html
var chartHTML string

var parsed = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Parse(html + chartHTML))
})

// Write writes the page of r to w. It returns an error if writing fails or the run has no history.
func Write(w io.Writer, r *labs.Run, o Options) error {
	if r.History == nil {
		return errors.New("report: the run has no history")
	}
	if err := parsed().Execute(w, newPage(r, o)); err != nil {
		return fmt.Errorf("report: %w", err)
	}
	return nil
}

// A page holds the data of the template, in the order of display.
type page struct {
	CSS        template.CSS
	Lab        string
	Regional   bool // the run has regions worth naming; a user's system has none
	Kicker     []string
	Verdict    Verdict
	Summary    string
	Causes     []cause
	Command    string
	Figure     *figure
	Facts      []fact
	Violations []guarantee // the most basic first
	Undecided  []guarantee
	Guarantees []guarantee // the others

	Checks        []guarantee // implementation and advisory checks that are in neither Violations nor Undecided
	ChecksSummary string

	Porcupine []fact // by guarantee

	Logs       *logView
	Events     []serverEvent
	MoreEvents int

	Explanation *Explanation
	Diagnostics *labs.Diagnostics

	Impact     *impact
	Broken     []broken
	Shares     shares
	Kinds      []kindRow
	Actions    []actionGroup
	Faults     []fault
	Skipped    []string
	Undrawn    []string // parts of the page that could not be rendered
	Warnings   []string // about the whole run; the header shows them
	Notes      []string // on slow start-up, stalls and knobs
	Probes     []probed
	Parameters []fact
	Members    []fact
	Files      []string
}

// A Verdict is the display form of a verdict. It has a word and a symbol, so that it can be read without colour.
type Verdict struct{ Word, Mark, Class string }

// NewVerdict returns the display form of v.
func NewVerdict(v history.Verdict) Verdict {
	switch v {
	case history.Pass:
		return Verdict{"pass", "✓", "pass"}
	case history.Fail:
		return Verdict{"fail", "✗", "fail"}
	case history.Undetermined:
		return Verdict{"unknown", "?", "unknown"}
	}
	return Verdict{"not judged", "–", "not"}
}

// A cause is one reason for the run's verdict.
type cause struct{ Link, Name, Reason string }

// A fact is a name and a value, with an optional note.
type fact struct{ Name, Value, Note string }

// A guarantee is the result of one guarantee or check.
type guarantee struct {
	ID, Name, Statement string
	Reason              reason
	Verdict             Verdict
	Advisory            bool     // it does not affect the verdict
	Ops                 string   // "#12 #40"
	Timeline            *failure // may be nil
	Picture, Undrawn    string
	Confirmed           bool // Porcupine confirmed the violation
	Under               string
	Assumptions         []fact // the note is the number of exempt cases
	Evidence            []fact
}

// A broken describes a node that crashed by itself, violated the protocol or flooded the cluster; see nodes.Broken.
type broken struct {
	Node, At string
	What     reason
	Stack    string   // of the goroutine that caused it; may be empty
	Log      []string // the last lines that it wrote
}

const (
	maxTimelines = 8  // failures that are drawn; each takes about 10 kB
	maxBroken    = 12 // node crashes that are listed
	lastLines    = 15 // of the log of a node that broke
)

func newPage(r *labs.Run, o Options) page {
	p := page{CSS: template.CSS(CSS), Lab: r.Lab, Verdict: NewVerdict(r.Verdict), Command: o.Command, Skipped: r.Skipped}
	p.Notes = slices.DeleteFunc([]string{r.Shortened(), r.Stalled()}, func(note string) bool { return note == "" })
	if knobs := r.Knobs(); len(knobs) > 0 {
		p.Notes = append(p.Notes, "knobs: "+strings.Join(knobs, ", "))
	}
	p.Regional, p.Explanation = policy.Of(r.Traits()).Regions, o.Explanation
	_, injected := r.Injected()
	p.draw("the table of faults", func() { p.Faults = faults(r.Schedule, r.History) })
	p.draw("the admin actions", func() { p.Actions = actionGroups(r) })
	p.draw("the chart of the whole run", func() {
		if len(r.History.Ops) == 0 && len(r.History.Windows) == 0 { // nothing happened, as after a failed start-up
			return
		}
		s := newSeries(r.History)
		p.Figure = newFigure(s, r)
		if p.Figure.Operations { // a job records no operations
			p.Facts = s.facts()
		}
	})
	p.draw("the table of success rates", func() { p.Shares = newShares(labs.Available(r.History)) })
	p.draw("the table of latencies", func() { p.Kinds = kindRows(r) })
	p.Kicker = []string{r.Lab, fmt.Sprintf("seed %d", r.Options.Seed)}
	if r.Options.On != "" {
		p.Kicker = append(p.Kicker, "on "+r.Options.On)
	}
	if r.Options.Bug != "" {
		p.Kicker = append(p.Kicker, "bug "+r.Options.Bug+" switched on")
	}
	if r.Stopped {
		p.Kicker = append(p.Kicker, "interrupted")
	}
	p.Summary, p.Causes = headline(r, len(r.History.Ops), injected)
	p.addResults(r, o)
	p.Porcupine = porcupineResults(r)
	p.Impact, p.Diagnostics = newImpact(r.Impact), r.Diagnostics
	for i, b := range r.Broken {
		if i == maxBroken {
			break
		}
		lines := r.Logs[b.Node]
		if b.Stack != "" {
			lines = beforeCrash(lines, b.At)
		}
		p.Broken = append(p.Broken, broken{string(b.Node), at(b.At), newReason(b.What), b.Stack, lines[max(0, len(lines)-lastLines):]})
	}
	for _, w := range r.Warnings {
		p.Warnings = append(p.Warnings, excerpt.Printable(w.String()))
	}
	if policy.Of(r.Traits()).ServerLogs {
		p.Warnings = append(p.Warnings, finalWarnings(r.History)...)
		p.draw("the server logs", func() { p.Logs = newLogView(r) })
		p.draw("the table of server events", func() { p.Events, p.MoreEvents = serverEvents(r) })
	}
	p.Probes = probes(r.Reached)
	for _, f := range o.Files {
		if f != "report.html" { // this page itself
			p.Files = append(p.Files, f)
		}
	}
	p.Parameters, p.Members = parameters(r, o), members(r.Topology)
	if !p.Regional && len(p.Members) == 1 {
		p.Members[0].Name = "services"
	}
	return p
}

// assumptions returns the assumptions of a guarantee, each with the number of cases that it exempted.
func assumptions(j labs.Judged) (all []fact) {
	for _, a := range j.Assumptions {
		all = append(all, fact{Name: a.Name, Value: a.Text, Note: plural.Count(j.Exempt[a.Name], cmp.Or(a.Unit, "request"))})
	}
	return all
}

// porcupineResults says what Porcupine found for each guarantee that it checked.
func porcupineResults(r *labs.Run) (all []fact) {
	for _, j := range r.Judged {
		c := j.Confirmed()
		if j.Porcupine != nil && j.Porcupine.Rejected != "" {
			c = j.Porcupine
		}
		if c != nil {
			all = append(all, fact{Name: j.ID + " " + j.Name, Value: c.String()})
		}
	}
	return all
}

// addResults sorts the results into the lists of the page, and draws the most basic violations.
func (p *page) addResults(r *labs.Run, o Options) {
	show := func(j labs.Judged) guarantee {
		return guarantee{
			ID: j.ID, Name: j.Name, Statement: j.Statement, Reason: newReason(j.Reason), Verdict: NewVerdict(j.Verdict),
			Advisory: j.Tier == labs.TierAdvisory, Ops: indices(j.Ops, 12),
			Picture: o.Pictures[j.ID], Undrawn: r.Undrawn(j.ID), Under: list(j.Under), Evidence: evidence(j.Evidence),
			Assumptions: assumptions(j), Confirmed: j.Failed() && j.Confirmed() != nil,
		}
	}
	drawn := 0
	for _, j := range r.Violations() {
		g := show(j)
		p.draw("the operations around the failure of "+j.ID+" "+j.Name, func() {
			if drawn == maxTimelines {
				return
			}
			if f, ok := newFailure(r, j); ok {
				g.Timeline = &f
				drawn++
			}
		})
		p.Violations = append(p.Violations, g)
	}
	verdicts := map[history.Verdict]int{}
	for _, j := range r.Judged {
		switch counts := j.Tier != labs.TierAdvisory; {
		case counts && j.Failed(): // a violation
		case counts && j.Verdict == history.Undetermined:
			p.Undecided = append(p.Undecided, show(j))
		case j.Tier == labs.TierGuarantee:
			p.Guarantees = append(p.Guarantees, show(j))
		default:
			p.Checks = append(p.Checks, show(j))
			verdicts[j.Verdict]++
		}
	}
	var counts []string
	for _, v := range []history.Verdict{history.Fail, history.Undetermined, history.Pass, history.NotJudged} {
		if verdicts[v] > 0 {
			counts = append(counts, fmt.Sprint(verdicts[v], " ", NewVerdict(v).Word))
		}
	}
	p.ChecksSummary = Plural(len(p.Checks), "check") + ": " + strings.Join(counts, ", ")
}

// Others returns the further causes of the verdict, which the page lists by name only.
func (p page) Others() []cause {
	return slices.DeleteFunc(slices.Clone(p.Causes), func(c cause) bool { return c.Reason != "" })
}

// draw calls the given function to build one part of the page. If the function panics, draw records the panic, and the
// other parts are still shown.
func (p *page) draw(part string, do func()) {
	defer func() {
		if what := recover(); what != nil {
			p.Undrawn = append(p.Undrawn, fmt.Sprintf("%s could not be drawn: %v", part, what))
		}
	}()
	do()
}

// headline returns a short summary of the run's result, and the causes if it is not a pass.
func headline(r *labs.Run, ops, faults int) (string, []cause) {
	with := func(verdicts ...history.Verdict) []labs.Judged {
		return slices.DeleteFunc(slices.Clone(r.Judged), func(j labs.Judged) bool {
			return j.Tier == labs.TierAdvisory || !slices.Contains(verdicts, j.Verdict)
		})
	}
	switch unknown, held := with(history.Undetermined), with(history.Pass); {
	case r.Verdict == history.Fail:
		return failed(r)
	case r.Doubted():
		said, causes := failed(r)
		return said + " The verdict is unknown, because the failure is doubted.", causes
	case r.Verdict == history.Undetermined && len(unknown) > 0:
		return "No violation was found, but " + byTier(unknown) + " could not be decided.", append(causes(unknown), whole(r)...)
	case r.Verdict == history.Undetermined:
		return "No violation was found, but the run is inconclusive.", whole(r)
	case len(held) == 0:
		return "No guarantee was judged.", whole(r)
	default:
		through := Plural(ops, "operation") + " and " + Plural(faults, "fault")
		s := fmt.Sprintf("%s held through %s.", byTier(held), cmp.Or(byhand.Summary(r.History), through))
		if skipped := with(history.NotJudged); len(skipped) > 0 {
			s += fmt.Sprintf(" %s %s not judged.", byTier(skipped), was(len(skipped)))
		}
		return s, nil
	}
}

// failed is the headline of a run that failed. The most basic violation is the first cause.
func failed(r *labs.Run) (string, []cause) {
	var said []string
	violations := r.Violations()
	if n := len(violations); n > 0 {
		said = append(said, byTier(violations)+" "+was(n)+" violated")
	}
	if n := len(r.Broken); n > 0 {
		said = append(said, Plural(n, "node failure")+" that no fault explains")
	}
	all := causes(violations)
	for _, b := range r.Broken[:min(len(r.Broken), 3)] {
		all = append(all, cause{"broken", "node " + string(b.Node), "failed at " + at(b.At) + ": " + newReason(b.What).Brief()})
	}
	if said == nil {
		return sentence(r.Reason), all
	}
	return sentence(strings.Join(said, "; ")), all
}

// causes returns a link to each of the results. Only the first link includes the reason, because the
// sections below show all reasons.
func causes(results []labs.Judged) (all []cause) {
	for i, j := range results {
		if all = append(all, cause{Link: "g-" + j.ID, Name: j.ID + " " + j.Name}); i == 0 {
			all[0].Reason = newReason(j.Reason).Brief()
		}
	}
	return all
}

// byTier counts results, as "2 guarantees and 1 implementation check".
func byTier(results []labs.Judged) string {
	checks := 0
	for _, j := range results {
		if j.Tier != labs.TierGuarantee {
			checks++
		}
	}
	var parts []string
	if n := len(results) - checks; n > 0 {
		parts = append(parts, Plural(n, "guarantee"))
	}
	if checks > 0 {
		parts = append(parts, Plural(checks, "implementation check"))
	}
	return enumerate(parts)
}

// whole returns the cause of the verdict that concerns the run as a whole and not a single guarantee, or nil if there
// is none.
func whole(r *labs.Run) []cause {
	if r.Reason == "" {
		return nil
	}
	return []cause{{Reason: sentence(r.Reason)}}
}
