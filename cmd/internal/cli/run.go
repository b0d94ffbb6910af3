package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/processors"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
	"faultlab/nemesis"
)

// defaultStore is the default of --store.
const defaultStore = store.UsualDir

func (a *app) runCommand() *cobra.Command {
	f := runFlags{Spec: runspec.Default()}
	c := &cobra.Command{
		Use:   "run LAB | run COMPOSE-FILE...",
		Short: "Run a lab or a compose file, inject faults, and check its guarantees",
		Long: `run starts the nodes of a lab, injects faults while clients send requests, heals all faults,
and checks the recorded history against the lab's guarantees.

To test your own system, name its compose file and any override files, or a folder that has one.
The file's x-lab section names the workload and your client; lab init writes a template. --time
counts from when all services are ready. A command after -- runs in place of the client.
With --on sim, the services run in the simulator. Go programs that x-lab-go names need no Docker.

In the simulator, the same seed gives the same run, byte for byte. Each run is saved in a run
folder, STORE/LAB/TIME-SEED; STORE/latest points to the last one.`,
		Example: `  lab run LAB --nemesis partition
  lab run LAB --nemesis kill,power-loss:all --seed 7 --time 2m
  lab run LAB --nemesis slow:region:delay=200ms,pause:for=4s
  lab run LAB --nemesis swarm --print-plan > plan.yaml
  lab run LAB --nemesis all --seeds 200
  lab run LAB --seeds 200 --fail-fast
  lab run LAB --time 1h --fail-fast
  lab run LAB --for 5m --keep first
  lab run LAB --bug BUG
  lab run LAB --set raft-heartbeat=50ms --knobs default
  lab run LAB --check guarantees --verbose
  lab run LAB --image my-store:1 --nemesis partition,kill
  lab run LAB --on process --time 20s
  lab run SERVER --nemesis power-loss:all --set fsync=ignored
  lab run PROGRAMS --bin ./mynode --nemesis partition,kill --nodes 5 -- --verbose
  lab run queue --stage 2 --bin node.wasm
  lab run LAB --format junit=lab.xml
  lab run compose.yaml --nemesis partition:leader,power-loss
  lab run compose.yaml --on sim --seeds 200
  lab run compose.yaml sync.yaml --seeds 10 --set replicas=2
  lab run compose.yaml --nemesis kill,pause -- pytest`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return usage.Errorf("no lab given: name a compose file, or one of %s", strings.Join(a.labNames(), ", "))
			}
			if a.isCompose(args[0]) {
				return nil
			}
			if dash := c.ArgsLenAtDash(); dash >= 0 {
				args = args[:max(1, dash)]
			}
			return atMost(1, "one lab")(c, args)
		},
		ValidArgsFunction: func(_ *cobra.Command, args []string, typed string) ([]string, cobra.ShellCompDirective) {
			isLab := func(name string) bool { return strings.HasPrefix(name, typed) }
			if len(args) > 0 && a.isCompose(args[0]) || len(args) == 0 && !slices.ContainsFunc(a.labNames(), isLab) {
				return []string{"yaml", "yml"}, cobra.ShellCompDirectiveFilterFileExt
			}
			if len(args) > 0 {
				return nil, cobra.ShellCompDirectiveNoFileComp
			}
			return a.labNames(), cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(c *cobra.Command, args []string) error {
			if c.ArgsLenAtDash() == 0 {
				return usage.Errorf("lab run -- %s: name the lab before --; "+
					"the words after -- are arguments for the --bin program", strings.Join(args, " "))
			}
			if c.Flags().Changed("for") && f.during < time.Second {
				return usage.Errorf("--for %s: it must be at least 1s", f.during)
			}
			if f.workers == "" && f.nats != (campaign.Credentials{}) {
				return usage.Errorf("--nats-creds, --nats-cert, --nats-key and --nats-ca need --workers")
			}
			lab, err := a.labToRun(c, args, &f)
			if err != nil {
				return err
			}
			return a.doRun(c, lab, f)
		},
	}
	flags := c.Flags()
	f.Bind(flags)
	flags.Lookup("vary").Hidden = true // users only copy it from the command that repeats a run
	stageFlag(c, &f.stage)
	flags.BoolVar(&f.print, "print-plan", false, "print the faults as a plan in YAML, and run nothing")
	flags.DurationVar(&f.during, "for", 0,
		"run seeds for this `time`, and let each run finish; without --seed, continue as with --seed next")
	flags.BoolVar(&f.failFast, "fail-fast", false,
		"stop a single run soon after its first safety violation, and a set at the first seed that fails")
	f.search.flags(c)
	flags.StringVar(&f.part, "part", "",
		"run one `part` of the seeds, such as 3/40 for the third of 40; lab summary combines the parts")
	flags.StringVar(&f.workers, "workers", "",
		"distribute the seeds to the lab worker processes on the NATS server at this `URL`")
	credentialFlags(c, &f.nats)
	flags.StringVar(&f.store, "store", defaultStore, "the `folder` for saved runs")
	flags.StringVar(&f.keep, "keep", "failed", "with --seeds or --for, the `runs` to save: "+
		"failed (all that did not pass), first (the first for each violated or unknown guarantee), or all")
	verboseOutputFlags(c, &f.output)
	a.completeRunFlags(c)
	return c
}

