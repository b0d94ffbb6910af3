package cmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
)

// githubFormat prints workflow commands, which GitHub shows as annotations: an error for a failure, and a warning for an unknown
// result. GitHub shows only ten of each per step, so a set has one annotation per guarantee and not per seed. Passes are
// summarized in one log line.
var githubFormat = format{name: "github", about: "GitHub Actions annotations, one for each guarantee or check that failed or is unknown", run: githubRun, set: githubSet, regress: githubRegress, campaign: githubCampaign}

func githubRun(w io.Writer, _ screen, r shown) error {
	where := fmt.Sprintf("%s seed %d", r.run.Lab, r.run.Options.Seed)
	p := &printer{w: w}
	for _, j := range slices.Concat(r.run.Violations(), undecided(r.run)) {
		p.annotate(j.Verdict, where+": "+j.ID+" "+j.Name, j.Reason+"\nrepeat it: "+r.command)
	}
	if r.run.Reason != "" {
		p.annotate(r.run.Whole, where, r.run.Reason+"\nrepeat it: "+r.command)
	}
	for _, note := range advisoriesOfRun(r.run) {
		p.line(where + ": note: " + escape.Line(note.String()))
	}
	if held := passed(runRows(r.run)); held != "" {
		p.line(where + ": " + held)
	}
	return p.err
}

func githubSet(w io.Writer, _ screen, r shownSet) error {
	set, p := r.set, &printer{w: w}
	for _, v := range []history.Verdict{history.Fail, history.Undetermined} { // the worst first, in case not all are shown
		for _, c := range set.Guarantees {
			if c.Verdict(len(set.Runs)) == v {
				p.first(r, v, ": "+c.ID+" "+c.Name, func(l labs.Line) string { return l.Of(c.ID, v) })
			}
		}
		p.first(r, v, "", func(l labs.Line) string {
			if l.Whole != v || l.Excused {
				return ""
			}
			return l.Reason
		})
	}
	for _, note := range advisoriesOf(set) {
		p.line(set.Lab + ": note: " + escape.Line(note.String()))
	}
	if set.Reason != "" {
		p.annotate(history.Undetermined, set.Lab+", all seeds", set.Reason)
	}
	for _, note := range r.notes {
		p.line(set.Lab + ": " + note)
	}
	if held := passed(countedRows(set.Guarantees, len(set.Runs))); held != "" {
		p.line(fmt.Sprintf("%s: %s in seeds %d to %d", set.Lab, held, set.Seed, set.Seed+uint64(set.Seeds)-1))
	}
	return p.err
}

// first prints one annotation for all runs of a set for which why returns a reason. It has the first run's reason and the number
// of further runs.
func (p *printer) first(r shownSet, v history.Verdict, what string, why func(labs.Line) string) {
	var seeds []uint64
	reason := ""
	for _, l := range r.set.Runs {
		if text := why(l); text != "" {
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
		reason += "\nand " + count(more, "more seed") + ": " + labs.Seeds(seeds[1:])
	}
	p.annotate(v, fmt.Sprintf("%s seed %d%s", r.set.Lab, seeds[0], what), reason+"\nrepeat it: "+r.command(seeds[0]))
}

func (p *printer) annotate(v history.Verdict, title, text string) {
	command := map[history.Verdict]string{history.Fail: "error", history.Undetermined: "warning"}[v]
	if command == "" {
		return
	}
	data := strings.NewReplacer("%", "%25", "\n", "%0A")
	property := strings.NewReplacer("%", "%25", ":", "%3A", ",", "%2C")
	title, text = property.Replace(escape.Line(title)), data.Replace(escape.Text(text))
	p.line(fmt.Sprintf("%s:%s title=%s::%s", escape.Trusted(":"), command, title, text))
}
