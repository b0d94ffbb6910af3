package cli

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
	"faultlab/labs/grade"
)

// This file implements lab grade --store, which saves the run of each deduction for the teacher.

// deductionsFile is the name of the file in the store that lists the report of each deduction.
const deductionsFile = "deductions.txt"

// A runKeeper saves the runs of one grade.
type runKeeper struct {
	*grader
	build   *grade.Build
	store   store.Store
	folders map[*labs.Run]string
}

// createStore creates the folder of --store. Only its owner may read it, because saved runs reveal secret seeds. For the
// same reason it must not be inside the submission, whose files the next grade would give to the student's program.
func (m *grader) createStore() error {
	submitted := m.submission
	if m.all != "" {
		submitted = []string{m.all}
	}
	for _, folder := range submitted {
		if m.secret != nil && isInside(m.store, folder) {
			return usage.Errorf("--store %s is inside %s, where a submission could read the secret seeds; "+
				"choose another folder", m.store, folder)
		}
	}
	if err := os.MkdirAll(m.store, 0o700); err != nil {
		return usage.Errorf("--store %s: %w", m.store, usage.Cause(err))
	}
	return nil
}

// isInside reports whether path is folder or is below it. It does not follow links, which no submission includes.
func isInside(path, folder string) bool {
	path, _ = filepath.Abs(path)
	folder, _ = filepath.Abs(folder)
	below, err := filepath.Rel(folder, path)
	return err == nil && filepath.IsLocal(below)
}

func (m *grader) newRunKeeper(b *grade.Build) (k *runKeeper, err error) {
	k = &runKeeper{grader: m, build: b, folders: map[*labs.Run]string{}}
	k.store = store.Store{Dir: m.store, Started: time.Now()}
	k.store.Command = func(uint64, ...uint64) string { return "" } // save sets it when the folder is known
	k.store.Build, err = buildID()
	if err != nil {
		return nil, err
	}
	return k, errors.Join(k.store.Open(m.lab.Name), k.writeIndex())
}

// keep is a [grade.Grader.Keep]. An error of saving does not stop the grade; lab reports that error after the result.
func (k *runKeeper) keep(task, guarantee string, run *labs.Run) {
	if k.folders[run] == "" {
		folder, err := k.save(run)
		if err != nil {
			k.unsaved.note(usage.Errorf("save the run of %s in %q: %w", guarantee, task, err))
			return
		}
		k.folders[run] = folder
	}
	k.deductions += fmt.Sprintf("%s, %s: %s\n", escape.Line(task), guarantee, filepath.Join(k.folders[run], "report.html"))
	if err := k.writeIndex(); err != nil {
		k.unsaved.note(usage.Errorf("--store %s: %w", k.store.Dir, usage.Cause(err)))
	}
}

// save saves a run, whose program is in a temporary folder. A program that only the simulator can execute is copied to
// the store, so that lab explain can repeat the run. Any other program keeps the name that it has in the submission.
func (k *runKeeper) save(run *labs.Run) (folder string, err error) {
	saved := *run
	saved.Options.Program = slices.Clone(k.build.Program)
	if built := run.Options.Program[0]; !isOrdinary(built) {
		saved.Options.Program[0], err = k.copyProgram(built)
		if err != nil {
			return "", err
		}
	}
	folder, err = k.saveForReplay(k.store, &saved, k.lab)
	if err != nil {
		return "", err
	}
	return folder, k.store.SetLatest(folder)
}

// copyProgram copies a program to the store, and returns the absolute path of the copy.
func (k *runKeeper) copyProgram(built string) (string, error) {
	content, err := os.ReadFile(built)
	if err != nil {
		return "", err
	}
	name := fmt.Sprintf("%.6x-%s", sha256.Sum256(content), filepath.Base(built))
	path, err := filepath.Abs(filepath.Join(k.store.Dir, name))
	if err != nil {
		return "", err
	}
	program, err := atomicfile.Create(path, 0o777)
	if err != nil {
		return "", err
	}
	defer program.Discard()
	if _, err := program.Write(content); err != nil {
		return "", err
	}
	return path, program.Commit()
}

func (k *runKeeper) writeIndex() error {
	return atomicfile.Replace(filepath.Join(k.store.Dir, deductionsFile), []byte(k.deductions))
}
