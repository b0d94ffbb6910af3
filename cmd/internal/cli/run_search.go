package cli

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

// searchFlags are flags of lab run that steer a multi-seed run, and change none of its runs.
type searchFlags struct {
	jobs  int
	known []string // regression files and their folders
}

func (f *searchFlags) flags(c *cobra.Command) {
	jobsFlag(c, &f.jobs)
	c.Flags().StringArrayVar(&f.known, "known", nil,
		"list the failures of the open regressions in this file or `folder` as known, and fail only on new ones")
}

// apply validates the flags, and stores them in o.
func (f searchFlags) apply(c *cobra.Command, lab labs.Lab, o *labs.Options) error {
	switch {
	case f.jobs > 0 && c.Flags().Changed("workers"):
		return usage.Errorf("--jobs cannot be used with --workers: each worker uses its own CPUs")
	case f.jobs > 1 && o.Real:
		return errRealTimeJobs(f.jobs)
	}
	o.Set.Jobs = f.jobs
	return interruptible(c.Context(), func() (err error) {
		o.Known, err = knownFailures(f.known, lab, *o, c.ErrOrStderr())
		return err
	})
}

// knownFailures returns the failures that the open regressions under paths expect of the system under test.
func knownFailures(paths []string, lab labs.Lab, o labs.Options, notes io.Writer) (known labs.Known, err error) {
	names, err := regression.Find(paths)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		file, err := regression.Read(name)
		if err != nil {
			return nil, err
		}
		if file.Lab != lab.Name || file.Open == "" {
			continue
		}
		if other := file.OtherSubject(name, lab, o); other != "" {
			fmt.Fprintf(notes, "lab: --known skips %s, which is for another %s\n", escape.Line(name), other)
		} else if file.Known(name) == nil {
			fmt.Fprintf(notes, "lab: "+excusesNothing+"\n", escape.Line(name))
		} else {
			known = append(known, file.Known(name)...)
		}
	}
	return known, nil
}
