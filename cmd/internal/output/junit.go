package output

import (
	"fmt"
	"io"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

// junitFormat prints JUnit XML, with one test case per guarantee. An unknown result is an error. A guarantee that was
// not judged is skipped. So is a seed of a multi-seed run that is unknown only by chance (see [labs.Line.Excused]).
var junitFormat = format{
	name: "junit", about: "JUnit XML with a test case for each guarantee and check", exclusive: true,
	run: junitRun, set: junitSet, regress: junitRegress, campaign: junitCampaign, goTests: junitGoTests,
}

// addResult adds the case of a guarantee or check. An advisory check that did not pass is skipped.
func addResult(s *junit.Suite, class, name string, tier labs.Tier, v history.Verdict, reason, text string) {
	if tier == labs.TierAdvisory && v > history.Pass {
		v, reason = history.NotJudged, "advisory, "+v.String()+": "+reason
	}
	s.Add(class, name, v, reason, text)
}

// addUnmet adds an unknown case for each unmet obligation.
func addUnmet(s *junit.Suite, class string, unmet []labs.Obligation) {
	for _, o := range unmet {
		s.Add(class, "unmet: "+o.Name, history.Undetermined, o.Reason, "")
	}
}

// addKnown adds a skipped case for each group of known failures.
func addKnown(s *junit.Suite, class string, groups []labs.Group, runs int) {
	for _, g := range groups {
		if g.Known != nil {
			s.Add(class, groupVerdict(g)+": "+groupTitle(g), history.NotJudged, describeGroup(g, runs), "")
		}
	}
}

func junitRun(w io.Writer, _ terminal.Screen, r Run) error {
	s := &junit.Suite{Name: fmt.Sprintf("%s seed %d", r.Run.Lab, r.Run.Options.Seed)}
	for _, j := range r.Run.Judged {
		addResult(s, r.Run.Lab, j.ID+" "+j.Name, j.Tier, j.Verdict, j.Reason, j.Statement+"\nrepeat it: "+r.Command)
	}
	if r.Run.Reason != "" {
		s.Add(r.Run.Lab, "the run as a whole", r.Run.Whole, r.Run.Reason, stackOf(r.Run)+"repeat it: "+r.Command)
	}
	addMissedFaults(s, r.Run.Lab, r.gaps())
	addUnmet(s, r.Run.Lab, r.Run.Unmet)
	var took time.Duration
	if r.RealTime { // the report of a simulated run stays reproducible
		took = r.Run.History.End
	}
	s.SetDuration(took)
	return s.Write(w)
}

// maxSeedsExplained is the number of seeds that are listed per guarantee; summary.json has all.
const maxSeedsExplained = 5

func junitSet(w io.Writer, _ terminal.Screen, r Set) error {
	set := r.Set
	s := &junit.Suite{Name: fmt.Sprintf("%s seeds %d to %d", set.Lab, set.Seed, set.Seed+uint64(set.Seeds)-1)}
	groups, _ := set.Groups()
	for _, c := range set.Guarantees {
		v, reason, text := newVerdict(c, len(set.Runs), groups), verdictCounts(c), c.Statement
		listed := 0
		for _, l := range set.Runs {
			for _, f := range l.Findings {
				if f.ID == c.ID && f.Verdict == v && !l.Known && listed < maxSeedsExplained {
					listed++
					text += fmt.Sprintf("\nseed %d: %s: %s\nrepeat it: %s", l.Seed, f.Verdict, f.Reason, r.Command(l.Seed))
				}
			}
		}
		addResult(s, set.Lab, c.ID+" "+c.Name, c.Tier, v, reason, text)
	}
	for _, l := range set.Runs {
		if l.Reason != "" {
			v := l.Whole
			if l.Excused || l.Known {
				v = history.NotJudged
			}
			s.Add(set.Lab, fmt.Sprintf("seed %d as a whole", l.Seed), v, l.Reason, "repeat it: "+r.Command(l.Seed))
		}
	}
	addMissedFaults(s, set.Lab, r.gaps())
	addUnmet(s, set.Lab, set.Unmet)
	addKnown(s, set.Lab, groups, len(set.Runs))
	if unknownOrIncomplete(set) {
		s.Add(set.Lab, "the set as a whole", history.Undetermined, set.Reason, labs.SetRule)
	}
	s.SetDuration(r.Took)
	return s.Write(w)
}

func junitCampaign(w io.Writer, _ terminal.Screen, r campaignResult) error {
	s := &junit.Suite{Name: r.title()}
	for _, c := range r.Guarantees {
		text := c.Statement
		for _, g := range r.Groups {
			if g.ID == c.ID && !g.Excused {
				text += "\n" + describeGroup(g, r.Runs) + "\nrepeat it: " + g.Command
			}
		}
		addResult(s, r.Lab, c.ID+" "+c.Name, c.Tier, newVerdict(c, r.Runs, r.Groups), verdictCounts(c), text)
	}
	for _, g := range r.Groups {
		if g.ID == "" && !g.Excused && g.Known == nil {
			s.Add(r.Lab, groupTitle(g), g.Verdict, describeGroup(g, r.Runs), "repeat it: "+g.Command)
		}
	}
	addMissedFaults(s, r.Lab, r.gaps())
	addUnmet(s, r.Lab, r.Unmet)
	addKnown(s, r.Lab, r.Groups, r.Runs)
	if why := r.unknownReason(); why != "" {
		s.Add(r.Lab, "the campaign as a whole", history.Undetermined, why, "")
	}
	s.SetDuration(r.Updated.Sub(r.Started))
	return s.Write(w)
}

func junitRegress(w io.Writer, _ terminal.Screen, r regressionResults) error {
	s := &junit.Suite{Name: "regressions", Time: junit.Seconds(r.took)}
	for _, t := range r.Regressions {
		text := strings.Join(append(t.Operations, "repeat it: "+t.Command), "\n")
		s.Add(t.Lab, t.File+": "+t.Guarantee, t.Verdict, t.Outcome+phrase.Colon(t.Reason), text)
		added := &s.Cases[len(s.Cases)-1]
		added.Time = junit.Seconds(t.Took)
		if t.Verdict == history.Pass { // the power of a file that holds, or the failure of an open file
			added.Output = escape.Text(t.Outcome + phrase.Colon(t.Reason))
		}
	}
	return s.Write(w)
}
