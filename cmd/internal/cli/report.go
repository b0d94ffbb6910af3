package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/store"
)

func (a *app) reportCommand() *cobra.Command {
	st := store.Store{}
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
			dir, err := st.Find(args)
			if err != nil {
				return err
			}
			_, stop := memory.Pace(1, memory.Generous)
			defer stop()
			run, lab, origin, err := a.loadInterruptibly(c.Context(), dir)
			if err != nil {
				return err
			}
			path, err := store.RegenerateReport(dir, run, origin.Build, a.replayLine(lab, dir))
			if err != nil {
				return err
			}
			_, err = fmt.Fprintln(a.out, path)
			return err
		},
	}
	c.Flags().StringVar(&st.Dir, "store", defaultStore, "the `folder` in which to look for the last run")
	return c
}
