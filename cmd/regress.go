package cmd

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
)

// skipCommit is the exit status that makes git bisect skip a commit.
const skipCommit = 125

type regressFlags struct {
	bug, bin string
	check    []string
	set      []string
	note     bool
	bisect   bool
	store    store
	output   output

	hostAccess bool
}

func (a *app) regressCommand() *cobra.Command {
	var f regressFlags
	c := &cobra.Command{
		Use:   "regress PATH...",
		Short: "Run saved regressions on this build",
		Long: `regress runs the regression files that lab shrink --save wrote, and fails if a run violates a
guarantee. PATH is a file or a folder of files. Each regression runs with several seeds, because
another build may make different random choices. The regression of a compose file runs on fresh
containers, or in the simulator if it says "on: sim".

regress also reports regressions that no longer test anything, because a fault never took effect
or the guarantee was not judged.

The exit status is 1 if a regression fails, and 2 if one tests nothing. A file with the field
"open: REASON" is expected to fail, so its failure does not count.`,
		Example: `  lab shrink --save regress/lost-ack
  lab regress regress/
  lab regress regress/ --set sync=yes
  lab regress regress/ --format github --format junit=lab.xml
  git bisect run lab regress --bisect regress/lost-ack.yaml`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return badly("no regressions given: name files that lab shrink --save wrote, or their folder")
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error { return a.doRegress(c.Context(), args, &f) },
	}
	flags := c.Flags()
	flags.StringVar(&f.bug, "bug", "", "enable the known bug with this `name`, to check that a regression catches it")
	flags.StringVar(&f.bin, "bin", "", "the `path` of the node program; overrides bin in the files")
	checkFlag(c, &f.check, "the selection in each file, or all")
	flags.BoolVar(&f.note, "note", false, "record today's date in the holds field of each passing file that has none")
	flags.BoolVar(&f.bisect, "bisect", false, "for git bisect run: exit with 125 (skip this commit) instead of 2")
	flags.StringVar(&f.store.dir, "store", defaultStore, "the `folder` for saved runs")
	setAgain(c, &f.set)
	hostAccess(c, &f.hostAccess)
	f.output.flags(c)
	return c
}

// The outcomes of a regression.
const (
	holding  = "holds"
	anew     = "breaks anew"   // it fails, and was known to pass
	breaking = "breaks"        // it fails, and was not known to pass
	expected = "breaks still"  // it fails, as its file says
	mended   = "holds now"     // it passes, although its file says that it fails
	useless  = "tests nothing" // a fault never took effect, or the guarantee was not judged
)

// A tested is the result of one regression, as --format json prints it.
type tested struct {
	File       string          `json:"file"`
	Lab        string          `json:"lab"`
	Promise    string          `json:"promise,omitempty"`
	Verdict    history.Verdict `json:"verdict"`
	Became     string          `json:"became"`
	Since      string          `json:"holds_since,omitempty"`
	Runs       int             `json:"runs"`
	Seed       uint64          `json:"seed,omitempty"` // the seed that failed
	Reason     string          `json:"reason,omitempty"`
	Operations []string        `json:"operations,omitempty"`
	Folder     string          `json:"folder,omitempty"`
	Command    string          `json:"command,omitempty"`

	took time.Duration
}

// shownRegressions holds the results of all regressions.
type shownRegressions struct {
	Format      int             `json:"format"`
	Verdict     history.Verdict `json:"verdict"`
	Regressions []tested        `json:"regressions"`

	took  time.Duration
	quiet bool
}

