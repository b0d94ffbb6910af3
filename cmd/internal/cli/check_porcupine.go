package cli

import (
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"

	"faultlab/checker/history"
	"faultlab/cmd/internal/store"
)

// This file has the part of lab check --model that uses Porcupine as a second checker.

// historyPorcupineSteps is Porcupine's default budget for the passing objects of one history.
const historyPorcupineSteps = 100_000

// confirmation returns the request for Porcupine to confirm one history.
func (q *historyFlags) confirmation() *history.Confirmation {
	if q.porcupineAll {
		return &history.Confirmation{Steps: math.MaxInt}
	}
	return &history.Confirmation{Steps: historyPorcupineSteps}
}

// disputedHistory returns the internal error for a history on which the checkers disagree. It copies the history's
// files into a new folder of the store, because a pipe cannot be read again.
func disputedHistory(st store.Store, name, disagreement string, inputs []*historyInput) error {
	err := fmt.Errorf("internal error in the check of %s: %s", name, disagreement)
	dir, unsaved := saveInputs(st.Dir, inputs)
	return disagreementError(err, dir, unsaved)
}

// saveInputs copies history files into a new folder below parent, and returns the folder.
func saveInputs(parent string, inputs []*historyInput) (string, error) {
	if err := os.MkdirAll(parent, 0o777); err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(parent, "disagreement-")
	if err != nil {
		return "", err
	}
	for i, in := range inputs {
		if err := in.copyTo(filepath.Join(dir, fmt.Sprint("history-", i+1))); err != nil {
			return "", errors.Join(err, os.RemoveAll(dir))
		}
	}
	return dir, nil
}

// copyTo writes the whole input to a new file.
func (in *historyInput) copyTo(path string) error {
	text := in.reread()
	if text == nil {
		return fmt.Errorf("%s cannot be read again", in.name)
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, text)
	return errors.Join(err, file.Close())
}
