package labs

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"faultlab/nodes"
)

// This file finds where the replay of simulated Go programs first differs from the saved run.

const checkpointsFile = "checkpoints.json" // holds nodes.Checkpoints

// ReadCheckpoints reads the checkpoints (periodic hashes of the simulation) from a run folder. It returns the zero
// value if the run has none.
func ReadCheckpoints(dir string) (c nodes.Checkpoints, err error) {
	path := filepath.Join(dir, checkpointsFile)
	text, err := ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return c, nil
	} else if err != nil {
		return c, err
	}
	if err := json.Unmarshal(text, &c); err != nil {
		return c, fmt.Errorf("%s: %s", path, jsonErrorText(text, err))
	}
	if c.Interval <= 0 || c.Interval > maxEnd {
		return c, fmt.Errorf("%s: interval_ns %d is invalid", path, c.Interval)
	}
	return c, nil
}

// A Difference is the first line that differs between the files of the same name in two run folders.
type Difference struct {
	File          string
	Line          int    // counted from 1
	Saved, Replay string // "" if the file has ended
}

// FirstDifferences returns the first difference in the merged log, in the history, and in the error of an aborted run. It
// leaves out a file that is equal in both folders, or that one of them lacks.
func FirstDifferences(saved, replay string) (all []Difference, err error) {
	for _, name := range []string{MergedLogFile, historyFile, errorFile} {
		d, err := firstDifference(saved, replay, name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if d.Line > 0 {
			all = append(all, d)
		}
	}
	return all, nil
}

// firstDifference returns the first line at which the named file differs between two run folders, or the zero value if
// the files are equal.
func firstDifference(saved, replay, name string) (Difference, error) {
	var readers [2]*bufio.Reader
	for i, dir := range []string{saved, replay} {
		file, _, err := openRegular(filepath.Join(dir, name))
		if err != nil {
			return Difference{}, err
		}
		defer file.Close()
		readers[i] = bufio.NewReader(io.LimitReader(file, maxFileSize))
	}
	for number := 1; ; number++ {
		var lines [2]string
		for i, r := range readers {
			line, err := r.ReadString('\n')
			if err != nil && err != io.EOF {
				return Difference{}, err
			}
			lines[i] = line
		}
		if lines[0] != lines[1] {
			return Difference{name, number, strings.TrimSuffix(lines[0], "\n"), strings.TrimSuffix(lines[1], "\n")}, nil
		}
		if lines[0] == "" {
			return Difference{}, nil
		}
	}
}
