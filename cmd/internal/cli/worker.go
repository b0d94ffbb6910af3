package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

// defaultServer is where lab nats listens.
const defaultServer = "nats://127.0.0.1:4222"

// A worker is one call of lab worker.
type worker struct {
	localSubject
	say    func(string)
	build  string
	loaded string           // the campaign for which the compose files were last loaded
	first  *store.KeepFirst // of that campaign
}

func (a *app) workerCommand() *cobra.Command {
	name, w := "", &worker{app: a}
	f := &w.flags
	c := &cobra.Command{
		Use:   "worker [URL] [COMPOSE-FILE...]",
		Short: "Run the seeds that lab run --workers distributes",
		Long: `worker fetches seeds from the NATS server at URL, runs them, and returns the results, until it
is interrupted. You can start any number of workers on any machines. Each uses all available
processors.

A worker runs the built-in designs, or else the compose file or the --bin program that you name.
It takes seeds only from a lab run with the same build of lab, the same programs and the same
flags for them. It accepts no code from the network. If a worker stops or crashes, its
unfinished seeds go to another worker.`,
		Example: `  lab worker
  lab worker nats://TOKEN@campaigns:4222
  lab worker nats://campaigns:4222 compose.yaml --set replicas=5
  lab worker tls://campaigns:4222 --nats-creds lab.creds --bin node.wasm`,
		RunE: func(c *cobra.Command, args []string) error {
			url, err := w.parseArgs(c, args)
			if err != nil {
				return err
			}
			if w.build, err = buildID(); err != nil {
				return err
			}
			w.say = func(line string) {
				if !f.output.Quiet {
					fmt.Fprintln(a.out, line)
				}
			}
			if err := w.resolve(c.Context()); err != nil {
				return err
			}
			conn, err := f.nats.Connect(url, name, w.say)
			if err != nil {
				return usage.Errorf("%w", err)
			}
			defer conn.Close()
			w.say("worker " + name + " is waiting for work")
			return serverError(campaign.Work(c.Context(), conn, name, w.build+w.fingerprint, w.task, w.say))
		},
	}
	f.Bind(c.Flags(), append(runspec.Names(runspec.Compose), "on", "bin", "set")...)
	c.Flags().Lookup("set").Usage = "for a compose file: `NAME=VALUE`, for its variables and its client"
	c.Flags().StringVar(&f.store, "store", defaultStore, "the `folder` for failed runs of processes and containers")
	credentialFlags(c, &f.nats)
	host, _ := os.Hostname()
	c.Flags().StringVar(&name, "name", host+"-"+strconv.Itoa(os.Getpid()),
		"the `name` of this worker in the results (default: HOST-PID)")
	c.Flags().Lookup("name").DefValue = "" // the default differs for each process
	c.Flags().BoolVar(&f.output.Quiet, "quiet", false, "print nothing")
	return c
}

// parseArgs stores the compose files and the words after "--" in the flags, and returns the URL of the server.
func (w *worker) parseArgs(c *cobra.Command, args []string) (string, error) {
	if dash := c.ArgsLenAtDash(); dash >= 0 {
		args, w.flags.Args = args[:dash], args[dash:]
	}
	var urls []string
	for _, word := range args {
		inside, _ := filepath.Glob(filepath.Join(word, "*compose.y*ml"))
		isPath := filepath.IsAbs(word) || strings.HasPrefix(word, ".")
		if isPath || inside != nil || slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(word)) {
			w.flags.Files = append(w.flags.Files, word)
		} else {
			urls = append(urls, word)
		}
	}
	return cmp.Or(cmp.Or(urls...), defaultServer), atMost(1, "one URL")(c, urls)
}

