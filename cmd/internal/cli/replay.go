package cli

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
)

type replayFlags struct {
	check, set        []string
	exact, hostAccess bool
	on                string
	debug             debugFlags
}

func (a *app) replayCommand() *cobra.Command {
	var out output.Writer
	var f replayFlags
	st := store.Store{}
	c := &cobra.Command{
		Use:   "replay [RUN]",
		Short: "Repeat a saved run",
		Long: `replay repeats a saved run, judges it, and saves the result in a new run folder. RUN is a run
folder; the default is the last run.

The build that made a simulated run reproduces it byte for byte. Another build may make different
random choices, so it injects the saved faults into the same nodes and generates the requests from
the saved seed. Its verdicts may differ, as in a regression test.

For a compose file, replay reads the file and its client as they are now, starts fresh services,
and injects the same faults at the same times. --set changes or adds values, to try a fix.

Go programs in the simulator (--on sim) replay byte for byte. If a program or its settings have
changed, replay says where the run diverges. --stop-at shows all goroutines at a virtual time, and
--trace lists the system calls; both write their files into RUN.

--on docker injects the faults into containers, to confirm a simulated failure on a real kernel. It
names the faults that have no real counterpart; without them, the replay cannot pass. For
the script or executable of --bin, use --on process.

--on sim takes a failure of a built-in design from containers or processes to the simulator, which
runs the same nodes. If the failure recurs there, lab shrink and lab explain can work on the new run.

RUN may also be a folder of lab go test --store, or one of its logs. replay then repeats that failure.

The exit status is that of lab run; with --exact it is 1 unless the bytes are the same. With
--stop-at it is 0 if the replay reaches that time.`,
		Example: `  lab replay
  lab replay store/LAB/20260102T150405Z-7 --exact
  lab replay --stop-at 12.5s --node n1
  lab replay --trace
  lab replay --on docker
  lab replay --on sim`,
		Args:              atMost(1, "one run folder"),
		ValidArgsFunction: completeFolders,
		RunE: a.withSavedRun("replay", &out, &st, func(ctx context.Context, dir string) error {
			return a.doReplay(ctx, dir, &out, st, f)
		}),
		PreRunE: func(c *cobra.Command, _ []string) error {
			f.debug.stops = c.Flags().Changed("stop-at")
			for _, name := range []string{"exact", "format", "check"} {
				if f.debug.stops && c.Flags().Changed(name) {
					return usage.Errorf("--%s does not apply with --stop-at, which gives no verdict", name)
				}
			}
			for _, name := range []string{"exact", "stop-at", "trace"} {
				if f.on != "" && c.Flags().Changed(name) {
					return usage.Errorf("--%s needs the simulator as the saved runtime; omit --on", name)
				}
			}
			if f.on == onProcess {
				return nil
			}
			return checkConfirmFlag(f.on)
		},
	}
	confirmFlag(c, &f.on)
	f.debug.flags(c)
	c.Flags().BoolVar(&f.exact, "exact", false, "fail unless the replay matches the saved run byte for byte")
	c.Flags().StringVar(&st.Dir, "store", defaultStore, "the `folder` for saved runs; its last run is the default RUN")
	overrideSettingsFlag(c, &f.set)
	addHostAccessFlag(c, &f.hostAccess)
	a.addTrustFlag(c)
	verboseOutputFlags(c, &out)
	checkFlag(c, &f.check, "as in the saved run")
	return c
}

// A replay is a saved run that is ready to run again.
type replay struct {
	replayFlags
	dir         string
	saved       *labs.Run
	checkpoints nodes.Checkpoints // of the saved run, if it has any
	debugger    *debugger

	lab     labs.Lab
	options labs.Options
	changes changes

	restored     bool          // the replay has the load that shrinking had removed
	confirmation *confirmation // nil unless --on changes the runtime
}

// prepareReplay loads the run that is saved in dir, and the programs that it needs. build identifies this executable.
func (a *app) prepareReplay(ctx context.Context, dir, build string, f replayFlags, quiet bool) (*replay, error) {
	saved, lab, origin, err := a.loadInterruptibly(ctx, dir)
	if err == nil {
		err = reselect(saved, lab, f.check)
	}
	if err == nil {
		err = changeSettings(saved, f.set)
	}
	if err != nil {
		return nil, err
	}
	r := &replay{replayFlags: f, dir: dir, saved: saved}
	if r.checkpoints, err = labs.ReadCheckpoints(dir); err != nil {
		return nil, usage.Errorf("%w", err)
	}
	if r.debugger, err = f.debug.debugger(dir, saved, slices.Sorted(maps.Keys(r.checkpoints.Digests))); err != nil {
		return nil, err
	}
	if f.on != "" && saved.Options.On != f.on {
		return r, a.prepareConfirmation(ctx, r, lab, quiet)
	}
	from, runner, err := a.restartable(ctx, dir, saved, lab, f.hostAccess, quiet)
	if err != nil {
		return nil, err
	}
	r.lab, r.options = runner, from.Again()
	r.changes = changesSince(saved, lab, from.Options.Subject)
	r.changes.labBuild, r.changes.set = origin.Build != build, len(f.set) > 0
	if r.changes.labBuild && !f.exact && !r.changes.compose {
		r.options = from.Anew()
	}
	return r, nil
}

