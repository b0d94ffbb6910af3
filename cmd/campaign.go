package cmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
	"faultlab/labs/campaign"
	"faultlab/nodes/host"
)

// doCampaign has workers do the runs of a set, and goes on with one that was interrupted.
func (a *app) doCampaign(c *cobra.Command, lab labs.Lab, o labs.Options, f runFlags, st store) error {
	p, _ := where(f.on, f.image, f.system(lab))
	switch {
	case p.real:
		return badly("--workers: a campaign is for the simulator, and not for --on %s", p.name)
	case len(o.Program) > 0:
		return badly("--workers: workers have the labs' own nodes alone; for a program of yours give each machine a part of the seeds (--part 1/40)")
	case f.during > 0 || f.keep == "all":
		return badly("--workers: it takes a number of --seeds, and keeps the smallest run of each failure; leave --for and --keep out")
	}
	topology, err := lab.Topology(o.Nodes)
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
		f.output.say(fmt.Sprintf("going on with %s, of which %d runs were done", dir, before))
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
	r := shownCampaign{c, dir, out.quiet}
	if err := out.each(func(f format, w io.Writer, s screen) error { return f.campaign(w, s, r) }); err != nil {
		return err
	}
	return status(c.Verdict)
}

// common is what all runs of a campaign have in common, as a regression without a seed.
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
	return r
}

// campaign finds the folder of a campaign that was interrupted, and reads it into c, or makes a new one. The folder is this
// process's alone until the lock is closed.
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
		dir = at
		file, err := host.Lock(dir)
		if err != nil {
			return "", nil, badly("%s is under way already, by another process", dir)
		}
		old.Workers = nil // which are counted again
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

// smallest does the smallest run of a group again and keeps it: it gives what it gave the worker.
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

// share is the part of seeds that --part names: 3/40, or index/40 where Kubernetes says which in JOB_COMPLETION_INDEX.
func (f *runFlags) share() error {
	which, all, ok := strings.Cut(f.part, "/")
	of, err := strconv.Atoi(strings.TrimSpace(all))
	wrong := func() error {
		return badly("--part %s: the third of 40 parts is 3/40; index/40 takes its number from JOB_COMPLETION_INDEX, as Kubernetes' indexed jobs have it", f.part)
	}
	if !ok || err != nil || of < 1 {
		return wrong()
	}
	n := 0
	if which = strings.TrimSpace(which); which == "index" {
		n, err = strconv.Atoi(os.Getenv("JOB_COMPLETION_INDEX"))
		n++
	} else {
		n, err = strconv.Atoi(which)
	}
	if err != nil || n < 1 || n > of {
		return wrong()
	}
	if f.seeds < of {
		return badly("--part %s: %d seeds have no %d parts", f.part, f.seeds, of)
	}
	from, to := portion(f.seeds, n-1, of), portion(f.seeds, n, of)
	f.seed, f.seeds = f.seed+uint64(from), to-from
	return nil
}

// portion is seeds*n/of, of numbers whose product may be too large.
func portion(seeds, n, of int) int {
	if seeds < math.MaxInt/of {
		return seeds * n / of
	}
	return seeds / of * n
}

func (a *app) summaryCommand() *cobra.Command {
	var out output
	st := store{}
	c := &cobra.Command{
		Use:   "summary DIR...",
		Short: "Add up sets of runs that several machines did",
		Long: `summary adds up the sets that lab run --part left on several machines, and gives the verdict on the
whole. DIR is the folder of a set, or one with such folders in it, at any depth. Seeds that are there
twice are an error; if a part between others is missing, the verdict is unknown at best. It leaves a
folder with campaign.json.`,
		Example: `  lab run LAB --seeds 4000 --part 3/40
  lab summary parts/`,
		Args: func(c *cobra.Command, args []string) error {
			if len(args) == 0 {
				return badly("which sets? name folders that have a %s in them", summaryFile)
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			if err := out.open(a); err != nil {
				return err
			}
			defer out.discard()
			st.started = time.Now()
			return a.doSummary(args, &out, st)
		},
	}
	c.Flags().StringVar(&st.dir, "store", defaultStore, "the `folder` that run folders are kept in")
	out.flags(c)
	return c
}

func (a *app) doSummary(dirs []string, out *output, st store) error {
	var sets []*labs.Set
	var names []string
	for _, dir := range dirs {
		err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || d.Name() != summaryFile {
				return err
			}
			set, err := readSet(path)
			sets, names = append(sets, set), append(names, path)
			return err
		})
		if f := (*failure)(nil); errors.As(err, &f) {
			return err
		}
		if err != nil {
			return badly("cannot read %s: %w", dir, cause(err))
		}
	}
	if len(sets) == 0 {
		return badly("%s: no %s is there", strings.Join(dirs, ", "), summaryFile)
	}
	order := make([]int, len(sets))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(i, j int) int { return cmp.Compare(sets[i].Seed, sets[j].Seed) })
	first := sets[order[0]]
	lab, err := a.lab(first.Lab)
	if err != nil {
		return err
	}
	c := &campaign.Campaign{Format: labs.Format, Lab: first.Lab, On: first.On, Nemesis: first.Nemesis, Nodes: first.Nodes, Bug: first.Bug, Seed: first.Seed, State: campaign.Finished, Started: st.started.UTC().Truncate(time.Second)}
	sum := &labs.Sum{}
	for n, i := range order {
		s := sets[i]
		if s.Lab != first.Lab || s.On != first.On || s.Nemesis != first.Nemesis || s.Nodes != first.Nodes || s.Bug != first.Bug {
			return badly("%s and %s are of different campaigns: lab, nodes, faults or bug differ", names[order[0]], names[i])
		}
		if n > 0 {
			if before := sets[order[n-1]]; s.Seed < before.Seed+uint64(before.Seeds) {
				return badly("%s and %s both have seed %d", names[order[n-1]], names[i], s.Seed)
			}
		}
		c.Seeds = int(s.Seed-first.Seed) + s.Seeds // with those of a part that is missing
		if err := sum.Add(s.Sum); err != nil {
			return badly("%s and %s cannot be added up: %w", names[order[0]], names[i], err)
		}
	}
	topology, err := lab.Topology(first.Nodes)
	if err != nil {
		return badly("%s: %w", names[order[0]], err)
	}
	c.Fill(sum, lab, lab.Promises(topology, labs.Demands{}))
	if err := st.open(lab.Name); err != nil {
		return err
	}
	dir := st.path(lab.Name, fmt.Sprintf("%d-to-%d", c.Seed, c.Seed+uint64(c.Seeds)-1))
	tmp, err := os.MkdirTemp(filepath.Dir(dir), ".unfinished-")
	if err == nil {
		defer os.RemoveAll(tmp)
		err = errors.Join(c.Save(tmp), os.Chmod(tmp, 0o755))
	}
	if err == nil {
		dir, err = labs.Place(tmp, dir)
	}
	if err != nil {
		return badly("cannot write to the store %s: %w", st.dir, cause(err))
	}
	return a.showCampaign(c, dir, out)
}

