package labs

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"faultlab/internal/atomicfile"
)

// This file renders the checkers' pictures of failures into a run folder.

// Draw writes the checkers' pictures of failures into the run's folder. A picture that cannot be rendered does not affect the
// verdict, and Undrawn returns the reason. Draw returns only errors from writing files.
func (run *Run) Draw(dir string) error {
	run.undrawn = map[string]string{}
	for _, j := range run.Judged {
		if j.Picture == nil {
			continue
		}
		page, err := Drawn(j.Picture)
		if err != nil {
			run.undrawn[j.ID] = err.Error()
			continue
		}
		if err := atomicfile.Replace(filepath.Join(dir, j.ID+".html"), page); err != nil {
			return err
		}
	}
	return nil
}

// Drawn renders a picture and returns its bytes. It converts a panic into an error.
func Drawn(picture func(io.Writer) error) (page []byte, err error) {
	defer func() {
		if what := recover(); what != nil {
			err = errors.New(strings.Join(strings.Fields(fmt.Sprint(what)), " "))
		}
	}()
	var b bytes.Buffer
	err = picture(&b)
	return b.Bytes(), err
}

// Undrawn returns why the picture of a guarantee's failure could not be rendered. It returns "" if the picture was rendered or
// the checker has none.
func (run *Run) Undrawn(id string) string { return run.undrawn[id] }

// Pictures returns the names of the files that hold the checkers' pictures of failures, by guarantee id.
func (run *Run) Pictures() map[string]string {
	names := map[string]string{}
	for _, j := range run.Judged {
		if j.Picture != nil && run.undrawn[j.ID] == "" {
			names[j.ID] = j.ID + ".html"
		}
	}
	return names
}
