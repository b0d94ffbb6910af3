// Package store manages the results directory of --store. It names and saves the folders of runs, multi-seed runs and
// campaigns, and records the last run and the seeds already covered. Package labs defines the files in a run folder.
package store

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/cmd/internal/usage"
	"faultlab/internal/ownrun"
	"faultlab/labs"
	"faultlab/nemesis"
)

const latest = "latest" // in the results directory: a link to the last run

// A Store is the results directory, as one command uses it. It holds run folders as Dir/LAB/TIME-SEED.
// Reading needs only Dir.
type Store struct {
	Dir       string
	Build     string    // identifies the build of lab that makes the runs
	Started   time.Time // when the command started; new folders are named after it
	OmitDisks bool      // see labs.Origin

	// Command returns the command that reproduces a run, for its report.
	Command func(seed uint64, vary ...uint64) string
}

// Open creates the lab's folder if necessary, and checks that it is writable.
func (s Store) Open(lab string) error {
	if s.Dir == "" {
		return usage.Errorf("--store is empty: name a folder")
	}
	dir := filepath.Join(s.Dir, lab)
	err := os.MkdirAll(dir, 0o777)
	if err == nil {
		var probe *os.File
		if probe, err = os.CreateTemp(dir, ".unfinished-"); err == nil {
			err = errors.Join(probe.Close(), os.Remove(probe.Name()))
		}
	}
	if err != nil {
		return usage.Errorf("cannot write to the store %s: %w (choose another folder with --store)",
			s.Dir, usage.Cause(err))
	}
	_ = s.ignore() // runs can be saved without it
	return nil
}

// path returns the folder for a single or multi-seed run with this seed. The folder is named after the start time.
func (s Store) path(lab, seed string) string {
	return filepath.Join(s.Dir, lab, s.Started.UTC().Format("20060102T150405Z")+"-"+seed)
}

// Save saves a run, and returns its folder.
func (s Store) Save(run *labs.Run, lab labs.Lab) (string, error) {
	return s.save(run, lab, s.path(run.Lab, fmt.Sprint(run.Options.Seed)))
}

func (s Store) save(run *labs.Run, lab labs.Lab, path string) (string, error) {
	origin := labs.Origin{Started: s.Started, Build: s.Build, OmitDisks: s.OmitDisks}
	page := reportWriter(run, reportOptions(run, s.Build, s.Command(run.Options.Seed, run.Options.Vary...)))
	dir, err := run.Save(path, origin, lab.System, page)
	if errors.As(err, new(*fs.PathError)) || errors.As(err, new(*os.LinkError)) {
		return "", s.writeError(err)
	}
	upgrades := slices.ContainsFunc(run.Schedule, func(f nemesis.Fault) bool { return f.Bin != "" || f.Image != "" })
	if err == nil && (run.Traits().UserCode() || run.Options.Real || upgrades) {
		ownrun.Run(dir).Mark()
	}
	return dir, err
}

// SaveAborted saves a run that ended with an error, and returns its folder.
func (s Store) SaveAborted(run *labs.Aborted, lab labs.Lab) (string, error) {
	return s.save(run.Run, lab, s.path(lab.Name, fmt.Sprint(run.Seed, "-error")))
}

// SetLatest records dir as the folder of the most recent run. It does nothing if dir is "".
func (s Store) SetLatest(dir string) error {
	if dir == "" {
		return nil
	}
	to, err := filepath.Rel(s.Dir, dir)
	if err != nil {
		return err
	}
	link, tmp := filepath.Join(s.Dir, latest), filepath.Join(s.Dir, fmt.Sprintf(".unfinished-latest-%d", os.Getpid()))
	if err := os.Symlink(to, tmp); err != nil {
		if err := os.WriteFile(tmp, []byte(to+"\n"), 0o666); err != nil { // no symbolic links: write the path to a file
			os.Remove(tmp)
			return s.writeError(err)
		}
	}
	if err := os.Rename(tmp, link); err != nil {
		os.Remove(tmp)
		return s.writeError(err)
	}
	return nil
}

// Find returns the run folder that args names, or the last run if args is empty.
func (s Store) Find(args []string) (string, error) {
	if len(args) > 0 {
		dir := args[0]
		info, err := os.Stat(dir)
		switch {
		case err != nil:
			return "", usage.Errorf("there is no run folder %s: %w", dir, usage.Cause(err))
		case !info.IsDir():
			return "", usage.Errorf("%s is a file, not a run folder such as store/LAB/TIME-SEED; "+
				"to check a history file, use lab check --model", dir)
		}
		return dir, nil
	}
	link := filepath.Join(s.Dir, latest)
	dir, err := filepath.EvalSymlinks(link)
	if err != nil {
		return "", usage.Errorf("there is no last run in %s: name a run folder, or use lab run first", s.Dir)
	}
	if text, err := labs.ReadFile(dir); err == nil {
		dir = filepath.Join(s.Dir, strings.TrimSpace(string(text)))
	}
	return dir, nil
}

// latestTarget returns the folder that SetLatest recorded, which may no longer exist. It returns "" if there is none.
func (s Store) latestTarget() string {
	link := filepath.Join(s.Dir, latest)
	to, err := os.Readlink(link)
	if err != nil {
		text, err := labs.ReadFile(link)
		if err != nil {
			return ""
		}
		to = strings.TrimSpace(string(text))
	}
	return filepath.Join(s.Dir, to)
}

func (s Store) writeError(err error) error {
	return usage.Errorf("cannot write to the store %s: %w", s.Dir, usage.Cause(err))
}
