package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/explain/page"
	"faultlab/nodes"
)

// maxBudget is the largest value of lab explain --budget.
const maxBudget = 100

type explainFlags struct {
	explain.Options
	json, hostAccess bool
}

func (a *app) explainCommand() *cobra.Command {
	var out output.Writer
	var f explainFlags
	st := store.Store{}
	c := &cobra.Command{
		Use:   "explain [RUN]",
		Short: "Show why a saved run failed",
		Long: `explain tells the story of a failed run in at most 40 lines: the operations of its main failure,
what happened to their data, and the faults and admin actions that the failure needs.
It drops steps to fit, and never cuts the violation. lab inspect answers further questions.
explain.html adds a space-time diagram, and the changes of each node's state.

A terminal gets a first story after one replay. explain then shrinks the run and tests its faults,
and prints the story again if it has changed. Piped output and --json get only the last story.
The budget is about 15 CPU-seconds for a design, 30 for your own node, and 60 for a compose file.
Ctrl-C prints and keeps what was found so far.

RUN is a run folder; the default is the last run. For a multi-seed run, explain takes the first run
that failed. The first page is written into RUN, and the shrunk run gets a new run folder. A
real-time run is not replayed: its explanation comes from what it recorded. For a built-in design,
lab replay --on sim first takes the failure to the simulator. A run that did not fail gets only the diagram.

The exit status is that of the run: 1 if it failed. It is 0 if the run no longer fails, as on a
build in which the bug is fixed.`,
		Example: `  lab run LAB --bug BUG --nemesis all
  lab explain
  lab explain store/LAB/20260102T150405Z-7 --verbose
  lab explain --certainty --budget 2`,
		Args:              atMost(1, "one run folder"),
		ValidArgsFunction: completeFolders,
		PreRunE: func(*cobra.Command, []string) error {
			if !(f.Budget > 0 && f.Budget <= maxBudget) {
				return usage.Errorf("--budget %v: it must be above 0 and at most %d", f.Budget, maxBudget)
			}
			if f.json {
				out.Formats = []string{"json"}
			}
			return nil
		},
		RunE: a.withSavedRun("explain", &out, &st, func(ctx context.Context, dir string) error {
			return a.doExplain(ctx, dir, &out, st, f)
		}),
	}
	flags := c.Flags()
	flags.StringVar(&f.Check, "check", "", "explain the violation with this `id` (default: the one that lab run printed)")
	flags.Float64Var(&f.Budget, "budget", 1, "scale the number of replays by this `factor`")
	flags.BoolVar(&f.NoShrink, "no-shrink", false, "explain the run without shrinking it")
	flags.BoolVar(&f.Certainty, "certainty", false, "also measure when the failure became certain, which takes longer")
	flags.Bool("no-certainty", false, "has no effect")
	flags.MarkHidden("no-certainty")
	flags.BoolVar(&out.Verbose, "verbose", false, "print all steps with their state changes, and all other parts of the page")
	flags.BoolVar(&out.Quiet, "quiet", false, "print no progress, and the result in one line")
	flags.BoolVar(&f.json, "json", false, "print the explanation as one JSON object")
	flags.StringVar(&st.Dir, "store", defaultStore, "the `folder` for saved runs; its last run is the default RUN")
	jobsFlag(c, new(int))
	addHostAccessFlag(c, &f.hostAccess)
	a.addTrustFlag(c)
	return c
}

func (a *app) doExplain(ctx context.Context, dir string, out *output.Writer, st store.Store, f explainFlags) error {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // a trace is large

	if target, err := filepath.EvalSymlinks(dir); err == nil { // the page names the folder, and store/latest will move
		dir = target
	}
	dir, err := failedRunOfSet(dir)
	if err != nil {
		return err
	}
	saved, lab, origin, err := a.loadInterruptibly(ctx, dir)
	if err != nil {
		return err
	}
	run := *saved // saved keeps the verdicts that its report shows
	if f.Check != "" {
		if f.Check, err = chooseViolation(&run, lab, f.Check); err != nil {
			return err
		}
	}
	f.Command = a.commandLine("explain", dir)
	from, runner := &run, lab
	if !run.Traits().Deterministic {
		if run.Trace, err = labs.LoadTrace(dir, &run, lab); err != nil {
			return usage.Errorf("%w", err)
		}
	} else {
		if from, runner, err = a.restartable(ctx, dir, &run, lab, f.hostAccess, out.Quiet); err != nil {
			return err
		}
		if err := st.Open(lab.Name); err != nil {
			return err
		}
		f.Command += hostArgument(lab)
		f.Start = func(spec nodes.Spec) (labs.Cluster, error) { return from.Options.Subject.Start(ctx, spec) }
	}
	out.Say("explaining " + dir)
	bar := a.bar(out.Quiet)
	stage := ""
	f.Progress = func(p explain.Progress) {
		if p.Stage != stage { // the first replay of a stage may take long, so its line must not be skipped
			bar.Clear()
			stage = p.Stage
		}
		bar.Show(func() string { return progressLine(p) })
	}
	pages := explanationPages{app: a, store: st, runner: runner, folder: runFolder{dir, saved, lab, origin.Build}}
	f.First = func(first *explain.Explanation) {
		bar.Clear()
		out.PrintFirstStory(first, func() string { return pages.writeFirst(first) })
	}
	x, err := explain.Explain(ctx, runner, from, f.Options)
	bar.Clear()
	switch {
	case errors.Is(err, explain.ErrNotReproduced):
		return out.PrintNotReproduced(dir, a.replayLine(lab, dir))
	case err != nil:
		return abortedError(st, runner, err)
	}
	if run.Failed() && movesToSimulator(lab, run.Options) {
		x.Notes = append(x.Notes, "lab replay --on sim repeats its faults in the simulator, where explain can do both.")
	}
	folder := a.unsaved.folder(pages.writeLast(x))
	if err := out.PrintExplanation(x, folder, a.nextQuestions(x, lab, st, folder)); err != nil {
		return err
	}
	return verdictError(run.Verdict)
}

