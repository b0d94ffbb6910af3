// Package junit writes verdicts as JUnit XML, which CI systems read.
package junit

import (
	"encoding/xml"
	"io"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
)

// A Suite is the root element of a report. [Suite.Add] keeps its counts up to date.
type Suite struct {
	XMLName    xml.Name    `xml:"testsuite"`
	Name       string      `xml:"name,attr"`
	Tests      int         `xml:"tests,attr"`
	Failures   int         `xml:"failures,attr"`
	Errors     int         `xml:"errors,attr"`
	Skipped    int         `xml:"skipped,attr"`
	Time       string      `xml:"time,attr,omitempty"` // seconds
	Properties *Properties `xml:"properties"`
	Cases      []Case      `xml:"testcase"`
}

// Properties holds the metadata of a suite.
type Properties struct {
	All []Property `xml:"property"`
}

// A Property is one named value.
type Property struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

// A Case is one test case. It has passed if it has no failure and no error, and was not skipped.
type Case struct {
	Class   string  `xml:"classname,attr"`
	Name    string  `xml:"name,attr"`
	Time    string  `xml:"time,attr,omitempty"`
	Failure *Detail `xml:"failure"`
	Error   *Detail `xml:"error"`
	Skipped *Detail `xml:"skipped"`
	Output  string  `xml:"system-out,omitempty"`
}

// A Detail explains why a case did not pass.
type Detail struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

// Add adds a test case. An unknown verdict is an error, and a case that was not judged is skipped. The text of the case
// starts with the reason, because some readers ignore the message attribute if there is text.
func (s *Suite) Add(class, name string, v history.Verdict, reason, text string) {
	if reason != "" {
		text = strings.TrimSpace(reason + "\n" + text)
	}
	c := Case{Class: escape.Line(class), Name: escape.Line(name)}
	why := &Detail{escape.Text(reason), escape.Text(text)}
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

// SetDuration sets the time of the suite. One run judges all guarantees, so each case gets an equal share; readers add
// up the cases.
func (s *Suite) SetDuration(took time.Duration) {
	s.Time = Seconds(took)
	for i := range s.Cases {
		s.Cases[i].Time = Seconds(took / time.Duration(len(s.Cases)))
	}
}

// Seconds formats a duration for a time attribute.
func Seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) }

// Write writes the suite as an XML document.
func (s *Suite) Write(w io.Writer) error {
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