// resolve checks the subject that the operator named, and sets its fingerprint.
func (w *worker) resolve(ctx context.Context) error {
	f := &w.flags
	if f.Files != nil {
		if _, err := w.app.composeLab(ctx, f); err != nil {
			return err
		}
	}
	for _, name := range append(runspec.Names(runspec.Compose), "set") {
		if f.Given(name) && f.compose == nil {
			return usage.Errorf("--%s applies only to a worker with a compose file", name)
		}
	}
	if f.compose == nil && f.Bin == "" {
		if f.Given("on") || len(f.Args) > 0 {
			return usage.Errorf("--on and arguments after -- need a compose file or --bin")
		}
		return nil
	}
	f.chooseRuntime(labs.Lab{})
	o := f.Options()
	if err := f.resolve(labs.Lab{}, &o); err != nil {
		return err
	}
	w.fingerprint = f.workerFingerprint(o)
	w.say("fingerprint " + w.fingerprint + ", on " + f.On)
	return nil
}

// join prepares the worker for the campaign of a task. It loads the compose files again, because their programs may
// have changed since the last campaign, and because a loaded system has a fixed number of clients.
func (w *worker) join(ctx context.Context, t campaign.Task) error {
	if old := w.flags.compose; old != nil {
		_, o, _, err := w.decode("the campaign", t.Run)
		if err != nil {
			return err
		}
		f := w.flags
		f.Clients = o.Clients
		if _, err := w.app.composeLab(ctx, &f); err != nil {
			return err
		}
		w.flags = f
		w.app.closers = slices.DeleteFunc(w.app.closers, func(c io.Closer) bool { return c == old.System })
		if err := old.Close(); err != nil {
			return err
		}
	}
	w.loaded, w.first = t.Campaign, &store.KeepFirst{}
	return nil
}

// keep saves the first real-time run with each kind of failure, because no other machine can repeat that run exactly.
func (w *worker) keep(run *labs.Run, lab labs.Lab, f runFlags) (string, error) {
	if run.Traits().Deterministic || run.Verdict != history.Fail || !w.first.Wants(run) {
		return "", nil
	}
	st := store.Store{Dir: w.flags.store, Build: w.build, Started: time.Now()}
	st.Command = func(seed uint64, vary ...uint64) string { return w.app.repeatCommand(lab, f, seed, vary) }
	folder, err := "", st.Open(lab.Name)
	if err == nil {
		folder, err = st.Save(run, lab)
	}
	if err != nil { // the campaign must still learn of the failure
		w.say(fmt.Sprintf("seed %d failed; %v", run.Options.Seed, err))
		return "", nil
	}
	w.say(fmt.Sprintf("seed %d failed: %s", run.Options.Seed, folder))
	return folder, nil
}

// task executes one task of a campaign (a multi-seed run distributed to workers), and returns its result.
func (w *worker) task(ctx context.Context, t campaign.Task) (done campaign.Result, err error) {
	defer labs.Recover(&err)
	a := w.app
	if t.Campaign != w.loaded {
		if err := w.join(ctx, t); err != nil {
			return done, err
		}
	}
	lab, o, f, err := w.decode("the campaign", t.Run)
	if err != nil {
		return done, err
	}
	if t.Number >= 0 {
		done, err = t.Do(ctx, lab, o, func(run *labs.Run) (string, error) { return w.keep(run, lab, f) })
		return done, a.withRepeatCommand(lab, f, err)
	}
	o.Seed, o.Vary = t.Seed, t.Vary
	run, err := labs.Do(ctx, lab, o)
	if err != nil {
		return done, a.withRepeatCommand(lab, f, err)
	}
	least, err := labs.ShrinkTo(ctx, lab, run, t.Promise, o.Start, nil)
	if least == nil {
		return done, err
	}
	if !slices.Contains(least.Signatures(), t.Signature) { // the smaller run belongs to another group
		least = run
	}
	small, err := newRegression(least, lab)
	if err != nil {
		return done, err
	}
	small.SetFailure(least, t.Promise) // the run may violate other guarantees too
	done.Regression, err = w.encode(small, regression.Comment(least, lab, t.Promise))
	return done, err
}

// addRepeatCommands gives each kind of failure the commands that repeat its first and its cheapest run.
func (a *app) addRepeatCommands(lab labs.Lab, f runFlags, sum *labs.Sum) {
	for i := range sum.Kinds {
		k := &sum.Kinds[i]
		k.Command = a.repeatCommand(lab, f, k.Seeds[0], k.Vary)
		if e := k.Cheapest; e != nil {
			e.Command = a.repeatCommand(lab, f, e.Seed, e.Vary)
		}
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
