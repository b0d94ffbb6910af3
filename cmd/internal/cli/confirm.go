package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nemesis"
)

// This file implements --on of replay and regress, which confirms a failure on a real kernel.

// confirmSeeds limits the runs of a regression on containers. Its own number of seeds suits the simulator's speed.
const confirmSeeds = 5

// confirmFlag adds --on to replay or regress.
func confirmFlag(c *cobra.Command, on *string) {
	c.Flags().StringVar(on, "on", "", "inject the saved faults into `docker` containers, to confirm a failure on a real kernel")
}

func checkConfirmFlag(on string) error {
	if on != "" && on != onDocker {
		return usage.Errorf("--on %s: only docker can replace the saved runtime, or process in lab replay", on)
	}
	return nil
}

// realRuntime returns the runtime that runs the subject of o on a real kernel. It returns "" for a program that runs only
// in the simulator.
func realRuntime(lab labs.Lab, o labs.Options) string {
	switch {
	case !lab.Traits(o).Stdio:
		return onDocker
	case isOrdinary(o.Program[0]):
		return onProcess
	}
	return ""
}

// A confirmation is a run or a regression that has moved from another runtime to containers, or to processes.
type confirmation struct {
	hosts   string   // "containers" or "processes"
	dropped []string // each fault that has no real counterpart, with the reason
}

// dropFaults removes from the plan of o the faults that its new runtime cannot inject.
func dropFaults(lab labs.Lab, o *labs.Options) *confirmation {
	c := &confirmation{hosts: "containers"}
	if o.On == onProcess {
		c.hosts = "processes"
	}
	o.Plan = slices.Clone(o.Plan)
	for i := range o.Plan { // containers do not show their messages, so the recorded times replace the cues
		f := &o.Plan[i]
		f.When, f.Until = nil, nil
	}
	o.Plan = o.Plan.Without(func(i int) bool {
		f := o.Plan[i]
		why := noCounterpart(lab, *o, f)
		if why != "" {
			c.dropped = append(c.dropped, fmt.Sprintf("%s has no real counterpart (%s)", f, why))
		}
		return why != ""
	})
	if o.Plan == nil && !slices.Equal(o.Nemesis, []string{"none"}) {
		c.dropped = []string{"the file lists no faults, and containers may get others than the simulator"}
	}
	return c
}

// noCounterpart returns why the subject of o cannot inject f, or "". It leaves the mistakes of a plan to [preflight].
func noCounterpart(lab labs.Lab, o labs.Options, f nemesis.Fault) string {
	if f.Kind == "clock" && lab.Traits(o).Services {
		// Only a running container shows whether libfaketime works, and a refusal then would end the confirmation.
		return "a container's program may read the kernel's clock; to try the fault, use lab run --on docker"
	}
	o.Plan = nemesis.Schedule{f}
	_, _, err := labs.Plan(lab, o)
	if errors.As(err, new(*labs.Unsupported)) || err != nil && f.Step != nil { // some steps exist only in the simulator
		return strings.TrimPrefix(err.Error(), f.Kind+": ")
	}
	return ""
}

// prepareConfirmation prepares r to run on a real kernel. Faults keep their roles, because other nodes may have them.
func (a *app) prepareConfirmation(ctx context.Context, r *replay, lab labs.Lab, quiet bool) error {
	switch real := realRuntime(lab, r.saved.Options); {
	case real == "":
		return usage.Errorf("--on %s: the program of %s was built for the simulator; "+
			"build a native program, and use lab run --on process", r.on, r.dir)
	case r.on != real:
		return usage.Errorf("--on %s: use --on %s to replay %s on a real kernel", r.on, real, r.dir)
	}
	moved := *r.saved
	moved.Options.On = r.on
	moved.Schedule = slices.DeleteFunc(r.saved.Named(), func(f nemesis.Fault) bool {
		return f.Bin == "" && f.Image == "" // the others run programs, which need the user's consent
	})
	from, runner, err := a.restartable(ctx, r.dir, &moved, lab, r.hostAccess, quiet)
	if err != nil {
		return err
	}
	r.lab, r.options = runner, from.Again()
	r.options.Plan = r.saved.Named()
	r.confirmation = dropFaults(r.lab, &r.options)
	_, err = preflight(r.lab, r.options)
	return err
}

// judge changes the verdict pass to unknown if a fault was dropped.
func (c *confirmation) judge(run *labs.Run) {
	if len(c.dropped) > 0 {
		faults := phrase.Count(len(c.dropped), "saved fault")
		run.RuleOutPass("nothing failed, but " + c.hosts + " could not inject " + faults)
	}
}

// compare returns a note that compares a run on a real kernel with the saved run.
func (c *confirmation) compare(saved, run *labs.Run) string {
	switch {
	case !saved.Failed():
		return "the saved run did not fail, so there is no failure to confirm"
	case run.Verdict != history.Fail:
		return "not confirmed; real timing differs, so this run does not show that the bug is absent"
	}
	before, now := saved.Signatures(), run.Signatures()
	for _, signature := range before {
		if len(labs.Known{{Signature: signature}}.New(now)) < len(now) {
			return "confirmed on " + c.hosts + ": " + signature
		}
	}
	return fmt.Sprintf("the failure differs: %s show %s, and the saved run has %s",
		c.hosts, strings.Join(now, ", "), strings.Join(before, ", "))
}

// savedOnContainers reports whether the regression runs on containers even without --on.
func (r *regressionRun) savedOnContainers(lab labs.Lab) bool {
	own, _ := r.flags("", nil) // options reports the error
	if own.Given("on") {
		return own.On == onDocker
	}
	return len(r.Compose) > 0 || own.Image != "" || lab.System.Server != nil
}

// judgeRegression adds the dropped faults to a result. A regression does not hold if it lacked a fault, or if its bug is
// known to be open.
func (c *confirmation) judgeRegression(t *regression.Result) {
	switch dropped := strings.Join(c.dropped, "; "); {
	case t.Outcome == regression.Holds && dropped != "", t.Outcome == regression.HoldsNow:
		t.Verdict, t.Outcome = history.Undetermined, regression.TestsNothing
		t.Reason = cmp.Or(dropped, "the open bug was not confirmed on containers")
	case dropped != "":
		t.Reason += "; " + dropped
	}
}
