package cmd

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"faultlab/checker/history"
	"faultlab/cmd/internal/atomicfile"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/labs/explain"
	"faultlab/labs/explain/page"
	"faultlab/labs/report"
)

// This file finds the run folder that lab explain reads, and writes the explanation into one.

// failedRunOfSet returns the folder of the first failed run if dir is the folder of a multi-seed run. Otherwise it
// returns dir.
func failedRunOfSet(dir string) (string, error) {
	path := filepath.Join(dir, store.SummaryFile)
	text, err := labs.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return dir, nil
	}
	var set labs.Set
	if err == nil {
		err = json.Unmarshal(text, &set)
	}
	if err != nil {
		return "", usage.Errorf("%s: %w", path, usage.Cause(err))
	}
	failed := slices.DeleteFunc(set.Runs, func(l labs.Line) bool { return l.Verdict != history.Fail })
	if len(failed) == 0 {
		return "", usage.Errorf("no run in %s failed; name the folder of one run to get its diagram", dir)
	}
	for _, l := range failed {
		// Run folders are siblings of the multi-seed run's folder. Use only the base name, because the recorded path is
		// relative to the directory where lab ran, and the results directory may have moved.
		folder := filepath.Join(dir, "..", filepath.Base(l.Folder))
		if _, err := os.Stat(folder); l.Folder != "" && err == nil {
			return folder, nil
		}
	}
	return "",
		usage.Errorf("the folders of the failed runs in %s are missing; run seed %d again", dir, failed[0].Seed)
}

// sameHistory reports whether two runs have the same faults and operations, so that an explanation of one run also
// applies to the other.
func sameHistory(a, b *labs.Run) bool {
	return len(a.Schedule) == len(b.Schedule) && slices.EqualFunc(a.History.Ops, b.History.Ops, func(a, b history.Op) bool {
		return a.Client == b.Client && a.Node == b.Node && a.Call == b.Call && a.Return == b.Return && a.Outcome == b.Outcome
	})
}

// hasExplanation reports whether the run folder has the page of an explanation.
func hasExplanation(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, report.ExplanationFile))
	return err == nil
}

// saveExplained keeps the explained run in a new run folder, which becomes the last run, and returns that folder.
func (a *app) saveExplained(st store.Store, x *explain.Explanation, lab labs.Lab) (folder string, err error) {
	if st.Build, err = buildID(); err != nil {
		return "", err
	}
	if folder, err = st.Save(x.Run, lab); err != nil {
		return "", err
	}
	if err := a.addExplanation(folder, x, x.Run, lab, st.Build); err != nil {
		return "", err
	}
	return folder, st.SetLatest(folder)
}

// addExplanation writes the page and the picture of x into the folder of a saved run, and links them from the run's
// report. Each file is replaced whole. The parameter build identifies the build that produced the run.
func (a *app) addExplanation(dir string, x *explain.Explanation, saved *labs.Run, lab labs.Lab, build string) error {
	var html bytes.Buffer
	if err := page.Write(&html, x, page.Options{Command: a.replayLine(lab, dir)}); err != nil {
		return err
	}
	err := atomicfile.Replace(filepath.Join(dir, report.ExplanationFile), html.Bytes())
	if picture, path := page.Picture(x), filepath.Join(dir, report.SliceFile); err == nil && picture != nil {
		err = atomicfile.Replace(path, picture)
	} else if err == nil {
		os.Remove(path) // an earlier explanation may have left one
	}
	if err != nil {
		return usage.Errorf("cannot write the explanation into %s: %w; explain a copy of the folder", dir, usage.Cause(err))
	}
	_, err = store.RegenerateReport(dir, saved, build, a.replayLine(lab, dir))
	return err
}
