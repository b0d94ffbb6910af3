package cmd

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"faultlab/labs"
	"faultlab/labs/report"
)

func (a *app) reportCommand() *cobra.Command {
	st := store{}
	c := &cobra.Command{
		Use:   "report [RUN]",
		Short: "Regenerate the HTML report of a saved run",
		Long: `report judges a saved run from its files, regenerates its report.html, and prints the path of
that file. RUN is a run folder; the default is the last run.`,
		Example: `  lab report
  lab report store/LAB/20260102T150405Z-7`,
		Args:              atMost(1, "one run folder"),
		ValidArgsFunction: completeFolders,
		RunE: func(c *cobra.Command, args []string) error {
			dir, err := st.find(args)
			if err != nil {
				return err
			}
			run, lab, origin, err := a.loadPromptly(c.Context(), dir)
			if err != nil {
				return err
			}
			path, err := a.rewriteReport(dir, run, lab, origin.Build)
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(a.out, path)
			return err
		},
	}
	c.Flags().StringVar(&st.dir, "store", defaultStore, "the `folder` in which to look for the last run")
	return c
}

// rewriteReport writes report.html of the run that is saved in dir again, and returns its path. build made the run.
func (a *app) rewriteReport(dir string, run *labs.Run, lab labs.Lab, build string) (string, error) {
	_, missing := os.Stat(filepath.Join(dir, labs.MergedLogFile))
	st := store{build: build, omitMergedLog: missing != nil, explanation: report.ExplanationIn(dir)}
	st.command = func(uint64, ...uint64) string { return a.replayLine(lab, dir) }
	if err := run.Draw(dir); err != nil {
		return "", badly("cannot write the pictures of %s: %w", dir, cause(err))
	}
	path, err := labs.Report(dir, st.page(run))
	if err != nil {
		return "", badly("cannot write the report of %s: %w", dir, cause(err))
	}
	return path, nil
}
