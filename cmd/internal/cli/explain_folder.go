package cli

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"faultlab/checker/history"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/explain/page"
	"faultlab/labs/tools/report"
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
	failed := slices.DeleteFunc(set.Runs, func(l labs.Line) bool { return !l.Failed() })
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

// A runFolder is the folder of a saved run.
type runFolder struct {
	dir   string
	run   *labs.Run
	lab   labs.Lab
	build string // identifies the build that produced the run
}

// hasBetterPage reports whether x is incomplete and must not replace the folder's page. An explanation without a trace
// replaces no page, and one with a trace replaces only an incomplete page.
func (f runFolder) hasBetterPage(x *explain.Explanation) bool {
	path := filepath.Join(f.dir, report.ExplanationFile)
	if info, err := os.Stat(path); !x.Incomplete || err != nil || !info.Mode().IsRegular() {
		return false
	}
	file, err := os.Open(path)
	if err != nil {
		return true
	}
	defer file.Close()
	return x.Trace == nil || !page.IsIncomplete(file)
}

// explanationPages writes the pages of one lab explain command, each into the folder of the run that it explains.
type explanationPages struct {
	app    *app
	store  store.Store
	runner labs.Lab  // the lab of the replays
	folder runFolder // at first the folder that is explained, and then the last folder that was created
	html   []byte    // the page that was last written into folder, or nil
}

// writeFirst writes the page of the first explanation, and returns its folder. It returns "" if the folder has a complete
// page or cannot be written. Neither is an error, because the last explanation may get a folder of its own.
func (p *explanationPages) writeFirst(x *explain.Explanation) (dir string) {
	if written, err := p.write(x); !written || err != nil {
		return ""
	}
	return p.folder.dir
}

// writeLast writes the page of the last explanation, and returns its folder. If the first page is in another folder, that
// page and its report get a link to the new page.
func (p *explanationPages) writeLast(x *explain.Explanation) (dir string, err error) {
	first, firstPage := p.folder, p.html
	written, err := p.write(x)
	switch {
	case err != nil:
		return "", err
	case !written && firstPage == nil:
		x.Notes = append(x.Notes, "The page of an earlier explanation was kept.")
	case firstPage != nil && first.dir != p.folder.dir:
		linkPages(first.dir, firstPage, p.folder.dir)
		// After an error, the report still leads to the first page.
		_, _ = store.RegenerateReport(first.dir, first.run, first.build, p.app.replayLine(first.lab, first.dir))
	}
	return p.folder.dir, nil
}

// write writes the page and the picture of x, and links them from the run's report. Each file is replaced whole. A run
// that differs from the folder's run gets a new folder, which becomes the last run.
func (p *explanationPages) write(x *explain.Explanation) (written bool, err error) {
	if !sameHistory(x.Original, x.Run) && page.Reduction(x) == "" {
		x.Notes = append(x.Notes, "The replay differs from the saved run, so it has a run folder of its own.")
	}
	if !sameHistory(p.folder.run, x.Run) {
		if err := p.createFolder(x.Run); err != nil {
			return false, err
		}
	} else if p.folder.hasBetterPage(x) {
		return false, nil
	}
	f := p.folder
	err = p.writePage(x)
	if picture, path := page.Picture(x), filepath.Join(f.dir, report.SliceFile); err == nil && picture != nil {
		err = atomicfile.Replace(path, picture)
	} else if err == nil {
		os.Remove(path) // an earlier explanation may have left one
	}
	if err != nil {
		return false, usage.Errorf("cannot write the explanation into %s: %w; explain a copy of the folder", f.dir, usage.Cause(err))
	}
	_, err = store.RegenerateReport(f.dir, f.run, f.build, p.app.replayLine(f.lab, f.dir))
	return true, err
}

// createFolder saves a replay in a new run folder, which becomes the last run.
func (p *explanationPages) createFolder(run *labs.Run) (err error) {
	if p.store.Build, err = buildID(); err != nil {
		return err
	}
	dir, err := p.store.Save(run, p.runner)
	if err != nil {
		return err
	}
	p.folder = runFolder{dir, run, p.runner, p.store.Build}
	return p.store.SetLatest(dir)
}

// writePage writes explain.html into the current folder.
func (p *explanationPages) writePage(x *explain.Explanation) error {
	var html bytes.Buffer
	if err := page.Write(&html, x, page.Options{Command: p.app.replayLine(p.folder.lab, p.folder.dir)}); err != nil {
		return err
	}
	if err := atomicfile.Replace(filepath.Join(p.folder.dir, report.ExplanationFile), html.Bytes()); err != nil {
		return err
	}
	p.html = html.Bytes()
	return nil
}

// linkPages gives the first page, which is in firstDir, a relative link to the page in refinedDir. It ignores errors,
// because the first page is usable without the link.
func linkPages(firstDir string, first []byte, refinedDir string) {
	from, errFrom := filepath.Abs(firstDir)
	to, errTo := filepath.Abs(filepath.Join(refinedDir, report.ExplanationFile))
	if path, err := filepath.Rel(from, to); errors.Join(errFrom, errTo, err) == nil {
		address := url.URL{Path: filepath.ToSlash(path)}
		_ = atomicfile.Replace(filepath.Join(firstDir, report.ExplanationFile), page.LinkRefined(first, address.String()))
	}
}