func (a *app) doReplay(ctx context.Context, dir string, out *output.Writer, st store.Store, f replayFlags) (err error) {
	if st.Build, err = buildID(); err != nil {
		return err
	}
	r, err := a.prepareReplay(ctx, dir, st.Build, f, out.Quiet)
	if err != nil {
		return err
	}
	lab, o := r.lab, r.options
	if err := st.Open(lab.Name); err != nil {
		return err
	}
	out.Say(subjectOf(o).about() + "; a replay of " + dir)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := r.debugger.attach(ctx, &o, &r.checkpoints, cancel); err != nil {
		return err
	}
	run, err := a.do(ctx, lab, o, out, !f.debug.stops, st)
	trace := a.unsaved.folder(r.debugger.closeTrace())
	// Any change of timing can hide a bug from a few requests, so only the full load shows a fix.
	full, restore := r.options.WithFullLoad()
	asSaved := f.exact || f.debug.stops || f.debug.trace || o.Real
	restore = restore && !asSaved && r.saved.Failed()
	if restore && err == nil && !run.Failed() && !run.Stopped {
		r.restored = true
		run, err = a.do(ctx, lab, full, out, true, st)
	}
	stop := r.debugger.reached()
	switch {
	case stop != nil:
		return r.showStop(stop, trace, out, terminal.NewPrinter(a.out, a.screen))
	case err != nil:
		return r.abortedAgain(err, trace, a.screen.Width)
	case f.debug.stops && run.Stopped:
		return errInterrupted()
	case f.debug.stops:
		return &statusError{
			Unknown, fmt.Errorf("--stop-at %s: the replay diverged and ended at %s", f.debug.stopAt, run.History.End),
		}
	}
	if r.confirmation != nil {
		run.Skipped = append(run.Skipped, r.confirmation.dropped...)
		r.confirmation.judge(run)
	}
	folder := a.unsaved.folder(st.Save(run, lab))
	a.unsaved.note(st.SetLatest(folder))
	notes, same, err := r.compare(run, folder, a.screen.Width)
	if err != nil {
		return err
	}
	result := runResult(run, lab, folder, st.Command(o.Seed), notes...)
	result.Next = a.afterFailure(lab, o, folder)
	if r.confirmation != nil && o.On == onSim && folder != "" {
		result.Command = a.replayLine(lab, folder)
	} else {
		result.Next.Next = "" // the run may be shrunk already, which its folder does not record
	}
	if trace != "" {
		result.Notes = append(result.Notes, "system calls: "+trace)
	}
	if err := out.PrintRun(result); err != nil {
		return err
	}
	if f.exact && folder != "" && (!same || run.Stopped) {
		fmt.Fprintf(a.err, "lab: --exact: %s\n", notes[0])
		return silentExit{Failed}
	}
	return verdictError(run.Verdict)
}

// abortedAgain returns the error of a replay that has no verdict. If the replay was saved, the error says how it compares
// with the original. trace is the path of the system call trace, or "".
func (r *replay) abortedAgain(failure error, trace string, width int) error {
	saved, isSaved := errors.AsType[*savedError](failure)
	aborted, isAborted := errors.AsType[*labs.Aborted](failure)
	if !isSaved || !isAborted {
		return failure
	}
	notes, same, err := r.compare(aborted.Run, saved.dir, width)
	if err != nil {
		return errors.Join(failure, err)
	}
	if trace != "" {
		notes = append(notes, "system calls: "+trace)
	}
	failure = fmt.Errorf("%w\n%s", failure, strings.Join(notes, "\n"))
	if r.exact && !same {
		return &statusError{Failed, failure}
	}
	return failure
}