func (a *app) doRegress(ctx context.Context, paths []string, f *regressFlags) error {
	files, err := regressionFiles(paths)
	if err != nil {
		return err
	}
	some := map[string]string{}
	if f.bug != "" {
		some["bug"] = f.bug
	}
	if f.bin != "" {
		some["bin"] = f.bin
	}
	if f.check != nil {
		some["check"] = strings.Join(f.check, ",")
	}
	if _, err := variables(f.set); err != nil {
		return err
	}
	if f.note && len(f.set) > 0 {
		return badly("--note cannot be combined with --set; write the values into the compose file first")
	}
	// Read all files first, so that an error in the last one is reported before anything runs.
	all := make([]*regression, len(files))
	for i, name := range files {
		if all[i], err = a.checkedRegression(ctx, name, some, f); err != nil {
			return err
		}
	}
	if len(f.set) > 0 && !slices.ContainsFunc(all, func(r *regression) bool { return r.system != nil }) {
		return badly("--set applies only to the regressions of compose files")
	}
	if err := f.output.open(a); err != nil {
		return err
	}
	defer f.output.discard()
	f.store.started = time.Now()
	if f.store.build, err = build(); err != nil {
		return err
	}
	shown := shownRegressions{Format: labs.Format, Verdict: history.Pass, Regressions: []tested{}, quiet: f.output.quiet}
	bar := a.bar(f.output.quiet)
	for i, r := range all {
		bar.show(func() string { return fmt.Sprintf("%d of %d, %s", i, len(all), files[i]) })
		if r.onContainers() { // it has a progress line of its own
			bar.clear()
		}
		found, err := a.test(ctx, files[i], r, f.overrides(r, some), f.store, &f.output)
		if err != nil {
			bar.clear()
			return err
		}
		if f.note && r.Holds == "" && (found.Became == holding || found.Became == mended) {
			if err := noteHolds(files[i]); err != nil {
				return err
			}
		}
		shown.Verdict = max(shown.Verdict, found.Verdict)
		shown.Regressions = append(shown.Regressions, found)
		if ctx.Err() != nil {
			shown.Verdict = max(shown.Verdict, history.Undetermined)
			break
		}
	}
	bar.clear()
	shown.took = time.Since(f.store.started)
	if err := f.output.each(func(f format, w io.Writer, s screen) error { return f.regress(w, s, shown) }); err != nil {
		return err
	}
	if f.bisect && shown.Verdict == history.Undetermined {
		return verdict{skipCommit}
	}
	return status(shown.Verdict)
}

// overrides returns the flags that override those of a regression: some, and for a compose file also --set.
func (f *regressFlags) overrides(r *regression, some map[string]string) map[string]string {
	if len(r.Compose) > 0 && len(f.set) > 0 {
		some = maps.Clone(some)
		some["set"] = joinSettings(f.set)
	}
	return some
}

// checkedRegression reads a regression file, and refuses it if its flags or its faults cannot work.
func (a *app) checkedRegression(ctx context.Context, name string, some map[string]string, f *regressFlags) (*regression, error) {
	named := func(err error) error { return &failure{classOf(err), fmt.Errorf("%s: %w", name, err)} }
	var r *regression
	if err := interruptible(ctx, func() (err error) { r, err = readRegression(name); return err }); err != nil {
		return nil, err
	}
	some = f.overrides(r, some)
	if len(r.Compose) > 0 {
		if err := r.loadCompose(ctx, a, name, some, f); err != nil {
			return nil, named(err)
		}
	}
	return r, interruptible(ctx, func() error {
		lab, o, _, err := r.options(a, name, some)
		if err != nil {
			return err
		}
		if _, err := preflight(lab, o); err != nil {
			return named(err)
		}
		return nil
	})
}

