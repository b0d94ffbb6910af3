package cmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
	"faultlab/labs/campaign"
	"faultlab/nodes/host"
)

// doCampaign distributes the runs of a set to workers. It resumes a campaign that was interrupted.
func (a *app) doCampaign(c *cobra.Command, lab labs.Lab, o labs.Options, f runFlags, st store) error {
	p, _ := where(f.on, f.image, f.system(lab))
	switch {
	case p.real:
		return badly("--workers cannot be used with --on %s: campaigns run only in the simulator", p.name)
	case len(o.Program) > 0:
		return badly("--workers cannot be used with --bin: workers run only built-in nodes; give each machine a part of the seeds instead, as in --part 1/40")
	case f.during > 0 || f.keep == "all":
		return badly("--workers cannot be used with --for or --keep all: a campaign runs a fixed number of --seeds, and keeps the smallest run of each failure")
	case f.failFast:
		return badly("--fail-fast cannot be used with --workers, because workers finish seeds in any order; " +
			"leave one out, or split the seeds with --part")
	}
	topology, err := lab.Topology(o.Nodes)
	if err == nil {
		topology, err = lab.System.Tuned(topology, o.Settings.Map())
	}
	if err != nil {
		return badly("%w", err)
	}
	run := f.common(c, lab, o)
	text, err := run.text(nil)
	if err != nil {
		return err
	}
	command := a.commandOf(lab, f)
	now := &campaign.Campaign{
		Format: labs.Format, ID: lab.Name + "-" + strings.ToLower(rand.Text()[:12]), Lab: lab.Name, On: f.on, Nemesis: strings.Join(o.Nemesis, ","), Nodes: len(topology.Members), Bug: o.Bug, Seed: f.seed, Seeds: f.seeds,
		Portion: min(max(1, f.seeds/32), 64), Command: command + " --workers " + quoted(campaign.Redact(f.workers)), Build: st.build, Started: st.started.UTC().Truncate(time.Second), Groups: []labs.Group{},
	}
	conn, err := campaign.Connect(f.workers, "lab run "+lab.Name, nil)
	if err != nil {
		return badly("--workers: %w", err)
	}
	defer conn.Close()
	dir, lock, err := st.campaign(now)
	if err != nil {
		return err
	}
	defer lock.Close()
	before := now.Runs
	if now.State != "" {
		f.output.say(fmt.Sprintf("resuming the campaign %s after %s", dir, count(before, "run")))
	}
	bar := a.bar(f.output.quiet)
	l := &campaign.Leader{
		Campaign: now, Dir: dir, Run: string(text), Lab: lab, Guarantees: lab.Promises(topology, o.Demands),
		Smallest: func(ctx context.Context, regression string) (string, error) { return a.smallest(ctx, regression, st) },
		Changed: func(c *campaign.Campaign) {
			bar.show(func() string {
				left := ""
				if done := c.Runs - before; done > 0 && c.Runs < c.Seeds {
					left = ", " + short((time.Since(st.started) / time.Duration(done) * time.Duration(c.Seeds-c.Runs)).Round(time.Second)) + " to go"
				}
				return fmt.Sprintf("%d of %d seeds, %s, %d failed, %d unknown%s", c.Runs, c.Seeds, count(len(c.Workers), "worker"), c.Failed, c.Unknown, left)
			})
		},
		Say: func(text string) {
			bar.clear()
			fmt.Fprintf(a.err, "lab: %s\n", text)
		},
	}
	err = l.Lead(c.Context(), conn)
	bar.clear()
	if err != nil {
		return serverError(err)
	}
	if err := st.point(dir); err != nil {
		return err
	}
	return a.showCampaign(now, dir, &f.output)
}

// serverError gives a refusal by the NATS server the exit status of bad input.
func serverError(err error) error {
	if errors.Is(err, campaign.ErrRefused) {
		return &failure{Usage, err}
	}
	return err
}

func (a *app) showCampaign(c *campaign.Campaign, dir string, out *output) error {
	r := shownCampaign{c, dir, out.quiet, out.verbose}
	if err := out.each(func(f format, w io.Writer, s screen) error { return f.campaign(w, s, r) }); err != nil {
		return err
	}
	return status(c.Verdict)
}

