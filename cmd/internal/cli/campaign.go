package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/runspec"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

// doCampaign runs a campaign: a multi-seed run whose seeds are distributed to workers. It resumes a campaign that was
// interrupted.
func (a *app) doCampaign(ctx context.Context, lab labs.Lab, o labs.Options, f runFlags, st store.Store) error {
	switch {
	case o.Real && f.compose == nil && f.Bin == "":
		return usage.Errorf("--workers cannot be used with --on %s: workers run a compose file, a --bin program, "+
			"or built-in nodes in the simulator; split the seeds with --part instead", o.On)
	case f.during > 0 || f.keep == "all":
		return usage.Errorf("--workers cannot be used with --for or --keep all: " +
			"a campaign runs a fixed number of --seeds, and keeps the smallest run of each failure")
	case f.failFast:
		return usage.Errorf("--fail-fast cannot be used with --workers, because workers finish seeds in any order; " +
			"leave one out, or split the seeds with --part")
	}
	topology, err := lab.Topology(o.Nodes)
	if err == nil && f.compose == nil {
		topology, err = lab.System.Tuned(topology, o.Settings.Map())
	}
	if err != nil {
		return usage.Errorf("%w", err)
	}
	own := localSubject{app: a, flags: f, fingerprint: f.workerFingerprint(o)}
	text, err := own.encode(f.sharedOptions(lab, o), nil)
	if err != nil {
		return err
	}
	if _, _, _, err := own.decode("--workers", text); err != nil { // every worker would refuse it
		return err
	}
	o.Known = a.unfixedFailures(ctx, o.Known, f, st)
	command := a.commandOf(lab, f)
	now := &campaign.Campaign{
		Format: labs.Format, ID: lab.Name + "-" + strings.ToLower(rand.Text()[:12]), Lab: lab.Name, On: f.On,
		Nemesis: strings.Join(o.Nemesis, ","), Nodes: len(topology.Members), Bug: o.Bug, Seed: f.Seed, Seeds: f.Seeds,
		Portion: min(max(1, f.Seeds/32), 64), Command: command + " --workers " + shellQuote(campaign.Redact(f.workers)),
		Build: st.Build, Started: st.Started.UTC().Truncate(time.Second), Groups: []labs.Group{},
		Fingerprint: own.fingerprint,
	}
	conn, err := f.nats.Connect(f.workers, "lab run "+lab.Name, nil)
	if err != nil {
		return usage.Errorf("--workers: %w", err)
	}
	defer conn.Close()
	dir, lock, err := st.OpenCampaign(now)
	if err != nil {
		return err
	}
	defer lock.Close()
	before := now.Runs
	if now.State != "" {
		f.output.Say(fmt.Sprintf("resuming the campaign %s after %s", dir, plural.Count(before, "run")))
	}
	bar := a.bar(f.output.Quiet)
	l := &campaign.Leader{
		Campaign: now, Dir: dir, Run: text, Lab: lab, Guarantees: lab.Promises(topology, o.Demands),
		Smallest: func(ctx context.Context, text string) (string, error) { return own.saveShrunk(ctx, text, st) },
		Annotate: func(sum *labs.Sum) {
			sum.Known = o.Known
			a.addRepeatCommands(lab, f, sum)
		},
		Repeat: func(ctx context.Context, seed uint64, vary []uint64) (*labs.Run, error) {
			o := o
			o.Seed, o.Vary = seed, vary
			return labs.Do(ctx, lab, o)
		},
		Changed: func(c *campaign.Campaign) {
			bar.Show(func() string {
				left := ""
				if done := c.Runs - before; done > 0 && c.Runs < c.Seeds {
					remaining := time.Since(st.Started) / time.Duration(done) * time.Duration(c.Seeds-c.Runs)
					left = ", " + phrase.Duration(remaining.Round(time.Second)) + " to go"
				}
				return fmt.Sprintf("%d of %d seeds, %s, %d failed, %d unknown%s",
					c.Runs, c.Seeds, plural.Count(len(c.Workers), "worker"), c.Failed, c.Unknown, left)
			})
		},
		Say: func(text string) {
			bar.Clear()
			fmt.Fprintln(a.err, strings.Join(terminal.Wrap("lab: "+text, a.screen.Width), "\n"))
		},
	}
	err = l.Lead(ctx, conn)
	bar.Clear()
	if errors.As(err, new(*fs.PathError)) && now.Failed > 0 {
		a.unsaved.note(usage.Errorf("cannot write to the store %s: %w", st.Dir, usage.Cause(err)))
		return cmp.Or[error](f.output.PrintCampaign(now, dir), silentExit{Failed})
	}
	if err != nil {
		if now.Failed+now.Doubted > 0 { // the error must not hide them
			err = errors.Join(err, f.output.PrintCampaign(now, dir))
		}
		return serverError(err)
	}
	a.unsaved.note(st.SetLatest(dir))
	return a.showCampaign(now, dir, &f.output)
}

// serverError attaches the exit status for bad input to err if err is a rejection by the NATS server.
func serverError(err error) error {
	if errors.Is(err, campaign.ErrRefused) {
		return &statusError{Usage, err}
	}
	return err
}

func (a *app) showCampaign(c *campaign.Campaign, dir string, out *output.Writer) error {
	if err := out.PrintCampaign(c, dir); err != nil {
		return err
	}
	return verdictError(c.Verdict)
}

// sharedOptions returns the options that all runs of a campaign share, as a regression without a seed.
func (f runFlags) sharedOptions(lab labs.Lab, o labs.Options) *regression.File {
	r := &regression.File{Format: labs.Format, Lab: lab.Name}
	if f.Plan != "" {
		r.Faults, f.Nemesis = &o.Plan, nil
		f.Actions = o.Actions
	}
	if f.Check == nil && f.compose == nil { // a regression without check would select all
		f.Check = []string{labs.CheckDefault}
	}
	r.AddFlags(f.Flags(runspec.Range))
	return r
}

// saveShrunk replays and saves the shrunk run that a worker sent for a group of failures. It returns the run folder,
// relative to the results directory.
func (s localSubject) saveShrunk(ctx context.Context, text string, st store.Store) (string, error) {
	lab, o, _, err := s.decode("a worker's smallest run", text)
	if err != nil {
		return "", err
	}
	run, err := labs.Do(ctx, lab, o)
	if err != nil {
		return "", withStatus(err)
	}
	folder, err := s.app.saveForReplay(st, run, lab)
	if err != nil {
		return "", err
	}
	rel, err := filepath.Rel(st.Dir, folder)
	return filepath.ToSlash(rel), err
}
