// Package grade turns what a student handed in into points. An assignment says which promises of a lab count, under which
// faults and seeds; a promise earns its points only where it was judged and held. The package says what was earned and why,
// and how that looks to a student who is not to learn the secret seeds. It imports no runtime and writes no format: cmd does.
package grade

import (
	"math"

	"faultlab/checker/history"
)

// A Grade is what one submission earned, and all that its author may know of it.
type Grade struct {
	Format     int      `json:"format"`
	Assignment string   `json:"assignment"`
	Title      string   `json:"title"`
	Student    string   `json:"student,omitempty"`
	Points     float64  `json:"points"`
	Most       int      `json:"most"`
	Note       string   `json:"note,omitempty"` // what is to be said of all of it: why it earned nothing, what was left out
	Tasks      []Result `json:"tasks"`

	StudentID  string `json:"student_id,omitempty"`  // see Submission.ID
	LabVersion string `json:"lab_version,omitempty"` // see Grader.Version
}

// A Result is what one task earned.
type Result struct {
	Name       string   `json:"name"`
	Points     float64  `json:"points"`
	Most       int      `json:"most"`
	Done       bool     `json:"done"`
	Note       string   `json:"note,omitempty"` // why it is not done
	Visibility string   `json:"visibility,omitempty"`
	Earned     []Earned `json:"earned"`
}

// An Earned is what one promise earned in a task, or one bug in a hunt.
type Earned struct {
	ID      string          `json:"id"`
	Name    string          `json:"name"`
	About   string          `json:"about"`
	Points  float64         `json:"points"`
	Most    int             `json:"most"`
	Verdict history.Verdict `json:"verdict"`
	Why     string          `json:"why"`
	Repeat  string          `json:"repeat,omitempty"` // what a student types to see it
	Example *Example        `json:"example,omitempty"`
}

// An Example is a small run in which a promise breaks.
type Example struct {
	Words   []string `json:"words"`             // what happened in it
	Picture string   `json:"picture,omitempty"` // the same as SVG
	Plan    string   `json:"plan,omitempty"`    // its faults, as a file for --plan
}

// add sums up.
func (g *Grade) add() {
	g.Points = 0
	for i := range g.Tasks {
		t := &g.Tasks[i]
		t.Points = 0
		for _, e := range t.Earned {
			t.Points += e.Points
		}
		t.Points = cents(t.Points)
		g.Points += t.Points
	}
	g.Points = cents(g.Points)
}

// cents rounds points to hundredths.
func cents(x float64) float64 { return math.Round(x*100) / 100 }

// share is the points for so many runs out of all.
func share(most, held, runs int) float64 { return cents(float64(most) * float64(held) / float64(runs)) }
