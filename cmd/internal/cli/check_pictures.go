package cli

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"faultlab/checker/history"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
)

// pictures writes the files of lab check --pictures: FILE-ANOMALY-N.dot and FILE-ANOMALY-N.svg for each example that is
// a cycle, and FILE.html if the model has its own page for a failure.
type pictures struct {
	dir   string
	taken map[string]bool // file name prefixes that are in use
}

// openPictures creates the folder, so that an error is reported before anything is judged. It returns nil, which draws
// nothing, if dir is "".
func openPictures(dir string) (*pictures, error) {
	if dir == "" {
		return nil, nil
	}
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return nil, usage.Errorf("--pictures %s: cannot create the folder: %w", dir, usage.Cause(err))
	}
	return &pictures{dir: dir, taken: map[string]bool{}}, nil
}

// draw writes the pictures of one history. A picture that cannot be rendered is reported on w, and does not affect the
// verdict.
func (p *pictures) draw(j historyResult, w io.Writer) error {
	if p == nil {
		return nil
	}
	name := p.name(j.File)
	write := func(to string, picture func(io.Writer) error) error {
		page, err := labs.Drawn(picture)
		if err != nil {
			fmt.Fprintf(w, "lab: %s: %s could not be drawn: %v\n", j.File, to, err)
			return nil
		}
		return p.file(to, page)
	}
	for _, anomaly := range slices.Sorted(maps.Keys(j.Anomalies)) {
		for i, e := range j.Anomalies[anomaly] {
			if len(e.Cycle) == 0 {
				continue
			}
			base := fmt.Sprintf("%s-%s-%d", name, anomaly, i+1)
			dot, svg := pictureWriter(e.DOT, anomaly), pictureWriter(e.SVG, anomaly)
			if err := errors.Join(write(base+".dot", dot), write(base+".svg", svg)); err != nil {
				return err
			}
		}
	}
	if j.picture != nil && j.Verdict == history.Fail {
		return write(name+".html", j.picture)
	}
	return nil
}

// name returns the prefix for the pictures of a history file: its base name, with a number if an earlier file had the
// same name.
func (p *pictures) name(file string) string {
	if whole, err := filepath.Abs(file); err == nil {
		file = whole
	}
	base := filepath.Base(file)
	name := base
	for n := 2; p.taken[name]; n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	p.taken[name] = true
	return name
}

// file writes one file atomically.
func (p *pictures) file(name string, page []byte) error {
	err := atomicfile.Write(filepath.Join(p.dir, name), func(w io.Writer) error {
		_, err := w.Write(page)
		return err
	})
	if err != nil {
		return usage.Errorf("--pictures %s: cannot write %s: %w", p.dir, name, usage.Cause(err))
	}
	return nil
}

func pictureWriter(draw func(anomaly string) string, anomaly string) func(io.Writer) error {
	return func(w io.Writer) error {
		_, err := io.WriteString(w, draw(anomaly))
		return err
	}
}
