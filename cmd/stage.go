package cmd

import (
	"slices"

	"github.com/spf13/cobra"

	"faultlab/labs"
)

// stageFlag adds --stage to a command that takes a lab.
func stageFlag(c *cobra.Command, stage *int) {
	c.Flags().IntVar(stage, "stage", 0, "use stage `N` of the lab's course project (lab list stages)")
}

// chosenStage returns the stage that --stage selects, or the lab itself if the flag is absent.
func chosenStage(c *cobra.Command, lab labs.Lab, n int) (labs.Lab, error) {
	if !c.Flags().Changed("stage") {
		return lab, nil
	}
	stage, err := lab.Stage(n)
	if err != nil {
		return stage, badly("--stage %d: %w (lab list stages)", n, err)
	}
	return stage, nil
}

// stageNamed returns the design and the number of the stage with this name. The number is 0 if no stage has the name.
func (a *app) stageNamed(name string) (design labs.Lab, n int) {
	for _, l := range a.labs {
		if i := slices.IndexFunc(l.Stages, func(s labs.Lab) bool { return s.Name == name }); i >= 0 {
			return l, i + 1
		}
	}
	return labs.Lab{}, 0
}
