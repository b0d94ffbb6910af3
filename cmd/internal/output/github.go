package output

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// githubFormat prints workflow commands, which GitHub shows as annotations: an error for a failure, and a warning for
// an unknown result. GitHub shows only ten of each per step, so a multi-seed run gets one annotation per guarantee and
// not per seed. Passes are summarized in one log line.
var githubFormat = format{
	name: "github", about: "GitHub Actions annotations, one for each guarantee or check that failed or is unknown",
	run: githubRun, set: githubSet, regress: githubRegress, campaign: githubCampaign, goTests: githubGoTests,
}

func githubRun(w io.Writer, _ terminal.Screen, r Run) error {
	where := fmt.Sprintf("%s seed %d", r.Run.Lab, r.Run.Options.Seed)
	p := newPrinter(w, terminal.Screen{})
	for _, j := range slices.Concat(r.Run.Violations(), undecided(r.Run)) {
		p.annotate(j.Verdict, where+": "+j.ID+" "+j.Name, j.Reason+"\nrepeat it: "+r.Command)
	}
	if r.Run.Reason != "" {
		p.annotate(r.Run.Whole, where, r.Run.Reason+"\nrepeat it: "+r.Command)
	}
	for _, note := range advisoriesOfRun(r.Run) {
		p.Line(where + ": note: " + escape.Line(note.String()))
	}
	p.logGaps(where, r.gaps())
	p.caveat(unsupportedOf(r.Run), false)
	if held := heldSummary(runRows(r.Run)); held != "" {
		p.Line(where + ": " + held)
	}
	return p.Err
}

func githubSet(w io.Writer, _ terminal.Screen, r Set) error {
	set, p := r.Set, newPrinter(w, terminal.Screen{})
	groups, _ := set.Groups()
	p.logKnown(groups, len(set.Runs))
	for _, v := range []history.Verdict{history.Fail, history.Undetermined} { // the worst first, in case not all are shown
		for _, c := range set.Guarantees {
			if newVerdict(c, len(set.Runs), groups) == v {
				p.annotateSeeds(r, v, ": "+c.ID+" "+c.Name, func(l labs.Line) string { return l.Of(c.ID, v) })
			}
		}
		p.annotateSeeds(r, v, "", func(l labs.Line) string {
			if l.Whole != v || l.Excused {
				return ""
			}
			return l.Reason
		})
	}
	for _, note := range advisoriesOf(set) {
		p.Line(set.Lab + ": note: " + escape.Line(note.String()))
	}
	if unknownOrIncomplete(set) {
		p.annotate(history.Undetermined, set.Lab+", all seeds", set.Reason)
	}
	for _, note := range r.Notes {
		p.Line(set.Lab + ": " + note)
	}
	p.logGaps(set.Lab, r.gaps())
	p.caveat(r.unsupported(), false)
	if held := heldSummary(countedRows(set.Guarantees, len(set.Runs))); held != "" {
		p.Line(fmt.Sprintf("%s: %s in %s", set.Lab, held, phrase.Seeds(set.Seed, set.Seeds)))
	}
	return p.Err
}

// annotateSeeds prints one annotation that covers all seeds in r for which the function "why" returns a reason. The
// annotation gives the reason for the first such seed, and the number of further seeds.
func (p *printer) annotateSeeds(r Set, v history.Verdict, what string, why func(labs.Line) string) {
	var seeds []uint64
	reason := ""
	for _, l := range r.Set.Runs {
		if text := why(l); text != "" && !l.Known {
			if len(seeds) == 0 {
				reason = text
			}
			seeds = append(seeds, l.Seed)
		}
	}
	if len(seeds) == 0 {
		return
	}
	if more := len(seeds) - 1; more > 0 {
		reason += "\nand " + plural.Count(more, "more seed") + ": " + labs.Seeds(seeds[1:])
	}
	p.annotate(v, fmt.Sprintf("%s seed %d%s", r.Set.Lab, seeds[0], what), reason+"\nrepeat it: "+r.Command(seeds[0]))
}

func (p *printer) annotate(v history.Verdict, title, text string) {
	command := map[history.Verdict]string{history.Fail: "error", history.Undetermined: "warning"}[v]
	if command == "" {
		return
	}
	data := strings.NewReplacer("%", "%25", "\n", "%0A")
	property := strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C")
	title, text = property.Replace(escape.Line(title)), data.Replace(escape.Text(text))
	p.Line(fmt.Sprintf("%s:%s title=%s::%s", escape.Trusted(":"), command, title, text))
}

func githubCampaign(w io.Writer, _ terminal.Screen, r campaignResult) error {
	p := newPrinter(w, terminal.Screen{})
	p.logKnown(r.Groups, r.Runs)
	for _, g := range r.Groups {
		if !g.Excused && g.Known == nil {
			p.annotate(g.Verdict, r.title()+": "+groupTitle(g), describeGroup(g, r.Runs)+"\nrepeat it: "+g.Command)
		}
	}
	if why := r.unknownReason(); why != "" {
		p.annotate(history.Undetermined, r.title(), why)
	}
	p.logGaps(r.title(), r.gaps())
	p.Line(fmt.Sprintf("%s: %d of %s passed", r.title(), r.Passed, plural.Count(r.Runs, "run")))
	return p.Err
}

func githubRegress(w io.Writer, _ terminal.Screen, r regressionResults) error {
	p := newPrinter(w, terminal.Screen{})
	for _, v := range []history.Verdict{history.Fail, history.Undetermined} {
		for _, t := range r.Regressions {
			if t.Verdict == v {
				text := append([]string{t.Reason}, t.Operations...)
				p.annotate(v, t.File+" "+outcomeWord(t)+phrase.Colon(t.Guarantee),
					strings.Join(append(text, "repeat it: "+t.Command), "\n"))
			}
		}
	}
	for _, t := range r.Regressions {
		if t.Excuse != "" {
			p.Line(escape.Line(outcomeWord(t) + ": " + t.File + "; " + t.Excuse))
		}
	}
	p.Line(r.summary())
	return p.Err
}