// nextQuestions returns the commands that look further into an explained run, which is saved in folder unless that
// is "".
func (a *app) nextQuestions(x *explain.Explanation, lab labs.Lab, st store.Store, folder string) (commands []string) {
	if folder == "" {
		return nil
	}
	steps, traits := x.Story.Steps, x.Run.Traits()
	if x.Run.Failed() && movesToSimulator(lab, x.Run.Options) {
		commands = append(commands, a.replayLine(lab, folder)+" --on "+onSim)
	}
	if len(steps) == 0 {
		return commands
	}
	run := []string{folder}
	if last, err := st.Find(nil); err == nil && st.Dir == store.Default() && sameFile(last, folder) {
		run = nil
	}
	add := func(question string, flags ...string) {
		command := a.commandLine(slices.Concat([]string{"inspect", question}, run, flags)...)
		if traits.Deterministic {
			command += hostArgument(lab)
		}
		commands = append(commands, command)
	}
	keySteps := page.KeySteps(steps)
	end := steps[keySteps[len(keySteps)-1]].At.Truncate(time.Millisecond) + time.Millisecond
	period := func(from time.Duration) []string {
		return []string{"--from", max(0, from).Truncate(time.Millisecond).String(), "--to", end.String()}
	}
	start := steps[keySteps[0]].At
	key, node := x.Story.Key, cmp.Or(x.Story.Node, leadingNode(x))
	isRead := func(op history.Op) bool { return lab.Writes == nil || !lab.Writes(&op) }
	inState := key != "" && !strings.Contains(key, " ") // a phrase such as "ledger entry 7" occurs only in events
	switch design := traits.Deterministic && !traits.UserCode(); {
	case inState && design:
		add("changes", append([]string{"--key", key}, period(start)...)...)
	case design:
		add("state", "--node", node, "--at", max(0, end-2*time.Millisecond).String())
	case key == "" && traits.Deterministic && slices.ContainsFunc(x.Run.Evidence(x.Violation.Result), isRead):
		add("read", "--at", min(end, x.Run.History.End).String())
	}
	if key != "" {
		add("events", append([]string{"--key", key}, period(start)...)...)
		return commands
	}
	const longest = 2 * time.Second // for a question about all events of a node
	add("events", append([]string{"--node", node}, period(max(start, end-longest))...)...)
	return commands
}

// leadingNode returns the node of the most important step that happens on a node, or else the first node.
func leadingNode(x *explain.Explanation) string {
	members := x.Run.Topology.IDs()
	for _, step := range slices.SortedFunc(slices.Values(x.Story.Steps), func(a, b explain.Step) int { return a.Rank - b.Rank }) {
		if len(step.Lanes) > 0 && slices.Contains(members, nodes.ID(step.Lanes[0])) {
			return step.Lanes[0]
		}
	}
	return string(members[0])
}

// sameFile reports whether two paths name the same file or folder.
func sameFile(a, b string) bool {
	first, errFirst := os.Stat(a)
	second, errSecond := os.Stat(b)
	return errFirst == nil && errSecond == nil && os.SameFile(first, second)
}

// chooseViolation returns the id of the violation that --check names by id or name. If that failure does not count
// towards the verdict, the run is judged again so that it does.
func chooseViolation(run *labs.Run, lab labs.Lab, word string) (string, error) {
	i := slices.IndexFunc(run.Judged, func(j labs.Judged) bool {
		return strings.EqualFold(j.ID, word) || strings.EqualFold(j.Name, word)
	})
	violated := "nothing was violated in this run"
	var all []string
	for _, j := range run.Violations() {
		all = append(all, j.ID+" "+j.Name)
	}
	if len(all) > 0 {
		violated = "this run violated " + strings.Join(all, ", ")
	}
	if i < 0 {
		return "", usage.Errorf("--check %s: %s has no such guarantee or check; %s", word, lab.Name, violated)
	}
	j := run.Judged[i]
	switch {
	case !j.Failed():
		return "", usage.Errorf("--check %s: %s %s did not fail; %s", word, j.ID, j.Name, violated)
	case j.Tier == labs.TierAdvisory:
		return j.ID, reselect(run, lab, []string{j.ID})
	}
	return j.ID, nil
}

// progressLine returns a line such as "[####------------] 25% of the budget: shrinking, 12 of about 48 runs".
func progressLine(p explain.Progress) string {
	const cells = 16
	full := int(cells * p.Spent)
	return fmt.Sprintf("[%s%s] %d%% of the budget: %s, %d of about %s", strings.Repeat("#", full),
		strings.Repeat("-", cells-full), int(100*p.Spent), p.Stage, p.Done, plural.Count(max(p.Total, 1), "run"))
}