// test runs a regression with each of its seeds.
func (a *app) test(ctx context.Context, name string, r *regression, some map[string]string, st store,
	out *output) (t tested, err error) {
	began := time.Now()
	lab, o, f, err := r.options(a, name, some)
	if err != nil {
		return t, err
	}
	if err := st.open(lab.Name); err != nil {
		return t, err
	}
	again := a.name + " regress " + quoted(name)
	for _, flag := range []string{"bug", "bin", "check", "set"} {
		if some[flag] != "" {
			again += " --" + flag + " " + quoted(some[flag])
		}
	}
	if r.system != nil {
		again += hostArgument(lab)
		o.Set.FailFast = true // further seeds would take minutes and add nothing
	}
	if r.onContainers() {
		r.system.progress.label(name)
		defer r.system.progress.clear()
		r.system.progress.above(func() {
			out.say(fmt.Sprintf("%s: at most %s on real containers", name, count(f.seeds, "run")))
		})
	}
	st.omitDisks = simulatesGo(lab, o)
	st.command = func(uint64, ...uint64) string { return again }
	t = tested{File: name, Lab: lab.Name, Promise: r.Promise, Since: r.Holds, Command: again}
	var mu sync.Mutex
	var first firsts
	cited, unjudged := map[uint64][]string{}, ""
	keep := func(run *labs.Run) (string, error) {
		mu.Lock()
		for _, j := range run.Judged {
			_, told := cited[run.Options.Seed]
			if !told && run.Broke(j.ID) && (j.ID == r.id() || !run.Broke(r.id())) {
				cited[run.Options.Seed] = run.Cited(lab.System, j.Result, 5)
			}
			if j.ID == r.id() && j.Verdict != history.Pass {
				unjudged = j.Reason
			}
		}
		mu.Unlock()
		if r.onContainers() && !run.Stopped {
			r.system.progress.above(func() { out.say(fmt.Sprintf("%s: seed %d: %s", name, run.Options.Seed, run.Verdict)) })
		}
		if run.Verdict != history.Fail || !first.may(run) {
			return "", nil
		}
		return st.save(run, lab)
	}
	o.Brief = true
	set, err := labs.DoSet(ctx, lab, o, f.seeds, keep, first.see)
	if err != nil {
		return t, st.aborted(lab, fmt.Errorf("%s: %w", name, err))
	}
	t.Runs, t.took = len(set.Runs), time.Since(began)
	if broke := set.With(history.Fail); len(broke) > 0 {
		at := slices.IndexFunc(set.Runs, func(l labs.Line) bool { return l.Verdict == history.Fail && l.Of(r.id(), history.Fail) != "" })
		at = max(at, slices.IndexFunc(set.Runs, func(l labs.Line) bool { return at < 0 && l.Verdict == history.Fail }))
		l := set.Runs[at]
		t.Verdict, t.Became, t.Seed, t.Operations = history.Fail, breaking, l.Seed, cited[l.Seed]
		if !first.dropped[l.Seed] {
			t.Folder = l.Folder
		}
		if t.Reason = l.Of(r.id(), history.Fail); t.Reason == "" { // another guarantee failed, or a node broke
			t.Reason = l.Why()
		}
		switch {
		case r.Open != "":
			t.Verdict, t.Became = history.Pass, expected
		case r.Holds != "":
			t.Became = anew
		}
		return t, nil
	}
	upheld := set.Upheld(r.id())
	if g, ok := lab.Assertion(r.id()); ok && !g.Once { // a program does not report an assertion that it never reaches
		upheld = len(set.With(history.Pass))
	}
	if upheld > 0 {
		t.Verdict, t.Became = history.Pass, holding
		if r.Open != "" {
			t.Became = mended
		}
		return t, nil
	}
	t.Verdict, t.Became = history.Undetermined, useless
	known := r.id() == "" || slices.ContainsFunc(set.Guarantees, func(c labs.Count) bool { return c.ID == r.id() })
	switch {
	case ctx.Err() != nil:
		t.Reason = "the run was interrupted"
	case !known && lab.Assertions != nil:
		t.Reason = fmt.Sprintf("no run reached %s; an assertion gets another id when its message changes", r.id())
	case !known:
		t.Reason = fmt.Sprintf("lab %s has no guarantee or check %s", lab.Name, r.id())
	case unjudged != "":
		t.Reason = unjudged
	default:
		for _, l := range set.Runs {
			if l.Reason != "" {
				t.Reason = l.Reason
			}
		}
	}
	return t, nil
}

// noteHolds adds a "holds" line with today's date to a regression file, and leaves the rest unchanged.
func noteHolds(name string) error {
	text, err := labs.ReadFile(name)
	if err != nil {
		return badly("cannot read %s: %w", name, cause(err))
	}
	if !bytes.Contains(text, []byte("\nlab:")) { // another encoding, or other line ends
		if text, err = nemesis.CleanYAML(name, bytes.NewReader(text)); err != nil {
			return badly("%w", err)
		}
	}
	lines := bytes.SplitAfter(text, []byte("\n"))
	at := slices.IndexFunc(lines, func(l []byte) bool { return bytes.HasPrefix(l, []byte("lab:")) })
	if at < 0 || !bytes.HasSuffix(lines[at], []byte("\n")) {
		return badly("cannot add the holds field to %s: it goes below the line \"lab: NAME\", which was not found", name)
	}
	lines = slices.Insert(lines, at+1, []byte("holds: "+today()+"\n"))
	if err := replaceFile(name, bytes.Join(lines, nil)); err != nil {
		return badly("cannot write %s: %w", name, cause(err))
	}
	return nil
}

