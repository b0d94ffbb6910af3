package grading

import (
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/grade"
)

func TestOnlyAGradeWithoutPointsIsShortenedToOneScreen(t *testing.T) {
	task := grade.Result{Name: "kills", Done: true, Earned: []grade.Earned{
		{ID: "F1", Verdict: history.Undetermined, Why: "no request was served"},
		{
			ID: "R1", Verdict: history.Fail, Repeat: "lab run" + strings.Repeat(" 'a b c d e f'", 12),
			Example: &grade.Example{Words: append(slices.Repeat([]string{"a request"}, 20), "the cause")},
		},
	}}
	for _, points := range []float64{0, 1} {
		var out strings.Builder
		writeText(&out, terminal.Screen{Width: 80}, &grade.Grade{Points: points, Tasks: slices.Repeat([]grade.Result{task}, 9)})
		lines := strings.Split(out.String(), "\n")
		wide := slices.ContainsFunc(lines, func(line string) bool { return len(line) > 80 })
		if strings.Count(out.String(), "'a b c d e f'")%12 != 0 {
			t.Errorf("a quoted argument is split:\n%s", &out)
		}
		if wide || len(lines) <= 24 != (points == 0) || !strings.Contains(out.String(), "the cause") {
			t.Errorf("with %v points:\n%s", points, &out)
		}
	}
}