// compare compares the run that is saved in folder with the original. It returns at least one note.
func (r *replay) compare(run *labs.Run, folder string, width int) (notes []string, same bool, err error) {
	if r.confirmation != nil {
		return []string{r.confirmation.compare(r.saved, run)}, false, nil
	}
	if r.restored {
		return []string{"the shrunk run's requests no longer fail, so this replay has the full load"}, false, nil
	}
	if folder == "" {
		return []string{"the replay could not be saved, so it was not compared with the saved run"}, false, nil
	}
	differ, err := compare(r.dir, folder)
	if err != nil {
		return nil, false, err
	}
	if r.check != nil { // another selection gives other results
		differ = slices.DeleteFunc(differ, func(name string) bool { return name == labs.ResultsFile })
	}
	d := divergence{causes: r.changes.causes(nil)}
	if run.Traits().Kernel {
		if d, err = compareSimulations(r.dir, r.checkpoints, folder, r.changes); err != nil {
			return nil, false, err
		}
	}
	same = len(differ) == 0 && !d.found()
	var note string
	switch {
	case r.saved.Stopped:
		note = "the saved run was interrupted, so the replay cannot be compared with it"
	case run.Stopped:
		note = "the replay was interrupted, so it cannot be compared with the saved run"
	case run.Options.Real && r.changes.fingerprint:
		note = "the replay had the same faults; " + r.changes.subject()
	case run.Options.Real:
		note = "the replay had the same faults; the histories of real-time runs always differ"
	case same && r.changes.fingerprint:
		note = r.changes.subject() + ", but the replay has the same bytes as the saved run"
	case same && !r.changes.labBuild:
		note = "the replay has the same bytes as the saved run"
	case same:
		note = "another build made the saved run, but the replay has the same bytes"
	case d.found():
		return d.notes(width), false, nil
	case len(d.causes) > 0 && (run.Traits().Kernel || r.changes.fingerprint):
		note = "the replay differs in " + strings.Join(differ, ", ") + "; likely cause: " + strings.Join(d.causes, "; ")
	case !r.changes.labBuild:
		note = "the run is NOT deterministic: on the same build, the replay differs in " + strings.Join(differ, ", ")
	default:
		note = "another build made the saved run, and the replay differs in " + strings.Join(differ, ", ")
	}
	return []string{note}, same, nil
}

// showStop saves and prints the goroutine dumps taken at the --stop-at time. trace is the path of the system call
// trace, or "".
func (r *replay) showStop(s *stop, trace string, out *output.Writer, p *terminal.Printer) error {
	if s.err != nil {
		return s.err
	}
	dumps, path, err := r.debugger.saveDumps(s)
	if err != nil {
		return err
	}
	if err := out.PrintGoroutines(dumps); err != nil {
		return err
	}
	switch d := diverged(r.checkpoints, s.checkpoints, r.changes); {
	case d.found():
		for _, note := range d.notes(p.Screen.Width) {
			p.Text(note)
		}
	case !out.Quiet && r.checkpoints.Interval > 0:
		p.Text(fmt.Sprintf("stopped at %s; up to then, the replay matches the saved run", r.debug.stopAt))
	}
	p.Line("goroutines:   " + path)
	if trace != "" {
		p.Line("system calls: " + trace)
	}
	return p.Err
}

// overrideSettingsFlag adds --set to a command that runs a saved run or a regression again.
func overrideSettingsFlag(c *cobra.Command, words *[]string) {
	c.Flags().Var((*runspec.List)(words), "set", "for a compose file: `NAME=VALUE`, which changes or adds to the saved values")
}

// changeSettings applies the values of --set to the saved run of a compose file.
func changeSettings(saved *labs.Run, words []string) error {
	set, err := variables(words)
	if err != nil || len(set) == 0 {
		return err
	}
	if !saved.Traits().Services {
		return usage.Errorf("--set applies only to the run of a compose file")
	}
	all := map[string]string{}
	maps.Copy(all, saved.Options.Settings.Map())
	maps.Copy(all, set)
	saved.Options.Settings = labs.NewSettings(all)
	for name := range set { // a variable that --set names is not a knob
		delete(saved.Topology.Knobs, name)
	}
	return nil
}

// compare returns the files of labs.Repeated that differ between two run folders.
func compare(dir, with string) (differ []string, err error) {
	for _, name := range labs.Repeated() {
		saved, err := digest(filepath.Join(dir, name))
		if err != nil && !os.IsNotExist(err) {
			return nil, usage.Errorf("%w", err)
		}
		again, err := digest(filepath.Join(with, name))
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(saved, again) {
			differ = append(differ, name)
		}
	}
	return differ, nil
}

// digest returns the hash of a file without holding the file in memory; nil if it is not a regular file.
func digest(path string) ([]byte, error) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	h := sha256.New()
	_, err = io.Copy(h, file)
	return h.Sum(nil), err
}
