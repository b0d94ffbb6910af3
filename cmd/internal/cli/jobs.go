package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/internal/pool"
)

// maxJobs is the limit of --jobs.
const maxJobs = 1024

// jobsFlag adds --jobs to a command that does parallel runs. The value reaches them through the command's context.
func jobsFlag(c *cobra.Command, jobs *int) {
	c.Flags().IntVar(jobs, "jobs", 0, "simulate up to `N` runs at a time (default: the number of CPUs)")
}

// providePool validates --jobs, and gives a command the pool for its parallel runs.
func (a *app) providePool(c *cobra.Command) error {
	jobs, _ := c.Flags().GetInt("jobs") // 0 if the command has no such flag
	if c.Flags().Changed("jobs") && (jobs < 1 || jobs > maxJobs) {
		return usage.Errorf("--jobs %d: it must be from 1 to %d", jobs, maxJobs)
	}
	c.SetContext(pool.With(c.Context(), &pool.Pool{Jobs: jobs, Fits: new(memory.Meter).Fits, Throttled: a.throttled}))
	return nil
}

// throttled says that the pool has lowered its parallelism. The message replaces any progress line.
func (a *app) throttled(jobs int) {
	text := "lab: memory is running out; continuing with " + plural.Count(jobs, "run") + " at a time"
	if a.progress {
		text = terminal.Overwrite(text)
	}
	fmt.Fprintln(a.err, text)
}

// errRealTimeJobs refuses --jobs above 1 for a subject that runs in real time.
func errRealTimeJobs(jobs int) error {
	return usage.Errorf("--jobs %d needs the simulator: runs in real time would disturb each other", jobs)
}
