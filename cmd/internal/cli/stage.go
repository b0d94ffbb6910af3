package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

// stageFlag adds --stage to a command that takes a lab.
func stageFlag(c *cobra.Command, stage *int) {
	c.Flags().IntVar(stage, "stage", 0, "use stage `N` of the lab's course project (lab list stages)")
}

// offer adds labs to the program. A lab that consists only of stages stays out of the lists of labs that can run.
func (a *app) offer(all ...labs.Lab) {
	for _, l := range all {
		if l.Topology == nil && len(l.Internal.Stages) > 0 {
			a.projects = append(a.projects, l)
		} else {
			a.labs = append(a.labs, l)
		}
	}
}

// project finds a lab that consists only of stages.
func (a *app) project(name string) (labs.Lab, bool) {
	if i := slices.IndexFunc(a.projects, func(l labs.Lab) bool { return l.Name == name }); i >= 0 {
		return a.projects[i], true
	}
	return labs.Lab{}, false
}

// labForStage is like lab, but also finds a project if the caller goes on to select a stage other than 0.
func (a *app) labForStage(name string, stage int) (labs.Lab, error) {
	if project, ok := a.project(name); ok && stage != 0 {
		return project, nil
	}
	return a.lab(name)
}

// chosenStage returns the stage that --stage selects, or the lab itself if the flag is absent.
func chosenStage(c *cobra.Command, lab labs.Lab, n int) (labs.Lab, error) {
	if !c.Flags().Changed("stage") {
		return lab, nil
	}
	stage, err := lab.Stage(n)
	if err != nil {
		return stage, usage.Errorf("--stage %d: %w (lab list stages)", n, err)
	}
	return stage, nil
}

// checkStageProgram returns an error if the lab is a stage of a course project and the flags name no program that can
// run as the stage's nodes.
func (a *app) checkStageProgram(lab labs.Lab, f runFlags) error {
	switch _, n := a.stageNamed(lab.Name); {
	case n > 0 && f.Image != "":
		return usage.Errorf("a stage cannot run an --image: " +
			"containers get no layout request\nName a program with --bin instead.")
	case n > 0 && f.Bin == "":
		return usage.Errorf("a stage runs your own node: name it with --bin\n" +
			"(lab course new DIR writes handouts, starters and solutions)")
	}
	return nil
}

// stageNamed returns the design and the number of the stage with this name. The number is 0 if no stage has the name.
func (a *app) stageNamed(name string) (design labs.Lab, n int) {
	for _, l := range slices.Concat(a.labs, a.projects) {
		if i := slices.IndexFunc(l.Internal.Stages, func(s labs.Lab) bool { return s.Name == name }); i >= 0 {
			return l, i + 1
		}
	}
	return labs.Lab{}, 0
}

// listStages prints the stages of each course project.
func (a *app) listStages(p *terminal.Printer) {
	for _, l := range slices.Concat(a.labs, a.projects) {
		if len(l.Internal.Stages) == 0 {
			continue
		}
		if p.Lines > 0 {
			p.Line("")
		}
		p.Line(fmt.Sprintf("%s run %s --stage N --bin PROGRAM", a.program(), l.Name))
		var rows []terminal.Entry
		for i, s := range l.Internal.Stages {
			rows = append(rows, terminal.Entry{Name: fmt.Sprint("  ", i+1), About: s.About})
		}
		p.Entries(rows)
	}
}
