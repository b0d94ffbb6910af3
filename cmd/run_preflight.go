package cmd

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim"
)

// This file has the checks of a run that need no running nodes.

// preflight returns an error if the faults that the user named or planned cannot work with this lab, topology and
// runtime. It builds and starts nothing. ignored has a sentence for each thing that the user wrote and that has no
// effect.
func preflight(lab labs.Lab, o labs.Options) (ignored []string, err error) {
	if o.Plan == nil && slices.Contains([]string{"all", "swarm", "none"}, strings.Join(o.Nemesis, ",")) {
		return nil, nil // the lab's own faults are skipped where they cannot work
	}
	s, ignored, err := dryPlan(lab, o)
	if err != nil {
		return nil, err
	}
	p, err := runtimeOf(lab, o)
	if err != nil {
		return nil, err
	}
	for _, f := range s {
		if f.Kind != "upgrade" || f.Bin == "" || lab.Description != nil { // a compose file upgrades to an image
			continue
		}
		switch {
		case len(o.Program) > 0 && gosim.IsProgram(o.Program[0]):
			err = gosim.Check(f.Bin)
		case p.runnable != nil:
			err = p.runnable(f.Bin)
		default:
			_, err = os.Stat(f.Bin)
		}
		if err != nil {
			return nil, usage.Errorf("upgrade:bin: %w", err)
		}
	}
	return ignored, nil
}

// dryPlan returns the faults of a run, as labs.Plan does, without starting a process or a container.
func dryPlan(lab labs.Lab, o labs.Options) (s nemesis.Schedule, skipped []string, err error) {
	p, err := runtimeOf(lab, o)
	if err != nil {
		return nil, nil, err
	}
	if o.Start = p.starter(o.Program); p.real || lab.Description != nil { // the type of a cluster shows which faults it supports
		o.Start = func(nodes.Spec) (labs.Cluster, error) { return p.prototype(o.Program), nil }
	}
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
