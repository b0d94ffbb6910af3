package grading

import (
	"cmp"
	"io"
	"math"
	"os"
	"strings"
	"time"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs/grade"
)

// classroom50Result is Classroom 50's result.json (schemas/result-v1.schema.json in that project). Its runner
// overwrites the owner, the type and the time of the submission.
type classroom50Result struct {
	Schema         string            `json:"schema"`
	Classroom      string            `json:"classroom"`
	Assignment     string            `json:"assignment"`
	AssignmentType string            `json:"assignment_type"`
	Owner          string            `json:"owner"`
	Submission     string            `json:"submission"`
	Commit         string            `json:"commit"`
	Release        string            `json:"release"`
	Review         string            `json:"review"`
	Datetime       string            `json:"datetime"`
	Score          int               `json:"score"`
	MaxScore       int               `json:"max-score"`
	Tests          []classroom50Test `json:"tests"`
}

type classroom50Test struct {
	Name     string `json:"test-name"`
	Passed   bool   `json:"passed"`
	Score    int    `json:"score"`
	MaxScore int    `json:"max-score"`
	Output   string `json:"output,omitempty"`
}

// checkClassroom50 returns an error that lists the missing environment variables, if any, that Classroom 50's runner
// sets.
func checkClassroom50() error {
	var missing []string
	for _, name := range []string{"CLASSROOM", "ASSIGNMENT", "SUBMISSION_TAG", "COMMIT_URL", "RELEASE_URL"} {
		if os.Getenv(name) == "" {
			missing = append(missing, name)
		}
	}
	if cmp.Or(os.Getenv("OWNER"), os.Getenv("USERNAME")) == "" {
		missing = append(missing, "OWNER")
	}
	if len(missing) > 0 {
		return usage.Errorf("--format classroom50 works only in Classroom 50's runner: "+
			"these environment variables are missing: %s", strings.Join(missing, ", "))
	}
	return nil
}

// writeClassroom50 writes one test for each guarantee of each task. Classroom 50 has integer scores, so points are
// rounded down.
func writeClassroom50(w io.Writer, _ terminal.Screen, g *grade.Grade) error {
	kind := os.Getenv("ASSIGNMENT_TYPE")
	if kind != "group" && kind != "team" {
		kind = "individual"
	}
	r := classroom50Result{
		Schema:         "classroom50/result/v1",
		Classroom:      os.Getenv("CLASSROOM"),
		Assignment:     os.Getenv("ASSIGNMENT"),
		AssignmentType: kind,
		Owner:          cmp.Or(os.Getenv("OWNER"), os.Getenv("USERNAME")),
		Submission:     os.Getenv("SUBMISSION_TAG"),
		Commit:         os.Getenv("COMMIT_URL"),
		Release:        os.Getenv("RELEASE_URL"),
		Review:         cmp.Or(os.Getenv("REVIEW_URL"), os.Getenv("COMMIT_URL")),
		Datetime:       time.Now().UTC().Format("2006-01-02T15:04:05Z"),
		Tests:          []classroom50Test{},
	}
	for _, t := range g.Tasks {
		for _, e := range t.Earned {
			x := classroom50Test{
				Name: t.Name + ": " + e.ID, Score: int(math.Floor(e.Points)), MaxScore: e.Most, Output: feedback(e),
			}
			x.Passed = x.Score == x.MaxScore && e.Points > 0
			if t.Visibility != grade.Visibilities[0] { // anyone with access to the repository sees the output at once
				x.Output = ""
			}
			r.Score, r.MaxScore = r.Score+x.Score, r.MaxScore+x.MaxScore
			r.Tests = append(r.Tests, x)
		}
	}
	if notes(g) != "" && len(r.Tests) > 0 {
		r.Tests[0].Output = strings.TrimSpace(escape.Text(notes(g)) + "\n" + r.Tests[0].Output)
	}
	if g.LabVersion != "" && len(r.Tests) > 0 { // the schema has no field for it
		last := &r.Tests[len(r.Tests)-1]
		last.Output = strings.TrimSpace(last.Output + "\n" + gradedBy(g))
	}
	return writeJSON(w, r)
}
