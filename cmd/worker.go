package cmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/campaign"
)

// defaultServer is where lab nats listens.
const defaultServer = "nats://127.0.0.1:4222"

func (a *app) workerCommand() *cobra.Command {
	name, quiet := "", false
	c := &cobra.Command{
		Use:   "worker [URL]",
		Short: "Run the seeds that lab run --workers distributes",
		Long: `worker fetches seeds from the NATS server at URL, runs them, and returns the results, until it
is interrupted. You can start any number of workers on any machines. Each uses all available
processors.

A worker accepts work only from the same build of lab, because another build would produce
different runs. If a worker stops or crashes, its unfinished seeds go to another worker.`,
		Example: `  lab worker
  lab worker nats://TOKEN@campaigns:4222`,
		Args: atMost(1, "one URL"),
		RunE: func(c *cobra.Command, args []string) error {
			url := defaultServer
			if len(args) > 0 {
				url = args[0]
			}
			version, err := buildID()
			if err != nil {
				return err
			}
			say := func(line string) {
				if !quiet {
					fmt.Fprintln(a.out, line)
				}
			}
			conn, err := campaign.Connect(url, name, say)
			if err != nil {
				return usage.Errorf("%w", err)
			}
			defer conn.Close()
			say("worker " + name + " is waiting for work")
			return serverError(campaign.Work(c.Context(), conn, name, version, a.task, say))
		},
	}
	host, _ := os.Hostname()
	c.Flags().StringVar(&name, "name", host+"-"+strconv.Itoa(os.Getpid()),
		"the `name` of this worker in the results (default: HOST-PID)")
	c.Flags().Lookup("name").DefValue = "" // the default differs for each process
	c.Flags().BoolVar(&quiet, "quiet", false, "print nothing")
	return c
}

// task executes one task of a campaign (a multi-seed run distributed to workers), and returns its result.
func (a *app) task(ctx context.Context, t campaign.Task) (done campaign.Result, err error) {
	defer labs.Recover(&err)
	lab, o, f, err := a.parseRemoteRun("the campaign", t.Run)
	if err != nil {
		return done, err
	}
	o.Seed, o.Brief = t.Seed, true
	if t.Number >= 0 {
		o.Set = labs.SetOptions{Cover: true, Offset: t.Offset}
		set, err := labs.DoSet(ctx, lab, o, t.Seeds, nil, nil)
		if err != nil {
			return done, a.withRepeatCommand(lab, f, err)
		}
		done.Sum = set.Sum
		a.addRepeatCommands(lab, f, done.Sum)
		return done, nil
	}
	o.Vary, o.Brief = t.Vary, false
	run, err := labs.Do(ctx, lab, o)
	if err != nil {
		return done, a.withRepeatCommand(lab, f, err)
	}
	least, err := labs.ShrinkTo(ctx, lab, run, t.Promise, o.Start, nil)
	if least == nil {
		return done, err
	}
	small, err := newRegression(least, lab)
	if err != nil {
		return done, err
	}
	for _, j := range least.Judged { // the run may violate other guarantees too
		if j.ID == t.Promise {
			small.Guarantee = j.ID + " " + j.Name
		}
	}
	text, err := small.Encode(regression.Comment(least, lab, t.Promise))
	done.Regression = string(text)
	return done, err
}

// parseRemoteRun parses a run description received through the NATS server. Anyone who can reach the server can send
// one, so parseRemoteRun rejects a run that names a program or an image, which this machine would start.
func (a *app) parseRemoteRun(name, text string) (lab labs.Lab, o labs.Options, f runFlags, err error) {
	r, err := regression.Parse(name, []byte(text))
	if err != nil {
		return lab, o, f, err
	}
	refused := usage.Errorf("%s was refused: campaigns run only built-in nodes in the simulator", name)
	if r.NamesProgram() { // before options, which opens the program
		return lab, o, f, refused
	}
	if lab, o, f, err = (&regressionRun{File: r}).options(a, name, nil); err == nil && o.Real {
		err = refused
	}
	return lab, o, f, err
}

// addRepeatCommands gives each kind of failure the command that repeats its first run.
func (a *app) addRepeatCommands(lab labs.Lab, f runFlags, sum *labs.Sum) {
	for i := range sum.Kinds {
		k := &sum.Kinds[i]
		k.Command = a.repeatCommand(lab, f, k.Seeds[0], k.Vary)
	}
}

// withRepeatCommand adds the command that repeats the run to err, if the checkers disagree on that run. The saved
// history is on the worker's machine, which the user may be unable to reach.
func (a *app) withRepeatCommand(lab labs.Lab, f runFlags, err error) error {
	disputed, ok := errors.AsType[*labs.Disagreement](err)
	if !ok {
		return err
	}
	o := disputed.Run.Options
	return fmt.Errorf("%w\nto repeat the run on another machine: %s",
		err, a.repeatCommand(lab, f, o.Seed, o.Vary))
}

// repeatCommand returns the command that repeats one run of a campaign on any machine.
func (a *app) repeatCommand(lab labs.Lab, f runFlags, seed uint64, vary []uint64) string {
	as := *a
	as.name = as.program()
	return as.commandOf(lab, f.single(seed, vary))
}
