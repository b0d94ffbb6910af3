package grading

import (
	"fmt"
	"html"
	"io"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/grade"
)

// gradescopeResults is results.json as defined by Gradescope's "Autograder Specifications". There is no leaderboard,
// and students do not see the grader's standard output.
type gradescopeResults struct {
	Output           string            `json:"output,omitempty"`
	OutputFormat     string            `json:"output_format"`
	StdoutVisibility string            `json:"stdout_visibility"`
	Tests            []gradescopeTest  `json:"tests"`
	ExtraData        map[string]string `json:"extra_data"`
}

type gradescopeTest struct {
	Score        float64 `json:"score"`
	MaxScore     float64 `json:"max_score"`
	Status       string  `json:"status"`
	Name         string  `json:"name"`
	NameFormat   string  `json:"name_format"`
	Number       string  `json:"number"`
	Output       string  `json:"output"`
	OutputFormat string  `json:"output_format"`
	Visibility   string  `json:"visibility"`
}

// writeGradescope writes one test for each guarantee of each task. A picture needs HTML, which Gradescope sanitizes;
// the text remains if the picture is removed.
func writeGradescope(w io.Writer, _ terminal.Screen, g *grade.Grade) error {
	r := gradescopeResults{Output: escape.Text(notes(g)), OutputFormat: "text", StdoutVisibility: "hidden",
		Tests: []gradescopeTest{}}
	r.ExtraData = map[string]string{"lab_version": g.LabVersion}
	for i, t := range g.Tasks {
		for k, e := range t.Earned {
			x := gradescopeTest{
				Score: e.Points, MaxScore: float64(e.Most), Status: "failed",
				Name: t.Name + ": " + e.ID, NameFormat: "text", Number: fmt.Sprintf("%d.%d", i+1, k+1),
				Output: feedback(e), OutputFormat: "text", Visibility: t.Visibility,
			}
			if e.Name != e.ID {
				x.Name += " " + e.Name
			}
			if e.Verdict == history.Pass {
				x.Status = "passed"
			}
			if e.Example != nil && e.Example.Picture != "" {
				x.Output = fmt.Sprintf("<pre>%s</pre>\n<img alt=\"the operations that show the violation\" src=\"%s\">",
					html.EscapeString(x.Output), dataURI(e.Example.Picture))
				x.OutputFormat = "html"
			}
			r.Tests = append(r.Tests, x)
		}
	}
	return writeJSON(w, r)
}
