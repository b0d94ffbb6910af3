// Package grade scores student submissions. An assignment says which guarantees of a lab count, under which faults and seeds. A
// guarantee earns its points only if it was judged and held. The package computes the points and their reasons, in a form that
// does not reveal the secret seeds. It starts no runtime and writes no output format; package cmd does.
package grade

import (
	"math"

	"faultlab/checker/history"
)

// A Grade is the score of one submission, with all the feedback that its author may see.
type Grade struct {
	Format     int      `json:"format"`
	Assignment string   `json:"assignment"`
	Title      string   `json:"title"`
	Student    string   `json:"student,omitempty"`
	Points     float64  `json:"points"`
	Most       int      `json:"most"`
	Note       string   `json:"note,omitempty"` // a remark on the whole grade, such as why it is 0
	Tasks      []Result `json:"tasks"`

	StudentID  string `json:"student_id,omitempty"`  // see Submission.ID
	LabVersion string `json:"lab_version,omitempty"` // see Grader.Version

	// Notice says that files of the submission were ignored, or that it ran as processes.
	Notice string `json:"notice,omitempty"`

	// Resembles says which public solution the submission seems to copy. It is for the teacher, and changes no points.
	Resembles string `json:"resembles,omitempty"`
}

// A Result is the score of one task.
type Result struct {
	Name       string   `json:"name"`
	Points     float64  `json:"points"`
	Most       int      `json:"most"`
	Done       bool     `json:"done"`           // always true, because an incomplete grade is never returned
	Note       string   `json:"note,omitempty"` // why it was skipped
	Visibility string   `json:"visibility,omitempty"`
	Earned     []Earned `json:"earned"`
}

// An Earned is the score for one guarantee in a task, or for one bug in a bug-hunting assignment ([Hunt]).
type Earned struct {
	ID      string          `json:"id"`
	Name    string          `json:"name"`
	About   string          `json:"about"`
	Points  float64         `json:"points"`
	Most    int             `json:"most"`
	Verdict history.Verdict `json:"verdict"`
	Why     string          `json:"why"`
	Example *Example        `json:"example,omitempty"`
	// Repeat is a shell command that builds the submission in its folder and repeats the example. It is "" if the example's
	// run is saved.
	Repeat  string `json:"repeat,omitempty"`
	Explain string `json:"explain,omitempty"` // the command that explains the saved run, or else the run of Repeat

	Expected string `json:"expected,omitempty"` // the statement of the guarantee that cost the points
	Seen     string `json:"seen,omitempty"`     // the kinds of request and fault in the run that cost the points
	// Try is a command that searches for the failure, if no command is known to reproduce it.
	Try string `json:"try,omitempty"`
}

// An Example is a run that violates a guarantee, or cannot judge it.
type Example struct {
	Words   []string `json:"words"`             // the run as lines of text
	Picture string   `json:"picture,omitempty"` // the run as SVG
	Plan    string   `json:"plan,omitempty"`    // its faults, as a file for --plan
}

// add recomputes the points of each task and of the whole grade.
func (g *Grade) add() {
	g.Points = 0
	for i := range g.Tasks {
		t := &g.Tasks[i]
		t.Points = 0
		for _, e := range t.Earned {
			t.Points += e.Points
		}
		t.Points = roundPoints(t.Points)
		g.Points += t.Points
	}
	g.Points = roundPoints(g.Points)
}

// roundPoints rounds points to hundredths.
func roundPoints(x float64) float64 { return math.Round(x*100) / 100 }

// share returns most*held/runs, rounded to hundredths. The parameter most is the maximum number of points.
func share(most, held, runs int) float64 {
	return roundPoints(float64(most) * float64(held) / float64(runs))
}
