package cli

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

func (a *app) checkCommand() *cobra.Command {
	var out output.Writer
	var ask historyFlags
	var check []string
	st := store.Store{}
	c := &cobra.Command{
		Use:   "check [RUN] | check --model M FILE...",
		Short: "Check a saved run again, or check history files from any system",
		Long: `check reads a run folder, judges it again and prints the verdicts, with the exit status
of lab run. RUN is a run folder; the default is the last run. check changes no file. If the
lab can audit the disks of its nodes, those verdicts are printed too, as F1 and so on.

With --model, check judges history files. lab list checkers shows each model's operations.
The model may also be your own, in a Starlark file whose name ends in .star.
A file may be Jepsen's history.edn, history.txt or jepsen.log, the same events as JSON,
Porcupine's operations or events as JSON, or a run folder of lab or Jepsen. It may be
UTF-8 or UTF-16, plain or gzipped; - is standard input. Each file is a separate history,
unless --merge is given. The exit status is that of the worst verdict.

An event that check cannot interpret is an error, reported with its line number. Each
assumption is printed below its verdict, and is in the field "assumptions" of --format json.

Events are ordered by line. If their timestamps contradict that order, as in concatenated
logs, they are ordered by timestamp; --order overrides this choice.

A field "key", or a value of the form
[key value], makes each key a separate object. A register starts empty, unless --initial is
given, or 0 or "" is read and never written. A bank starts with the total of its first
read, or the most common total if that read is doubtful, unless --initial
gives a total or each account's balance.

Some models are stricter than Jepsen's models of the same name, which are available as
jepsen-set, jepsen-set-full and jepsen-total-queue. The consistency models causal and prefix
include the order of each process; causal-cerone and prefix-cerone do not.

--budget, --time-limit and --memory-limit bound the search. If a limit is reached first, the
verdict is unknown. --pictures draws
each cycle of transactions as FILE-ANOMALY-N.dot and .svg, and each object that is not
linearizable as FILE.html, which is Porcupine's view of it.`,
		Example: `  lab check
  lab check store/LAB/20260102T150405Z-7 --format json
  lab check --model cas-register --initial 0 history.edn
  lab check --model stock.star history.jsonl
  lab check --model kv --merge client-*.json
  lab check --model list-append --consistency snapshot-isolation *.jsonl.gz
  lab check --model list-append --pictures pictures history.jsonl
  lab check --model bank --initial '{"1":50,"2":50}' - < history.edn`,
		ValidArgsFunction: completeFolders,
		RunE: func(c *cobra.Command, args []string) error {
			if c.Flags().Changed("model") {
				if check != nil {
					return usage.Errorf("--check cannot be used with --model: " +
						"it selects among the guarantees of a saved run")
				}
				ask.store = st
				return a.judgeFiles(c.Context(), &ask, &out, args)
			}
			for _, name := range historyFlagNames {
				if c.Flags().Changed(name) {
					return usage.Errorf("--%s applies only to history files, so it needs --model", name)
				}
			}
			if slices.Contains(args, standardInput) {
				return usage.Errorf("a history on standard input needs --model")
			}
			if err := atMost(1, "one run folder")(c, args); err != nil {
				return err
			}
			dir, err := st.Find(args)
			if err != nil {
				return err
			}
			if err := a.openOutput(&out); err != nil {
				return err
			}
			defer out.Discard()
			_, stop := memory.Pace(1, memory.Generous)
			defer stop()
			run, lab, _, err := a.load(dir)
			if err != nil {
				return err
			}
			note, err := sameResults(run, dir)
			if err != nil {
				return err
			}
			if err := reselect(run, lab, check); err != nil {
				return err
			}
			if check != nil {
				note = "the run was judged with --check in place of its saved selection"
			}
			if ask.porcupineAll && !run.Options.PorcupineAll {
				run.Options.PorcupineAll = true
				run.Judge(lab)
			}
			if err := run.Disputed(); err != nil {
				return disagreementError(err, dir, nil)
			}
			disks, err := disksOf(run, dir)
			if err != nil {
				return err
			}
			shrinkable := run.Failed() // shrinking does not audit disks
			verdict, violations := run.Verdict, len(run.Violations())
			run.Audit(lab, disks)
			if run.Verdict != verdict || len(run.Violations()) != violations {
				note = "the audit of the saved disks changed the results; lab run does not audit them"
			}
			out.Say("judged from the files of " + dir)
			result := runResult(run, lab, dir, a.replayLine(lab, dir)+checkArgument(check), note)
			if shrinkable {
				result.Next = a.afterFailure(lab, run.Options, dir)
				result.Next.Next += checkArgument(check)
			}
			if err := out.PrintRun(result); err != nil {
				return err
			}
			return verdictError(run.Verdict)
		},
	}
	c.Flags().StringVar(&st.Dir, "store", defaultStore, "the `folder` in which to look for the last run")
	verboseOutputFlags(c, &out)
	checkFlag(c, &check, "as in the saved run")
	ask.flags(c)
	return c
}

// disksOf reads the saved disks of a run's nodes, in topology order. It returns nil if no disks were saved.
func disksOf(run *labs.Run, dir string) ([]labs.Disk, error) {
	p, err := runtimeNamed(savedRuntime(run))
	if err != nil || p.disk == nil || run.Traits().UserCode() {
		return nil, err
	}
	var all []labs.Disk
	for _, id := range run.Topology.IDs() {
		folder := labs.DiskFolder(dir, id)
		logs, err := p.disk(folder)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return nil, usage.Errorf("%s: %w", dir, err)
		}
		all = append(all, labs.Disk{Node: id, Files: os.DirFS(folder), Logs: logs})
	}
	return all, nil
}

// sameResults returns a note that says whether the results of a run that was judged again equal the saved ones.
func sameResults(run *labs.Run, dir string) (string, error) {
	now, err := labs.JSON(run.Results())
	if err != nil {
		return "", err
	}
	then, err := labs.ReadFile(filepath.Join(dir, labs.ResultsFile))
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", usage.Errorf("%w", err)
	case err != nil:
		return "there is no " + labs.ResultsFile + " to compare with", nil
	case bytes.Equal(now, then):
		return "these are the same results as in the saved run", nil
	}
	return "the saved " + labs.ResultsFile + " differs: another build wrote it, or it was edited", nil
}

func completeFolders(c *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	if f := c.Flags().Lookup("model"); f != nil && f.Changed {
		return nil, cobra.ShellCompDirectiveDefault
	}
	if len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	return nil, cobra.ShellCompDirectiveFilterDirs
}
