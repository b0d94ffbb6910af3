package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/memory"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/internal/plural"
	"faultlab/internal/pool"
	"faultlab/labs"
)

// doSet performs a multi-seed run, saves the runs that --keep selects, and prints the results.
func (a *app) doSet(ctx context.Context, lab labs.Lab, o labs.Options, f runFlags, st store.Store,
	known store.Covered) error {
	o.Known = a.unfixedFailures(ctx, o.Known, f, st)
	ended, stop := memory.Pace(pool.Jobs(ctx), heapGrowth(lab, o))
	defer stop()
	bar := &startProgress{bar: a.runBar(f.output.Quiet, true)}
	var first store.KeepFirst
	var details output.SetDetails
	st.OmitDisks = lab.Traits(o).Kernel // they may be large, and lab replay recreates them
	keep := func(run *labs.Run) (string, error) {
		details.Add(run)
		unwantedPass := f.keep != "all" && run.Verdict == history.Pass
		if unwantedPass || f.keep == "first" && !first.Wants(run) || neverStarted(run) {
			return "", nil
		}
		return a.unsaved.folder(st.Save(run, lab)), nil
	}
	o.Record.Brief = f.keep != "all"
	o.Set.Cover, o.Set.FailFast = true, f.failFast
	o.Hooks.Fits, o.Hooks.Throttled = new(memory.Meter).Fits, a.throttled
	if f.parsedPart != nil {
		o.Set.Offset = int(o.Seed - f.parsedPart.Seed)
	}
	counts := map[history.Verdict]int{}
	lines := 0
	progress := func() string {
		of := fmt.Sprintf("%d of %d seeds", lines, f.Seeds)
		if f.during > 0 {
			of = fmt.Sprintf("%d seeds, %s of %s", lines, time.Since(st.Started).Truncate(time.Second), f.during)
		}
		return fmt.Sprintf("%s, %d failed, %d unknown", of, counts[history.Fail], counts[history.Undetermined])
	}
	show, hide := func() { bar.show(progress) }, bar.clear
	if o.Real { // each run takes long, so its own progress is shown too
		line := bar
		if f.compose != nil {
			line = f.compose.progress
		}
		show, hide = func() { line.label(progress()) }, line.clear
		if showsFaults(lab, o) {
			ctx = a.followSet(ctx, line, &f.output)
		}
	} else if isLong(o) {
		o.Hooks.Tick = percentTick(func(run func() string) {
			bar.show(func() string { return progress() + "; a run is at " + strings.TrimSpace(run()) })
		})
	}
	if lab.Traits(o).Costly() { // the first run takes seconds
		show()
	}
	done := func(l labs.Line) {
		ended()
		bar.locked(func() {
			lines++
			counts[l.Verdict]++
		})
		if f.keep == "first" {
			first.Prune(l)
		}
		show()
	}
	stopLog := func() {}
	if !a.progress { // a log gets its line even if no run ends
		stopLog = bar.repeat(progress)
	}
	var set *labs.Set
	var err error
	if f.during > 0 {
		set, err = labs.DoFor(ctx, lab, o, f.during, keep, done)
	} else {
		set, err = labs.DoSet(ctx, lab, o, f.Seeds, keep, done)
	}
	stopLog()
	hide()
	var aborted error // of a run after the first failure
	if err != nil {
		aborted = a.abortedRun(st, lab, err)
	}
	if set == nil {
		return aborted
	}
	for i := range set.Runs {
		if first.Removed(set.Runs[i].Seed) {
			set.Runs[i].Folder = ""
		}
	}
	took := time.Since(st.Started)
	var notes, newProbes []string
	if f.during > 0 || f.Next {
		newProbes, err = st.AddCovered(known, set)
		a.unsaved.note(err)
		notes = coverageNotes(set, took, newProbes)
	}
	set.Share = f.parsedPart
	set.Fingerprint = f.fingerprint(o)
	set.Flags = maps.Collect(runspec.Shared(lab, o).Flags(runspec.Range | runspec.Free))
	a.addRepeatCommands(lab, f, set.Sum)
	set.Grouped = set.Sum.Groups()
	dir := a.unsaved.folder(st.SaveSet(set))
	last := dir
	var worst labs.Line
	for _, l := range set.Runs { // last ends as the first saved run with the worst verdict
		if l.Folder != "" && (l.Verdict > worst.Verdict || l.Failed() && !worst.Failed()) {
			worst, last = l, l.Folder
		}
	}
	a.unsaved.note(st.SetLatest(last))
	command := func(seed uint64) string {
		i := slices.IndexFunc(set.Runs, func(l labs.Line) bool { return l.Seed == seed })
		return st.Command(seed, set.Runs[i].Vary...)
	}
	next := func(folder string) output.FollowUp { return a.afterFailure(lab, o, folder) }
	result := output.Set{
		Set: set, Lab: lab, Options: o, Folder: dir, Command: command, Next: next, Notes: notes, Took: took,
	}
	result.Details = &details
	result.NewProbes = newProbes
	if err := f.output.PrintSet(result); err != nil {
		return err
	}
	return cmp.Or(aborted, verdictError(set.Verdict))
}

// fingerprint identifies the user's code: the subject, and the command that runs against a compose file.
func (f runFlags) fingerprint(o labs.Options) string {
	if f.compose == nil || len(f.Args) == 0 {
		return o.Fingerprint
	}
	return labs.Fingerprint(append([]string{o.Fingerprint}, f.Args...)...)
}

// firstSeed returns the first seed of a multi-seed run.
func (f runFlags) firstSeed(c store.Covered) uint64 {
	if f.Next || f.during > 0 && !f.Given("seed") {
		return min(c.Next, math.MaxUint64/2)
	}
	return f.Seed
}

// coverageNotes returns notes that describe the coverage of a multi-seed run.
func coverageNotes(set *labs.Set, took time.Duration, newProbes []string) []string {
	judged := 0
	for _, c := range set.Guarantees {
		if c.Verdict(len(set.Runs)) != history.NotJudged {
			judged++
		}
	}
	notes := []string{fmt.Sprintf("covered: %s in %s, starting at seed %d; %d of %s judged; %s injected",
		plural.Count(len(set.Runs), "seed"), phrase.Duration(took.Round(time.Second)), set.Seed,
		judged, plural.Count(len(set.Guarantees), "check"), plural.Count(len(set.Struck), "form")+" of fault")}
	if len(newProbes) > 0 {
		notes = append(notes, plural.Count(len(newProbes), "probe")+" reached for the first time")
	}
	return notes
}
