package grading

import (
	"fmt"
	"io"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/grade"
)

// writeJUnit writes a grade as JUnit XML. A guarantee that a task did not judge counts as a failure.
func writeJUnit(w io.Writer, _ terminal.Screen, g *grade.Grade) error {
	version := junit.Property{Name: "lab_version", Value: g.LabVersion}
	s := &junit.Suite{Name: g.Title, Properties: &junit.Properties{All: []junit.Property{version}}}
	for _, t := range g.Tasks {
		for _, e := range t.Earned {
			v := e.Verdict
			if v == history.NotJudged {
				v = history.Fail
			}
			s.Add(t.Name, strings.TrimSpace(e.ID+" "+e.Name), v,
				fmt.Sprintf("%s of %d points: %s", points(e.Points), e.Most, e.Why), feedback(e))
		}
	}
	if g.Note != "" {
		s.Add(g.Assignment, "the submission as a whole", history.NotJudged, g.Note, "")
	}
	return s.Write(w)
}
