package regression

import (
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
)

// Comment returns the comment lines for a run's regression file. They describe the violation of the guarantee with the
// given id, or the first violation if id is "". They list the violation's operations and the faults on a common
// timeline.
func Comment(run *labs.Run, lab labs.Lab, id string) []string {
	lines := violationLines(run, lab, id)
	for _, fault := range run.CitedFaults(5) {
		lines = append(lines, escape.Text(fault))
	}
	if note := lab.PlanNote(run.Schedule); note != "" {
		lines = append(lines, note)
	}
	return lines
}

// violationLines returns the reason for a violation and the operations that show it, for the comment of a regression
// file. The lines are escaped, because YAML forbids control characters even in comments.
func violationLines(run *labs.Run, lab labs.Lab, id string) []string {
	lines := []string{run.Reason}
	for _, j := range run.Violations() {
		if id == "" || j.ID == id {
			lines = append([]string{j.ID + " " + j.Name + ": " + j.Reason}, run.Cited(lab.System, j.Result, 5)...)
			break
		}
	}
	for i, line := range lines {
		lines[i] = escape.Text(line)
	}
	return lines
}
