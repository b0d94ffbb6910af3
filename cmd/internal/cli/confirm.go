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
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/nemesis"
)

// This file implements --on of replay and regress, which confirms a failure on a real kernel, or takes it to the
// simulator.

// confirmSeeds limits the runs of a regression on containers. Its own number of seeds suits the simulator's speed.
const confirmSeeds = 5

// confirmFlag adds --on to replay or regress.
func confirmFlag(c *cobra.Command, on *string) {
	c.Flags().StringVar(on, "on", "", "inject the saved faults on another `runtime`: docker, to confirm a failure on a real "+
		"kernel, or sim, to study a real-time failure of a built-in design")
}

func checkConfirmFlag(on string) error {
	if on != "" && on != onDocker && on != onSim {
		return usage.Errorf("--on %s: only docker or sim can replace the saved runtime, or process in lab replay", on)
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

// movesToSimulator reports whether o runs the built-in nodes of a lab in real time. The simulator runs the same nodes.
func movesToSimulator(lab labs.Lab, o labs.Options) bool {
	t := lab.Traits(o)
	return !t.Deterministic && !t.UserCode() && lab.System.Server == nil
}

func errNotBuiltIn() error {
	return usage.Errorf("--on sim: only the nodes of a built-in design can move to the simulator; " +
		"for your own program or compose file, use lab run --on sim")
}

const simulatorHosts = "the simulator"

// A confirmation is a run or a regression that has moved to another runtime.
type confirmation struct {
	hosts   string   // "containers", "processes" or simulatorHosts
	dropped []string // each fault that has no counterpart there, with the reason
}

// dropFaults removes from the plan of o the faults that its new runtime cannot inject.
func dropFaults(lab labs.Lab, o *labs.Options) *confirmation {
	c := &confirmation{hosts: "containers"}
	counterpart := "real"
	switch o.On {
	case onProcess:
		c.hosts = "processes"
	case onSim:
		c.hosts = simulatorHosts
		counterpart = "simulated"
	}
	o.Plan = slices.Clone(o.Plan)
	for i := range o.Plan { // containers do not show their messages, so the recorded times replace the cues
		if f := &o.Plan[i]; o.On != onSim {
			f.When, f.Until = nil, nil
		}
	}
	o.Plan = o.Plan.Without(func(i int) bool {
		f := o.Plan[i]
		why := noCounterpart(lab, *o, f)
		if why != "" {
			c.dropped = append(c.dropped, fmt.Sprintf("%s has no %s counterpart (%s)", f, counterpart, why))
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

// prepareConfirmation prepares r to run on another runtime. Faults keep their roles, because other nodes may have them.
func (a *app) prepareConfirmation(ctx context.Context, r *replay, lab labs.Lab, quiet bool) error {
	switch real := realRuntime(lab, r.saved.Options); {
	case r.on == onSim:
		if !movesToSimulator(lab, r.saved.Options) {
			return errNotBuiltIn()
		}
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
		faults := plural.Count(len(c.dropped), "saved fault")
		run.RuleOutPass("nothing failed, but " + c.hosts + " could not inject " + faults)
	}
}

// compare returns a note that compares a run on the new runtime with the saved run.
func (c *confirmation) compare(saved, run *labs.Run) string {
	switch {
	case !saved.Failed():
		return "the saved run did not fail, so there is no failure to confirm"
	case run.Verdict != history.Fail && c.hosts == simulatorHosts:
		return "the failure did not recur in the simulator; its timing differs, so the bug may still be present; " +
			"lab run --seeds searches further"
	case run.Verdict != history.Fail:
		return "not confirmed; real timing differs, so this run does not show that the bug is absent"
	}
	before, now := saved.Signatures(), run.Signatures()
	for _, signature := range before {
		if len(labs.Known{{Signature: signature}}.New(now)) < len(now) {
			return "confirmed " + c.place() + ": " + signature
		}
	}
	return fmt.Sprintf("the failure differs: the run %s has %s, and the saved run has %s",
		c.place(), strings.Join(now, ", "), strings.Join(before, ", "))
}

// place returns "on containers", "on processes" or "in the simulator".
func (c *confirmation) place() string {
	if c.hosts == simulatorHosts {
		return "in " + c.hosts
	}
	return "on " + c.hosts
}

// hasUserCode reports whether the regression runs a compose file, an image or a program.
func (r *regressionRun) hasUserCode(overrides map[string]string) bool {
	f, _ := r.flags("", overrides) // options reports the error
	return len(r.Compose) > 0 || f.Image != "" || f.Bin != ""
}

// savedInSimulator reports whether the regression is simulated even without --on.
func (r *regressionRun) savedInSimulator() bool {
	own, _ := r.flags("", nil) // options reports the error
	switch {
	case own.Given("on"):
		return own.On == onSim
	case own.Bin != "":
		return runtimeOfProgram(own.Bin) == onSim
	}
	return !r.hasUserCode(nil)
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
		t.Verdict, t.Outcome = history.Undecided(cause.Untested), regression.TestsNothing
		t.Reason = cmp.Or(dropped, "the open bug was not confirmed "+c.place())
	case dropped != "":
		t.Reason += "; " + dropped
	case t.Held() && c.hosts == simulatorHosts:
		t.AddNote("the failure did not recur in the simulator")
	}
}
