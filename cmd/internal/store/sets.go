package store

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/internal/ownrun"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
	"faultlab/nodes/cluster/host"
)

// SummaryFile is the file with the results of a multi-seed run.
const SummaryFile = "summary.json"

// SaveSet saves the summary and the code coverage of a multi-seed run in a new folder, and returns the folder.
func (s Store) SaveSet(set *labs.Set) (string, error) {
	text, err := labs.JSON(set)
	if err != nil {
		return "", err
	}
	return s.createFolder(s.rangePath(set.Lab, set.Seed, set.Seeds), func(dir string) error {
		if err := os.WriteFile(filepath.Join(dir, SummaryFile), text, 0o666); err != nil {
			return err
		}
		return set.SaveCoverage(dir)
	})
}

// SaveCampaign saves a finished campaign in a new folder, and returns the folder.
func (s Store) SaveCampaign(c *campaign.Campaign) (string, error) {
	return s.createFolder(s.rangePath(c.Lab, c.Seed, c.Seeds), c.Save)
}

// SaveFiles saves the results of Go tests, which fill writes, in a new folder for n consecutive seeds. It returns the folder.
func (s Store) SaveFiles(lab string, first uint64, n int, fill func(dir string) error) (string, error) {
	dir, err := s.createFolder(s.rangePath(lab, first, n), fill)
	if err == nil {
		ownrun.Folder{Dir: dir, File: gotest.ResultsFile}.Mark()
	}
	return dir, err
}

// rangePath returns the folder for the results of n consecutive seeds.
func (s Store) rangePath(lab string, first uint64, n int) string {
	return s.path(lab, fmt.Sprintf("%d-to-%d", first, first+uint64(n)-1))
}

// createFolder atomically creates a folder with the files that fill writes. It returns path, or a similar path if that
// one is taken.
func (s Store) createFolder(path string, fill func(dir string) error) (string, error) {
	tmp, err := atomicfile.Folder(filepath.Dir(path))
	if err != nil {
		return "", s.writeError(err)
	}
	defer os.RemoveAll(tmp)
	if err := fill(tmp); err != nil {
		return "", s.writeError(err)
	}
	if path, err = labs.Place(tmp, path); err != nil {
		return "", s.writeError(err)
	}
	return path, nil
}

// OpenCampaign finds the folder of an interrupted campaign and reads it into c, or else creates a new folder. This
// process has exclusive use of the folder until the lock is closed.
func (s Store) OpenCampaign(c *campaign.Campaign) (dir string, lock io.Closer, err error) {
	found, err := fs.Glob(os.DirFS(filepath.Join(s.Dir, c.Lab)), "*/"+campaign.File)
	if err != nil {
		return "", nil, s.writeError(err)
	}
	plain := func(command string) string { before, _, _ := strings.Cut(command, " --workers "); return before }
	for _, path := range slices.Backward(found) {
		at := filepath.Join(s.Dir, c.Lab, filepath.Dir(path))
		old, err := campaign.Read(at)
		if err != nil || old.State == campaign.Finished || old.Build != c.Build || plain(old.Command) != plain(c.Command) {
			continue
		}
		if old.Fingerprint != c.Fingerprint { // the user's system has changed
			continue
		}
		if old.Seeds != c.Seeds || old.Portion < 1 {
			return "", nil, usage.Errorf("%s is damaged: its seeds or portion are invalid; remove it to start again", at)
		}
		dir = at
		file, err := host.Lock(dir)
		if err != nil {
			return "", nil, usage.Errorf("another process is already running the campaign %s", dir)
		}
		old.Workers = nil // workers are counted again
		*c = *old
		return dir, file, nil
	}
	dir = s.rangePath(c.Lab, c.Seed, c.Seeds)
	for n := 2; ; n++ {
		err := os.Mkdir(dir, 0o777)
		if err == nil {
			break
		}
		if !errors.Is(err, fs.ErrExist) {
			return "", nil, s.writeError(err)
		}
		dir = fmt.Sprintf("%s-%d", s.rangePath(c.Lab, c.Seed, c.Seeds), n)
	}
	file, err := host.Lock(dir)
	if err != nil {
		return "", nil, s.writeError(err)
	}
	return dir, file, nil
}