func readSet(path string) (*labs.Set, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, badly("cannot read %s: %w", path, cause(err))
	}
	set := &labs.Set{}
	if err := json.Unmarshal(text, set); err != nil {
		return nil, badly("%s: %w", path, err)
	}
	if set.Format != labs.Format || set.Sum == nil {
		return nil, badly("%s: it was written by a version whose sets cannot be added up", path)
	}
	return set, nil
}

// A shownCampaign is a campaign and where it is.
type shownCampaign struct {
	*campaign.Campaign
	folder string
	quiet  bool
}

func (r shownCampaign) title() string {
	return fmt.Sprintf("%s, seeds %d to %d", r.Lab, r.Seed, r.Seed+uint64(r.Seeds)-1)
}

// what names a group.
func what(g labs.Group) string {
	if g.ID == "" {
		return "the run as a whole"
	}
	return g.ID + " " + g.Name
}

// told says of a group how many runs there were, and why.
func told(g labs.Group, runs int) string {
	also := ""
	if len(g.Also) > 0 {
		also = " (and " + strings.Join(g.Also, ", ") + ")"
	}
	return fmt.Sprintf("%d of %s%s, seed %s: %s", g.Runs, count(runs, "run"), also, labs.Seeds(g.Seeds), g.Reason)
}

func textCampaign(w io.Writer, s screen, r shownCampaign) error {
	p := &printer{w: w, s: s}
	head := fmt.Sprintf("%s: %s, %d passed, %d failed, %d unknown%s", r.title(), count(r.Runs, "run"), r.Passed, r.Failed, r.Unknown, byChance(r.ByChance))
	if r.quiet {
		p.line(s.paint(r.Verdict, r.Verdict.String()) + "  " + head + "  " + r.folder)
		return p.err
	}
	p.text(head)
	p.line("")
	var rows []row
	for _, c := range r.Guarantees {
		v := c.Verdict(r.Runs)
		rows = append(rows, row{c.ID, c.Name, v, v.String(), counted(c)})
	}
	p.table(rows)
	p.line("")
	for _, g := range r.Groups {
		by := ""
		if g.Excused {
			by = " by chance, and judged in other runs"
		}
		p.text(fmt.Sprintf("%s%s: %s: %s", g.Verdict, by, what(g), told(g, r.Runs)))
		if g.Shrunk != "" {
			p.line("  smallest run: " + g.Shrunk)
		}
		if g.Verdict == history.Fail && g.Command != "" {
			p.line("  repeat it:    " + g.Command)
		}
	}
	if n := len(r.Unreached); n > 0 {
		p.text(fmt.Sprintf("%s never reached: %s", count(n, "probe"), strings.Join(r.Unreached, "; ")))
	}
	for _, by := range r.Workers {
		p.text(fmt.Sprintf("worker %s did %s", by.Name, count(by.Runs, "run")))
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
		s.add(r.Lab, c.ID+" "+c.Name, c.Verdict(r.Runs), counted(c), text)
	}
	for _, g := range r.Groups {
		if g.ID == "" && !g.Excused {
			s.add(r.Lab, what(g), g.Verdict, told(g, r.Runs), "repeat it: "+g.Command)
		}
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
	p.line(fmt.Sprintf("%s: %d of %s passed", r.title(), r.Passed, count(r.Runs, "run")))
	return p.err
}

func markdownCampaign(w io.Writer, _ screen, r shownCampaign) error {
	p := &page{printer{w: w}}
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
	p.line("")
	p.line(fmt.Sprintf("%d of %s passed.", r.Passed, count(r.Runs, "run")))
	p.line("")
	return p.err
}
