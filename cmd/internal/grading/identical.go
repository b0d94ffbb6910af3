package grading

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"faultlab/internal/atomicfile"
	"faultlab/labs/grade"
)

// This file lets submissions with identical files share one grade.

// An original is the first submission with some content.
type original struct {
	*record
	done chan struct{} // is closed when the record is complete
}

// gradeOnce is like [Class.gradeInChild], but reuses the grade of an identical submission.
func (c *Class) gradeOnce(ctx context.Context, r *record) (*record, error) {
	if r.Grade != nil || r.Error != "" { // see Class.resume
		return r, nil
	}
	content := c.contentHash(r.submission)
	if content == "" {
		return c.gradeInChild(ctx, r)
	}
	own := original{r, make(chan struct{})}
	defer close(own.done)
	stored, known := c.originals.LoadOrStore(content, own)
	if !known {
		return c.gradeInChild(ctx, r)
	}
	first := stored.(original)
	<-first.done
	if first.Grade == nil {
		return c.gradeInChild(ctx, r)
	}
	g := *first.Grade
	g.Student, g.StudentID = r.submission.Student, r.submission.ID
	r.Grade, r.sameAs = &g, first.submission.Student
	page := func(w io.Writer) error { return writeGradePage(w, "grade", &g) }
	if err := atomicfile.Write(c.path(r, ".html"), page); err != nil {
		return nil, err
	}
	return r, c.save(r)
}

// contentHash returns a hash of what the grader takes from a submission. It returns "" if students get different seeds,
// or if the submission cannot be unpacked, which its grade then explains.
func (c *Class) contentHash(s grade.Submission) string {
	if !c.SameSeeds {
		return ""
	}
	dir, err := os.MkdirTemp("", "lab-grade-")
	if err != nil {
		return ""
	}
	defer os.RemoveAll(dir)
	root, why, err := c.Assignment.Unpack(s, dir)
	if why != "" || err != nil {
		return ""
	}
	if c.Assignment.Reviewer(dir, root)(&grade.Grade{Most: 1}) != nil { // the files that Assemble removes matter too
		return ""
	}
	h := sha256.New()
	if b, _ := c.Assignment.Choose(root); b != nil {
		b, _ = b.Within(dir, root)
		notice, err := b.Assemble(root)
		if err != nil {
			return ""
		}
		fmt.Fprintf(h, "%q %q\n", b.When, notice)
	}
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		sum, err := hashFile(path)
		name, _ := filepath.Rel(root, path) // a file above root, such as go.work, can change the build
		fmt.Fprintf(h, "%q %s %s\n", name, info.Mode(), sum)
		return err
	})
	if err != nil {
		return ""
	}
	return string(h.Sum(nil))
}