// labToRun returns the lab that the arguments name, and completes the flags that depend on it.
func (a *app) labToRun(c *cobra.Command, args []string, f *runFlags) (labs.Lab, error) {
	if a.isCompose(args[0]) {
		if c.Flags().Changed("stage") {
			return labs.Lab{}, usage.Errorf("--stage is for the course projects; a compose file has no stages")
		}
		if c.ArgsLenAtDash() == len(args) {
			return labs.Lab{}, usage.Errorf("no command follows --")
		}
		f.Files, f.Args = splitAtDash(c.Flags(), args)
		if why := splitListHint(c); why != "" && len(f.Files) > 1 {
			return labs.Lab{}, usage.Errorf("%q is one argument too many%s", f.Files[1], why)
		}
		return a.composeLab(c.Context(), f)
	}
	lab, err := a.labForStage(args[0], f.stage)
	if err != nil {
		return lab, err
	}
	if slices.Contains(composeFolders(), lab.Name) {
		fmt.Fprintf(a.err, "lab: %s is a built-in lab; to run the folder, write ./%[1]s\n", lab.Name)
	}
	if lab, err = chosenStage(c, lab, f.stage); err != nil {
		return lab, err
	}
	if err := a.checkStageProgram(lab, *f); err != nil {
		return lab, err
	}
	f.Args = args[1:]
	return lab, nil
}

// splitAtDash returns the arguments before and after "--".
func splitAtDash(flags *pflag.FlagSet, args []string) (before, after []string) {
	if dash := flags.ArgsLenAtDash(); dash > 0 {
		return args[:dash], args[dash:]
	}
	return args, nil
}

func (a *app) doRun(c *cobra.Command, lab labs.Lab, f runFlags) (err error) {
	var o labs.Options
	f.defaultsOfProgram(lab)
	if err := interruptible(c.Context(), func() (err error) { o, err = f.options(lab); return err }); err != nil {
		return err
	}
	if f.test != nil {
		if err := f.test.complete(c.Context(), lab, &o, a.err); err != nil {
			return err
		}
	}
	if err := a.allowLong(lab, &f, &o); err != nil {
		return err
	}
	if err := f.search.apply(c, lab, &o); err != nil {
		return err
	}
	if f.print {
		return a.printPlan(c.Context(), lab, o, f.Seeds)
	}
	if err := a.openOutput(&f.output); err != nil {
		return err
	}
	defer f.output.Discard()
	st := store.Store{Dir: f.store, Started: time.Now(), Command: func(seed uint64, vary ...uint64) string {
		return a.commandOf(lab, f.single(seed, vary))
	}}
	if err := st.Open(lab.Name); err != nil {
		return err
	}
	if st.Build, err = buildID(); err != nil {
		return err
	}
	var known store.Covered
	if f.Next || f.during > 0 {
		if known, err = st.Covered(lab.Name); err != nil {
			return err
		}
	}
	f.Seed = f.firstSeed(known)
	if f.part != "" {
		if err := f.selectPart(); err != nil {
			return err
		}
	}
	defer conserveProcessors(lab, o)()
	o.Seed = f.Seed
	var ignored []string
	if err := interruptible(c.Context(), func() (err error) { ignored, err = preflight(lab, o); return err }); err != nil {
		return err
	}
	many := f.Seeds > 1 || f.during > 0 || f.part != "" || len(o.Known) > 0
	if f.Seeds > 1 || f.during > 0 || f.part != "" {
		if err := a.lengthenRuns(c.Context(), &f, &o); err != nil {
			return err
		}
	}
	for _, why := range ignored {
		if many || f.workers != "" { // a single run prints them with its result
			fmt.Fprintf(a.err, "lab: skipped with seed %d: %s\n", o.Seed, why)
		}
	}
	if f.workers != "" {
		return a.doCampaign(c.Context(), lab, o, f, st)
	}
	f.output.Say(subjectOf(o).about())
	if many {
		return a.doSet(c.Context(), lab, o, f, st, known)
	}
	o.FailFast, f.endsEarly = f.failFast, f.failFast
	_, stop := memory.Pace(1, heapGrowth(lab, o))
	defer stop()
	return a.doOne(c.Context(), lab, o, &f.output, st)
}

// conserveProcessors calls [processors.Conserve] for built-in nodes in real time. A user's system may have a long history,
// whose checkers need all processors from their start.
func conserveProcessors(lab labs.Lab, o labs.Options) (stop func()) {
	if t := lab.Traits(o); t.Deterministic || t.UserCode() {
		return func() {}
	}
	return processors.Conserve()
}

