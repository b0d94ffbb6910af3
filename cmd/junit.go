package cmd

import (
	"encoding/xml"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
)

// junitFormat prints JUnit XML, with one test case per guarantee. An unknown result is an error. A guarantee that was not judged
// is skipped, and so is an excused run of a set.
var junitFormat = format{name: "junit", about: "JUnit XML with a test case for each guarantee and check", alone: true, run: junitRun, set: junitSet, regress: junitRegress, campaign: junitCampaign}

type junitSuite struct {
	XMLName    xml.Name         `xml:"testsuite"`
	Name       string           `xml:"name,attr"`
	Tests      int              `xml:"tests,attr"`
	Failures   int              `xml:"failures,attr"`
	Errors     int              `xml:"errors,attr"`
	Skipped    int              `xml:"skipped,attr"`
	Time       string           `xml:"time,attr,omitempty"` // seconds
	Properties *junitProperties `xml:"properties"`
	Cases      []junitCase      `xml:"testcase"`
}

type junitProperties struct {
	All []junitProperty `xml:"property"`
}

type junitProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type junitCase struct {
	Class   string    `xml:"classname,attr"`
	Name    string    `xml:"name,attr"`
	Time    string    `xml:"time,attr,omitempty"`
	Failure *junitWhy `xml:"failure"`
	Error   *junitWhy `xml:"error"`
	Skipped *junitWhy `xml:"skipped"`
}

type junitWhy struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// add adds a test case. Its text starts with the reason, because some readers ignore the message attribute if there is text.
func (s *junitSuite) add(class, name string, v history.Verdict, reason, text string) {
	if reason != "" {
		text = strings.TrimSpace(reason + "\n" + text)
	}
	c := junitCase{Class: escape.Line(class), Name: escape.Line(name)}
	why := &junitWhy{escape.Text(reason), escape.Text(text)}
	s.Tests++
	switch v {
	case history.Fail:
		c.Failure = why
		s.Failures++
	case history.Undetermined:
		c.Error = why
		s.Errors++
	case history.NotJudged:
		c.Skipped = why
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

// addResult adds the case of a guarantee or check. An advisory check that did not pass is skipped.
func (s *junitSuite) addResult(class, name string, tier labs.Tier, v history.Verdict, reason, text string) {
	if tier == labs.TierAdvisory && v > history.Pass {
		v, reason = history.NotJudged, "advisory, "+v.String()+": "+reason
	}
	s.add(class, name, v, reason, text)
}

// lasted sets the time of the suite. One run judges all guarantees, so each case gets an equal share; readers add up the cases.
func (s *junitSuite) lasted(took time.Duration) {
	s.Time = seconds(took)
	for i := range s.Cases {
		s.Cases[i].Time = seconds(took / time.Duration(len(s.Cases)))
	}
}

func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

func (s *junitSuite) write(w io.Writer) error {
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	e := xml.NewEncoder(w)
	e.Indent("", "  ")
	if err := e.Encode(s); err != nil {
		return err
	}
	_, err := io.WriteString(w, "\n")
	return err
}

func junitRun(w io.Writer, _ screen, r shown) error {
	s := &junitSuite{Name: fmt.Sprintf("%s seed %d", r.run.Lab, r.run.Options.Seed)}
	for _, j := range r.run.Judged {
		s.addResult(r.run.Lab, j.ID+" "+j.Name, j.Tier, j.Verdict, j.Reason, j.Statement+"\nrepeat it: "+r.command)
	}
	if r.run.Reason != "" {
		s.add(r.run.Lab, "the run as a whole", r.run.Whole, r.run.Reason, stackOf(r.run)+"repeat it: "+r.command)
	}
	if where, err := placeOf(r.lab, r.run.Options); err == nil && where.real { // a simulated run stays reproducible
		r.took = r.run.History.End
	}
	s.lasted(r.took)
	return s.write(w)
}

// seedsTold is the number of seeds that are listed per guarantee; summary.json has all.
const seedsTold = 5

func junitSet(w io.Writer, _ screen, r shownSet) error {
	set := r.set
	s := &junitSuite{Name: fmt.Sprintf("%s seeds %d to %d", set.Lab, set.Seed, set.Seed+uint64(set.Seeds)-1)}
	for _, c := range set.Guarantees {
		v, reason, text := c.Verdict(len(set.Runs)), counted(c), c.Statement
		told := 0
		for _, l := range set.Runs {
			for _, f := range l.Findings {
				if f.ID == c.ID && f.Verdict == v && told < seedsTold {
					told++
					text += fmt.Sprintf("\nseed %d: %s: %s\nrepeat it: %s", l.Seed, f.Verdict, f.Reason, r.command(l.Seed))
				}
			}
		}
		s.addResult(set.Lab, c.ID+" "+c.Name, c.Tier, v, reason, text)
	}
	for _, l := range set.Runs {
		if l.Reason != "" {
			v := l.Whole
			if l.Excused {
				v = history.NotJudged
			}
			s.add(set.Lab, fmt.Sprintf("seed %d as a whole", l.Seed), v, l.Reason, "repeat it: "+r.command(l.Seed))
		}
	}
	if set.Reason != "" {
		s.add(set.Lab, "the set as a whole", history.Undetermined, set.Reason, labs.SetRule)
	}
	s.lasted(r.took)
	return s.write(w)
}
