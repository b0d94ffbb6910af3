package cli

import (
	"context"
	"errors"
	"slices"
	"strings"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nemesis"
)

// This file has the checks of a run that need no running nodes.

// preflight returns an error if the faults that the user named or planned cannot work with this lab, topology and
// runtime. It builds and starts nothing. ignored has a sentence for each thing that the user wrote and that has no
// effect.
func preflight(lab labs.Lab, o labs.Options) (ignored []string, err error) {
	if o.Plan == nil && slices.Contains([]string{"all", "swarm", "timed", "none"}, strings.Join(o.Nemesis, ",")) {
		return nil, nil // the lab's own faults are skipped where they cannot work
	}
	s, ignored, err := dryPlan(lab, o)
	if err != nil {
		return nil, err
	}
	for _, f := range s {
		if f.Kind != "upgrade" || f.Bin == "" {
			continue
		}
		if err := subjectOf(o).checkProgram(f.Bin); err != nil {
			return nil, usage.Errorf("upgrade:bin: %w", err)
		}
	}
	return ignored, nil
}

// dryPlan returns the faults of a run. A returned error carries an exit status.
func dryPlan(lab labs.Lab, o labs.Options) (s nemesis.Schedule, skipped []string, err error) {
	s, skipped, err = labs.Plan(lab, o)
	return s, skipped, withStatus(err)
}

// interruptible calls the function do, which must not write files or start processes. If ctx is done and the function
// does not return soon, interruptible returns an error and leaves the function running. The caller must then not use
// any data that the function modifies.
func interruptible(ctx context.Context, do func() error) error {
	var result error
	err := new(limits).within(ctx, func(context.Context) {
		defer labs.Recover(&result)
		result = do()
	})
	if err != nil {
		return errInterrupted()
	}
	return result
}

func errInterrupted() error {
	return &statusError{Unknown, errors.New("interrupted; nothing was written")}
}