// common returns the options that all runs of a campaign share, as a regression without a seed.
func (f runFlags) common(c *cobra.Command, lab labs.Lab, o labs.Options) *regression {
	r := &regression{Format: labs.Format, Lab: lab.Name}
	if f.plan != "" {
		r.Faults = &o.Plan
	}
	for _, flag := range regressionFlags {
		if is := c.Flags().Lookup(flag); is.Changed && flag != "seed" && flag != "seeds" && flag != "vary" {
			r.add(flag, strings.Trim(is.Value.String(), "[]"))
		}
	}
	if f.check == nil { // a regression without check would select all
		r.add("check", labs.CheckDefault)
	}
	if !c.Flags().Changed("knobs") && len(lab.System.Knobs) > 0 { // a regression would default to no random knobs
		r.add("knobs", labs.KnobsAuto)
	}
	return r
}

// campaign finds the folder of an interrupted campaign and reads it into c, or else creates a new folder. This process has
// exclusive use of the folder until the lock is closed.
func (s store) campaign(c *campaign.Campaign) (dir string, lock io.Closer, err error) {
	fail := func(err error) (string, io.Closer, error) {
		return "", nil, badly("cannot write to the store %s: %w", s.dir, cause(err))
	}
	found, err := fs.Glob(os.DirFS(filepath.Join(s.dir, c.Lab)), "*/"+campaign.File)
	if err != nil {
		return fail(err)
	}
	plain := func(command string) string { before, _, _ := strings.Cut(command, " --workers "); return before }
	for _, path := range slices.Backward(found) {
		at := filepath.Join(s.dir, c.Lab, filepath.Dir(path))
		old, err := campaign.Read(at)
		if err != nil || old.State == campaign.Finished || old.Build != c.Build || plain(old.Command) != plain(c.Command) {
			continue
		}
		if old.Seeds != c.Seeds || old.Portion < 1 {
			return "", nil, badly("%s is damaged: its seeds or portion are invalid; remove it to start again", at)
		}
		dir = at
		file, err := host.Lock(dir)
		if err != nil {
			return "", nil, badly("another process is already running the campaign %s", dir)
		}
		old.Workers = nil // workers are counted again
		*c = *old
		return dir, file, nil
	}
	dir = s.path(c.Lab, fmt.Sprintf("%d-to-%d", c.Seed, c.Seed+uint64(c.Seeds)-1))
	for n := 2; ; n++ {
		err := os.Mkdir(dir, 0o777)
		if err == nil {
			break
		}
		if !errors.Is(err, fs.ErrExist) {
			return fail(err)
		}
		dir = s.path(c.Lab, fmt.Sprintf("%d-to-%d-%d", c.Seed, c.Seed+uint64(c.Seeds)-1, n))
	}
	file, err := host.Lock(dir)
	if err != nil {
		return fail(err)
	}
	return dir, file, nil
}

// smallest replays a group's shrunk run, as a worker sent it, and saves it. It returns the folder, relative to the results
// directory.
func (a *app) smallest(ctx context.Context, text string, st store) (string, error) {
	lab, o, _, err := a.sent("a worker's smallest run", text)
	if err != nil {
		return "", err
	}
	run, err := labs.Do(ctx, lab, o)
	if err != nil {
		return "", classed(err)
	}
	folder, err := st.saveAgain(run, lab, a.name)
	if err != nil {
		return "", err
	}
	rel, err := filepath.Rel(st.dir, folder)
	return filepath.ToSlash(rel), err
}

// A shownCampaign is a campaign to be printed, with its folder.
type shownCampaign struct {
	*campaign.Campaign
	folder  string
	quiet   bool
	verbose bool
}

func (r shownCampaign) title() string {
	return fmt.Sprintf("%s, seeds %d to %d", r.Lab, r.Seed, r.Seed+uint64(r.Seeds)-1)
}

// doubt returns the reason if the campaign is incomplete or unknown, which its groups need not show; otherwise "".
func (r shownCampaign) doubt() string {
	if r.Runs < r.Seeds || r.Verdict == history.Undetermined {
		return r.Reason
	}
	return ""
}

// what returns the name of a group's guarantee, or "the run as a whole".
func what(g labs.Group) string {
	if g.ID == "" {
		return "the run as a whole"
	}
	return g.ID + " " + g.Name
}

