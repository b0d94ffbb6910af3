package cmd

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/atomicfile"
	"faultlab/cmd/internal/output"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
)

// saveRegression writes a failed run as a regression file, and prints the path. holds is true if the run no longer
// fails.
func (a *app) saveRegression(ctx context.Context, f shrinkFlags, run *labs.Run, lab labs.Lab, out *output.Writer,
	holds bool) error {
	path := f.save
	r, err := newRegression(run, lab)
	if err != nil {
		return err
	}
	if run.Traits().Services {
		r.AddCompose(path, lab)
	}
	if holds {
		r.Holds = dateAndVersion()
	}
	why := regression.Comment(run, lab, "")
	seeds, note := 3, ""
	if run.Traits().Deterministic && !holds && ctx.Err() == nil {
		broke, err := a.trial(ctx, path, &regressionRun{File: r},
			&regressFlags{hostAccess: f.hostAccess, output: output.Writer{Quiet: out.Quiet}})
		if err != nil {
			return err
		}
		if ctx.Err() == nil {
			seeds, note = seedsToReproduce(broke), fmt.Sprintf("; %d of %d seeds reproduce it", broke, trialSeeds)
		}
	}
	r.SetFlag("seeds", strconv.Itoa(seeds))
	text, err := r.Encode(why)
	if err != nil {
		return err
	}
	err = os.MkdirAll(filepath.Dir(path), 0o777)
	if err == nil {
		err = atomicfile.Replace(path, text)
	}
	if err != nil {
		return usage.Errorf("--save %s: %w", path, usage.Cause(err))
	}
	out.Say("saved: " + path + note + "; run it with " + a.name + " regress " + shellQuote(path) + hostArgument(lab))
	return nil
}

// dateAndVersion returns the date and the version of this build, as free text.
func dateAndVersion() string {
	what, _, _ := strings.Cut(versionText(), ", go")
	return time.Now().UTC().Format(time.DateOnly) + ", " + what
}

// relativePath makes a path below the working directory relative, so that it also works in another checkout. It returns
// other paths unchanged.
func relativePath(path string) string {
	if !filepath.IsAbs(path) {
		return path
	}
	here, err := os.Getwd()
	if err != nil {
		return path
	}
	rel, err := filepath.Rel(here, path)
	if err != nil || !filepath.IsLocal(rel) {
		return path
	}
	return "." + string(filepath.Separator) + rel
}

// trialSeeds is the number of seeds with which a regression is tried before it is saved.
const trialSeeds = 8

// trial runs a regression as lab regress would, and returns how many seeds violate the guarantee. That estimates the
// failure rate on another build, whose random choices differ.
func (a *app) trial(ctx context.Context, name string, r *regressionRun, f *regressFlags) (broke int, err error) {
	if len(r.Compose) > 0 {
		if err := r.loadCompose(ctx, a, name, nil, f); err != nil {
			return 0, err
		}
	}
	lab, o, _, err := r.options(a, name, nil)
	if err != nil {
		return 0, err
	}
	o.Brief = true
	bar, done := a.bar(f.output.Quiet), 0
	set, err := labs.DoSet(ctx, lab, o, trialSeeds, nil, func(labs.Line) {
		done++
		bar.Show(func() string { return fmt.Sprintf("trying the regression: %d of %d seeds", done, trialSeeds) })
	})
	bar.Clear()
	if err != nil {
		return 0, withStatus(err)
	}
	for _, l := range set.Runs {
		if l.Verdict == history.Fail && (r.ID() == "" || l.Of(r.ID(), history.Fail) != "") {
			broke++
		}
	}
	return broke, nil
}

// seedsToReproduce returns how many seeds, from 2 to 20, are needed to reproduce a failure with 99% probability. The
// parameter broke is the number of seeds, out of [trialSeeds], that reproduced the failure in the trial.
func seedsToReproduce(broke int) int {
	share := min(float64(broke)/trialSeeds, 0.99)
	if share <= 0 {
		return 20
	}
	return min(max(2, int(math.Ceil(math.Log(0.01)/math.Log(1-share)))), 20)
}