// heapGrowth returns how far the heap may grow between two collections during runs with these options.
func heapGrowth(lab labs.Lab, o labs.Options) int {
	if lab.Traits(o).Stdio {
		return memory.Frugal
	}
	return memory.Generous
}

// printPlan prints the faults that a run would have.
func (a *app) printPlan(ctx context.Context, lab labs.Lab, o labs.Options, seeds int) error {
	if seeds > 1 {
		return usage.Errorf("--print-plan cannot be used with --seeds %d: each seed has its own plan, "+
			"so choose one with --seed", seeds)
	}
	var s nemesis.Schedule
	var skipped []string
	if err := interruptible(ctx, func() (err error) { s, skipped, err = dryPlan(lab, o); return err }); err != nil {
		return err
	}
	for _, why := range skipped {
		fmt.Fprintf(a.err, "lab: not in the plan: %s\n", why)
	}
	if knobs := o.Tuned(lab).Settings; knobs != o.Settings {
		fmt.Fprintf(a.err, "lab: not in the plan: this run also has --set %s\n", strings.Join(knobs.Words(), ","))
	}
	return nemesis.Plan{Faults: s, Actions: o.Actions}.WriteYAML(a.out)
}

// afterFailure returns the commands to suggest to the user for the failed run saved in folder. There are none
// if folder is "".
func (a *app) afterFailure(lab labs.Lab, o labs.Options, folder string) output.FollowUp {
	if folder == "" {
		return output.FollowUp{}
	}
	f := output.FollowUp{Explain: a.name + " explain " + shellQuote(folder),
		Next: a.name + " shrink " + shellQuote(folder) + hostArgument(lab)}
	if lab.Traits(o).Deterministic { // only then does explain start the system again
		f.Explain += hostArgument(lab)
	}
	if movesToSimulator(lab, o) { // shrinking would start many clusters in real time
		f.Next = a.replayLine(lab, folder) + " --on " + onSim
	}
	if on := realRuntime(lab, o); on != "" {
		f.Confirm = a.replayLine(lab, folder) + " --on " + on
	}
	return f
}

// replayLine returns the command that replays the run in a folder, or "" if folder is "".
func (a *app) replayLine(lab labs.Lab, folder string) string {
	if folder == "" {
		return ""
	}
	return a.name + " replay " + shellQuote(folder) + hostArgument(lab)
}

// do performs one run and shows a progress line. A returned error carries an exit status. If saves is true, the
// caller will save the run, and its history is written to the store while it proceeds.
func (a *app) do(ctx context.Context, lab labs.Lab, o labs.Options, out *output.Writer, saves bool,
	st store.Store) (*labs.Run, error) {
	progress := &startProgress{bar: a.runBar(out.Quiet, isLong(o))}
	switch {
	case showsFaults(lab, o):
		ctx = progress.follow(ctx, a.eventPrinter(out))
	case !lab.Traits(o).Services:
		o.Hooks.Tick = percentTick(progress.show)
	case !runsCommand(lab):
		ctx = progress.follow(ctx, nil)
	}
	journal := a.journal(lab, o, out.Quiet, st, progress)
	if o.Hooks.Fits = new(memory.Meter).Fits; saves {
		o.Record.Journal = &journal.Journal
	}
	run, err := labs.Do(ctx, lab, o)
	progress.clear()
	switch {
	case err != nil:
		journal.Discard()
		return nil, a.abortedRun(st, lab, err)
	case run.Stopped && run.History.End == 0 && journal.Dir() != "": // the simulation was abandoned
		fmt.Fprintf(a.err, "lab: to judge the history so far: %s\n", a.commandLine("check", journal.Dir()))
	case neverStarted(run):
		return nil, errInterrupted()
	default:
		a.unsaved.addJournal(journal)
	}
	return run, nil
}

// doOne performs one run, saves it and prints it.
func (a *app) doOne(ctx context.Context, lab labs.Lab, o labs.Options, out *output.Writer, st store.Store) error {
	run, err := a.do(ctx, lab, o, out, true, st)
	if err != nil {
		return err
	}
	dir := a.unsaved.folder(st.Save(run, lab))
	a.unsaved.note(st.SetLatest(dir))
	result := runResult(run, lab, dir, st.Command(o.Seed, o.Vary...), loadNotes(run, o.Clients, lab.Defaults.Rate)...)
	result.Next = a.afterFailure(lab, o, dir)
	if len(lab.Protocol) > 0 && run.Diagnostics != nil && run.Results().Operations.OK == 0 && !run.Stopped {
		result.Next.Remedy = a.commandLine("protocol", lab.Name)
	}
	if err := out.PrintRun(result); err != nil {
		return err
	}
	return verdictError(run.Verdict)
}

// runResult returns the printable result of the run that is saved in a folder. command reproduces the run.
func runResult(run *labs.Run, lab labs.Lab, folder, command string, notes ...string) output.Run {
	return output.Run{Run: run, Lab: lab, Folder: folder, Command: command, Notes: notes, RealTime: !run.Traits().Deterministic}
}