func textRegress(w io.Writer, s screen, r shownRegressions) error {
	p := &printer{w: w, s: s}
	counts := map[string]int{}
	var rows []row
	for _, t := range r.Regressions {
		counts[t.Became]++
		about := t.Promise
		if t.Verdict == history.Undetermined {
			about = t.Reason
		}
		rows = append(rows, row{id: t.File, name: t.Lab, verdict: t.Verdict, word: t.Became, reason: about})
	}
	if !r.quiet {
		p.rows(rows, false)
		p.line("")
		for _, t := range r.Regressions {
			if t.Verdict == history.Fail {
				p.broken(t)
			}
		}
	}
	p.verdict(r.Verdict, tally(counts, len(r.Regressions)))
	return p.err
}

// broken prints the details of a regression that failed.
func (p *printer) broken(t tested) {
	since := ""
	if t.Since != "" {
		since = " (it had passed since " + t.Since + ")"
	}
	p.text(fmt.Sprintf("%s %s with seed %d: %s%s", t.File, t.Became, t.Seed, t.Promise, since))
	p.text("  " + t.Reason)
	for _, op := range t.Operations {
		p.text("  " + op)
	}
	if t.Folder != "" {
		p.line("run folder: " + t.Folder)
	}
	p.line("repeat it:  " + t.Command)
	p.line("")
}

// tally counts the outcomes, as in "3 regressions: 1 breaks anew, 2 holds".
func tally(counts map[string]int, all int) string {
	var words []string
	for _, became := range []string{anew, breaking, useless, expected, mended, holding} {
		if counts[became] > 0 {
			words = append(words, fmt.Sprintf("%d %s", counts[became], became))
		}
	}
	return count(all, "regression") + ": " + strings.Join(words, ", ")
}

func junitRegress(w io.Writer, _ screen, r shownRegressions) error {
	s := &junitSuite{Name: "regressions", Time: seconds(r.took)}
	for _, t := range r.Regressions {
		text := strings.Join(append(t.Operations, "repeat it: "+t.Command), "\n")
		s.add(t.Lab, t.File+": "+t.Promise, t.Verdict, t.Became+colon(t.Reason), text)
		s.Cases[len(s.Cases)-1].Time = seconds(t.took)
	}
	return s.write(w)
}

func githubRegress(w io.Writer, _ screen, r shownRegressions) error {
	p := &printer{w: w}
	held := 0
	for _, v := range []history.Verdict{history.Fail, history.Undetermined} {
		for _, t := range r.Regressions {
			if t.Verdict == v {
				text := append([]string{t.Reason}, t.Operations...)
				p.annotate(v, t.File+" "+t.Became+colon(t.Promise), strings.Join(append(text, "repeat it: "+t.Command), "\n"))
			}
		}
	}
	for _, t := range r.Regressions {
		if t.Verdict == history.Pass {
			held++
		}
	}
	p.line(fmt.Sprintf("regressions: %d of %d hold", held, len(r.Regressions)))
	return p.err
}

func markdownRegress(w io.Writer, _ screen, r shownRegressions) error {
	p := &markdownPage{printer{w: w}}
	p.head(r.Verdict, "Regressions")
	held := 0
	for _, t := range r.Regressions {
		if t.Became == holding {
			held++
			continue
		}
		p.line("- **" + plain(t.File) + "** " + t.Became + ": " + plain(t.Promise+colon(t.Reason)))
		for _, op := range t.Operations {
			p.line("  - " + plain(op))
		}
	}
	p.line("")
	p.line(fmt.Sprintf("%d of %d hold.", held, len(r.Regressions)))
	p.line("")
	return p.err
}
