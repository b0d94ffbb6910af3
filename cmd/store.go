package cmd

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"faultlab/labs"
	"faultlab/labs/report"
)

const latest = "latest" // in the results directory: a link to the last run

// A store is the results directory. It holds run folders, as store/LAB/TIME-SEED.
type store struct {
	dir     string
	command func(seed uint64, vary ...uint64) string // returns the command that reproduces a run, for its report
	build   string
	started time.Time

	omitDisks     bool // see labs.Origin
	omitMergedLog bool // the folder is that of an earlier version

	explanation *report.Explanation // that the run's folder has; may be nil
}

// open creates the lab's folder if necessary, and checks that it is writable.
func (s store) open(lab string) error {
	if s.dir == "" {
		return badly("--store is empty: name a folder")
	}
	dir := filepath.Join(s.dir, lab)
	err := os.MkdirAll(dir, 0o777)
	if err == nil {
		var probe *os.File
		if probe, err = os.CreateTemp(dir, ".unfinished-"); err == nil {
			err = errors.Join(probe.Close(), os.Remove(probe.Name()))
		}
	}
	if err != nil {
		return badly("cannot write to the store %s: %w (choose another folder with --store)", s.dir, cause(err))
	}
	return nil
}

// cause strips the path from a file error, for messages that already name the file.
func cause(err error) error {
	if p := (*fs.PathError)(nil); errors.As(err, &p) {
		return p.Err
	}
	return err
}

// path returns the folder for a run or set with this seed, named after the start time.
func (s store) path(lab, seed string) string {
	return filepath.Join(s.dir, lab, s.started.UTC().Format("20060102T150405Z")+"-"+seed)
}

// save saves a run, and returns its folder.
func (s store) save(run *labs.Run, lab labs.Lab) (string, error) {
	origin := labs.Origin{Started: s.started, Build: s.build, OmitDisks: s.omitDisks}
	dir, err := run.Save(s.path(run.Lab, fmt.Sprint(run.Options.Seed)), origin, lab.System, s.page(run))
	if errors.As(err, new(*fs.PathError)) || errors.As(err, new(*os.LinkError)) {
		return "", badly("cannot write to the store %s: %w", s.dir, err)
	}
	return dir, err
}

// page returns the function that writes the run's report.html.
func (s store) page(run *labs.Run) func(io.Writer) error {
	return func(w io.Writer) error {
		o := report.Options{Command: s.command(run.Options.Seed, run.Options.Vary...), Build: s.build, Files: labs.Files(), Pictures: run.Pictures()}
		o.Explanation = s.explanation
		for _, name := range run.OptionalFiles() {
			if name != labs.MergedLogFile || !s.omitMergedLog {
				o.Files = append(o.Files, name)
			}
		}
		return report.Write(w, run, o)
	}
}

// point makes dir the last run.
func (s store) point(dir string) error {
	to, err := filepath.Rel(s.dir, dir)
	if err != nil {
		return err
	}
	link, tmp := filepath.Join(s.dir, latest), filepath.Join(s.dir, fmt.Sprintf(".unfinished-latest-%d", os.Getpid()))
	if err := os.Symlink(to, tmp); err != nil {
		if err := os.WriteFile(tmp, []byte(to+"\n"), 0o666); err != nil { // no symbolic links: write the path to a file
			return badly("cannot write to the store %s: %w", s.dir, cause(err))
		}
	}
	if err := os.Rename(tmp, link); err != nil {
		os.Remove(tmp)
		return badly("cannot write to the store %s: %w", s.dir, cause(err))
	}
	return nil
}

// find returns the run folder that args names, or the last run if args is empty.
func (s store) find(args []string) (string, error) {
	if len(args) > 0 {
		dir := args[0]
		info, err := os.Stat(dir)
		switch {
		case err != nil:
			return "", badly("there is no run folder %s: %w", dir, cause(err))
		case !info.IsDir():
			return "", badly("%s is a file, not a run folder such as store/LAB/TIME-SEED; to check a history file, use lab check --model", dir)
		}
		return dir, nil
	}
	link := filepath.Join(s.dir, latest)
	dir, err := filepath.EvalSymlinks(link)
	if err != nil {
		return "", badly("there is no last run in %s: name a run folder, or use lab run first", s.dir)
	}
	if text, err := labs.ReadFile(dir); err == nil {
		dir = filepath.Join(s.dir, strings.TrimSpace(string(text)))
	}
	return dir, nil
}

// load reads a run folder and judges it.
func (a *app) load(dir string) (*labs.Run, labs.Lab, labs.Origin, error) {
	if _, err := os.Stat(filepath.Join(dir, summaryFile)); err == nil {
		return nil, labs.Lab{}, labs.Origin{}, badly("%s is a multi-seed run: name the folder of a single run (%s lists the saved ones)", dir, summaryFile)
	}
	run, lab, origin, err := labs.Load(dir, a.readers())
	if err != nil && !errors.As(err, new(*labs.Crash)) {
		err = &failure{Usage, err}
	}
	return run, lab, origin, err
}

func hashFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return "sha256:" + hex.EncodeToString(h.Sum(nil)), nil
}