// told describes a group: its number of runs, their seeds, and the reason.
func told(g labs.Group, runs int) string {
	also := ""
	if len(g.Also) > 0 {
		also = " (some also " + strings.Join(g.Also, ", ") + ")"
	}
	return fmt.Sprintf("%d of %s, with seed %s%s: %s", g.Runs, count(runs, "run"), labs.Seeds(g.Seeds), also, g.Reason)
}

func textCampaign(w io.Writer, s screen, r shownCampaign) error {
	p := &printer{w: w, s: s}
	head := fmt.Sprintf("%s: %s, %d passed, %d failed, %d unknown%s", r.title(), count(r.Runs, "run"), r.Passed, r.Failed, r.Unknown, byChance(r.ByChance))
	if r.quiet {
		p.line(s.paint(r.Verdict, r.Verdict.String()) + "  " + head + "  " + r.folder + because(oneLine(r.Reason)))
		return p.err
	}
	p.text(head)
	p.line("")
	p.results(countedRows(r.Guarantees, r.Runs), r.verbose, false)
	p.line("")
	for _, g := range r.Groups {
		p.text(fmt.Sprintf("%s%s: %s: %s", g.Verdict, excuse(g.Excused), what(g), told(g, r.Runs)))
		if g.Shrunk != "" {
			p.line("  smallest run: " + g.Shrunk)
		}
		if g.Verdict == history.Fail && g.Command != "" {
			p.line("  repeat it:    " + g.Command)
		}
	}
	var notes []advice
	for _, c := range r.Guarantees {
		if c.Tier == labs.TierAdvisory && c.Fail > 0 {
			notes = append(notes, advice{c.ID, c.Name, "", counted(c)})
		}
	}
	p.advisories(notes)
	if n := len(r.Unreached); n > 0 && r.verbose {
		p.text(fmt.Sprintf("%s never reached: %s", count(n, "probe"), strings.Join(r.Unreached, "; ")))
	}
	for _, by := range r.Workers {
		p.text(fmt.Sprintf("worker %s completed %s", by.Name, count(by.Runs, "run")))
	}
	p.verdict(r.Verdict, r.Reason)
	p.line("campaign:   " + r.folder)
	return p.err
}

func junitCampaign(w io.Writer, _ screen, r shownCampaign) error {
	s := &junitSuite{Name: r.title()}
	for _, c := range r.Guarantees {
		text := c.Statement
		for _, g := range r.Groups {
			if g.ID == c.ID && !g.Excused {
				text += "\n" + told(g, r.Runs) + "\nrepeat it: " + g.Command
			}
		}
		s.addResult(r.Lab, c.ID+" "+c.Name, c.Tier, c.Verdict(r.Runs), counted(c), text)
	}
	for _, g := range r.Groups {
		if g.ID == "" && !g.Excused {
			s.add(r.Lab, what(g), g.Verdict, told(g, r.Runs), "repeat it: "+g.Command)
		}
	}
	if why := r.doubt(); why != "" {
		s.add(r.Lab, "the campaign as a whole", history.Undetermined, why, "")
	}
	s.lasted(r.Updated.Sub(r.Started))
	return s.write(w)
}

func githubCampaign(w io.Writer, _ screen, r shownCampaign) error {
	p := &printer{w: w}
	for _, g := range r.Groups {
		if !g.Excused {
			p.annotate(g.Verdict, r.title()+": "+what(g), told(g, r.Runs)+"\nrepeat it: "+g.Command)
		}
	}
	if why := r.doubt(); why != "" {
		p.annotate(history.Undetermined, r.title(), why)
	}
	p.line(fmt.Sprintf("%s: %d of %s passed", r.title(), r.Passed, count(r.Runs, "run")))
	return p.err
}

func markdownCampaign(w io.Writer, _ screen, r shownCampaign) error {
	p := &markdownPage{printer{w: w}}
	p.head(r.Verdict, r.title())
	for _, g := range r.Groups {
		if g.Excused {
			continue
		}
		p.item(g.Verdict, what(g), told(g, r.Runs))
		if g.Command != "" {
			p.line("")
			p.line("      " + escape.Line(g.Command))
			p.line("")
		}
	}
	if why := r.doubt(); why != "" {
		p.item(history.Undetermined, "the campaign as a whole", why)
	}
	p.line("")
	p.line(fmt.Sprintf("%d of %s passed.", r.Passed, count(r.Runs, "run")))
	p.line("")
	return p.err
}
