package grading

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/internal/plural"
	"faultlab/internal/pool"
	"faultlab/labs"
	"faultlab/labs/grade"
)

// A Class grades all submissions of one assignment. Each gets its own process, so that it cannot affect another's
// grade.
type Class struct {
	Assignment *grade.Assignment
	Lab        labs.Lab
	File       string // of the assignment
	Source     string // the folder or zip file with the submissions
	Dir        string // the folder for the gradebook and the students' pages
	Version    string // of lab

	// Shared means that Dir has a folder for each assignment. [Class.Grade] then changes Dir to that folder.
	Shared bool

	// Rules is a hash of all inputs of a grade other than the submission. A grade that is saved in Dir is reused if the
	// rules, the version and the submission are unchanged.
	Rules []byte

	// SameSeeds means that all students get the same seeds, so that identical submissions are graded once.
	SameSeeds bool

	// Part, if Parts is not 0, selects one share of the submissions. It counts from 1.
	Part, Parts int

	// CanSimulate reports whether this machine can simulate ordinary programs. If so, a saved grade with [ProcessesNotice]
	// is not reused.
	CanSimulate func() bool

	// Prepare is called once, before any submission is graded. It may be nil.
	Prepare func(context.Context)

	// Command returns the process that grades one submission into a JSON file and an HTML file. It must use
	// [exec.CommandContext] with ctx. The grade counts only if the process exits with status 0.
	Command func(ctx context.Context, s grade.Submission, jsonPath, htmlPath string) (*exec.Cmd, error)

	Progress io.Writer // gets a line for each student
	Warnings io.Writer

	unpacked  string          // the temporary folder with the contents of a zip file
	warned    map[string]bool // the warnings that were printed
	originals sync.Map        // from the result of contentHash to an original
}

// ProcessesNotice starts the notice of a grade for which the simulator was not available.
const ProcessesNotice = "the submission runs as processes, in real time: "

// ErrInterrupted means that the context of [Class.Grade] ended. Another call continues with the remaining submissions.
var ErrInterrupted = errors.New("interrupted")

// A record is the saved result of one student. With it, --all resumes after an interruption.
type record struct {
	Of    string       `json:"of"`                   // a hash of all inputs of the grade
	For   *identity    `json:"assignment,omitempty"` // nil in the files of 1.5.0 and earlier
	Grade *grade.Grade `json:"grade,omitempty"`
	Error string       `json:"error,omitempty"` // why there is no grade

	submission grade.Submission
	file       string // the name of the student's files, without an extension
	sameAs     string // the student whose grade was reused, or ""
}

// submissions returns the submissions that --all names. It unpacks a zip file into c.unpacked, which the caller
// removes.
func (c *Class) submissions(ctx context.Context) (all []grade.Submission, err error) {
	info, err := os.Stat(c.Source)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return grade.Submissions(c.Source)
	case !info.Mode().IsRegular():
		return nil, errors.New("it is neither a folder nor a zip file")
	}
	if c.unpacked, err = os.MkdirTemp("", "lab-export-"); err != nil {
		return nil, err
	}
	return grade.Extract(ctx, c.Source, c.unpacked)
}

// Grade grades every submission, and updates the gradebook after each. It returns an error if any submission is left
// without a grade.
func (c *Class) Grade(ctx context.Context) error {
	if err := c.claim(); err != nil {
		return err
	}
	all, err := c.submissions(ctx)
	defer os.RemoveAll(c.unpacked)
	switch {
	case ctx.Err() != nil:
		return ErrInterrupted
	case err != nil:
		return usage.Errorf("--all %s: %w", c.Source, usage.Cause(err))
	case len(all) == 0:
		return usage.Errorf("--all %s: it contains no submission", c.Source)
	}
	c.warned = map[string]bool{}
	c.originals.Clear()
	var selected []*record
	id := c.identity()
	taken := map[string]bool{}
	for i, s := range all {
		file := fileName(s.Student, taken) // also for other parts, so that all parts agree on the names
		if c.Parts == 0 || i%c.Parts == c.Part-1 {
			c.warn(s.Warning)
			selected = append(selected, &record{For: id, submission: s, file: file})
		}
	}
	if len(selected) == 0 {
		fmt.Fprintf(c.Progress, "this part is empty: the class has %s\n", plural.Count(len(all), "submission"))
		return nil
	}
	if err := c.resume(selected); err != nil {
		return err
	}
	if c.Prepare != nil {
		c.Prepare(ctx)
	}
	if err := c.gradeAll(ctx, selected); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return ErrInterrupted
	}
	fmt.Fprintf(c.Progress, "gradebook: %s and %s\n",
		filepath.Join(c.Dir, "grades.csv"), filepath.Join(c.Dir, "grades.html"))
	var ungraded, unmatched []string
	for _, r := range selected {
		if r.submission.Unmatched != "" {
			unmatched = append(unmatched, escape.Line(r.submission.Student))
		} else if r.Grade == nil {
			ungraded = append(ungraded, escape.Line(r.submission.Student))
		}
	}
	if len(ungraded) > 0 {
		err = fmt.Errorf("the grader failed on %s: %s\nsee the gradebook's notes, and run the same command "+
			"again to retry", plural.Count(len(ungraded), "submission"), strings.Join(ungraded, ", "))
	}
	if len(unmatched) > 0 {
		err = errors.Join(err, usage.Errorf("no grade for %s: %s\ndownload the export again, or grade each with "+
			"--submission and --student", plural.Count(len(unmatched), "unmatched submission"), strings.Join(unmatched, ", ")))
	}
	return err
}

// resume gives the records their saved grades. It removes each saved grade whose inputs have changed, so that it cannot
// pass for the new one.
func (c *Class) resume(all []*record) (err error) {
	if err := os.MkdirAll(filepath.Join(c.Dir, "students"), 0o755); err != nil {
		return usage.Errorf("--to %s: %w", c.Dir, usage.Cause(err))
	}
	for _, r := range all {
		r.Of, err = c.hash(r.submission)
		if err != nil {
			return usage.Errorf("cannot read the submission of %s: %w", r.submission.Student, err)
		}
		if why := r.submission.Unmatched; why != "" {
			r.Error = "no grade: unmatched: " + why
		} else {
			r.Grade = c.savedGrade(r)
		}
		if r.Grade == nil {
			c.discard(r)
		} else if err := c.save(r); err != nil { // the assignment may have moved
			return err
		}
	}
	return c.writeGradebook(all)
}

// discard removes a student's files.
func (c *Class) discard(r *record) {
	for _, ext := range []string{".html", ".json", ".part"} {
		os.Remove(c.path(r, ext))
	}
}

// gradeAll completes the records, unless ctx ends.
func (c *Class) gradeAll(ctx context.Context, all []*record) (failed error) {
	var copies []*record // the workers change these, while the gradebook is written from all
	for _, r := range all {
		copies = append(copies, new(*r))
	}
	i := 0
	for _, wait := range pool.Start(ctx, len(all), slices.Values(copies), c.gradeOnce) {
		r, err := wait()
		if err == nil && r != nil {
			all[i] = r
			fmt.Fprintf(c.Progress, "%s: %s\n", escape.Line(r.submission.Student), r.summary())
			err = c.writeGradebook(all)
		}
		failed = cmp.Or(failed, err)
		i++
	}
	return failed
}

// savedGrade returns the grade that an earlier call saved for the same inputs, or nil.
func (c *Class) savedGrade(r *record) *grade.Grade {
	var old record
	if !readJSON(c.path(r, ".json"), &old) || old.Grade == nil {
		return nil
	}
	if old.Grade.LabVersion != c.Version {
		c.warn(fmt.Sprintf("%s has grades from lab %s; lab %s grades those submissions again",
			c.Dir, cmp.Or(old.Grade.LabVersion, "of an unknown version"), c.Version))
		return nil
	}
	if old.Of != r.Of {
		return nil
	}
	if strings.HasPrefix(old.Grade.Notice, ProcessesNotice) && c.CanSimulate() {
		c.warn(c.Dir + " has grades of programs that ran as processes; lab grades them again in the simulator")
		return nil
	}
	return old.Grade
}

// warn prints a warning, unless it is empty or was printed before.
func (c *Class) warn(text string) {
	if text != "" && !c.warned[text] {
		c.warned[text] = true
		fmt.Fprintf(c.Warnings, "lab: warning: %s\n", escape.Line(text))
	}
}

// summary returns the student's points, or the reason why there is no grade.
func (r *record) summary() string {
	if r.Grade == nil {
		return strings.ReplaceAll(r.Error, "\n", "\n  ")
	}
	note, _, _ := strings.Cut(r.Grade.Note, "\n")
	if r.sameAs != "" {
		note = "the same files as " + escape.Line(r.sameAs)
	}
	return fmt.Sprintf("%s of %d points%s", points(r.Grade.Points), r.Grade.Most, phrase.Aside(note))
}

// path returns the student's file with the given extension.
func (c *Class) path(r *record, ext string) string {
	return filepath.Join(c.Dir, "students", r.file+ext)
}

// fileName returns a file name for a student. The name differs from all names in the map "taken", even if the file
// system ignores case or Unicode normalization.
func fileName(student string, taken map[string]bool) string {
	name := strings.Trim(strings.Map(func(c rune) rune {
		if escape.Control(c) || strings.ContainsRune(`/\:*?"<>|%#`, c) {
			return '-'
		}
		return c
	}, student), ". ")
	if r := []rune(name); len(r) > 60 {
		name = string(r[:60])
	}
	name = cmp.Or(name, "-")
	for n, free := 2, name; ; n++ {
		if key := norm.NFC.String(cases.Fold().String(free)); !taken[key] {
			taken[key] = true
			return free
		}
		free = fmt.Sprintf("%s-%d", name, n)
	}
}

// hash returns the hash of the rules and a submission. It does not depend on where the class is stored.
func (c *Class) hash(s grade.Submission) (string, error) {
	h := sha256.New()
	fmt.Fprintf(h, "%x %q %q\n", c.Rules, s.Student, s.ID)
	for _, path := range s.Paths {
		err := filepath.WalkDir(path, func(name string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			sum, err := hashFile(name)
			fmt.Fprintf(h, "%q %s\n", filepath.ToSlash(filepath.Base(path)+strings.TrimPrefix(name, path)), sum)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)), nil
}

// gradeInChild grades one submission in a child process. It returns nil if ctx ends first.
func (c *Class) gradeInChild(ctx context.Context, r *record) (*record, error) {
	s := r.submission
	result := c.path(r, ".part")
	defer os.Remove(result)
	limit := c.Assignment.Budget + time.Minute
	within, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	child, err := c.Command(within, s, result, c.path(r, ".html"))
	if err != nil {
		return nil, err
	}
	child.Cancel = func() error { return child.Process.Signal(os.Interrupt) }
	child.WaitDelay = 30 * time.Second
	var stderr bytes.Buffer
	child.Stderr = &stderr
	err = child.Run()
	if ctx.Err() != nil {
		c.discard(r)
		return nil, nil
	}
	g := &grade.Grade{}
	text, unread := labs.ReadFile(result)
	if unread == nil {
		unread = json.Unmarshal(text, g)
	}
	switch err := cmp.Or(err, unread); {
	case err != nil:
		r.Error = cmp.Or(strings.TrimPrefix(strings.TrimSpace(stderr.String()), "lab: "), err.Error())
		if !strings.HasPrefix(r.Error, grade.ErrReview.Error()) {
			r.Error = "the grader failed: " + r.Error
		}
		if c.unpacked != "" {
			r.Error = strings.ReplaceAll(r.Error, filepath.Dir(s.Paths[0]), c.Source)
		}
		if within.Err() != nil {
			r.Error = fmt.Sprintf("the grader timed out after %s", limit)
		}
	case g.LabVersion != c.Version:
		r.Error = fmt.Sprintf("lab %s was replaced by lab %s while the class was graded", c.Version, g.LabVersion)
	default:
		g.Student, g.StudentID, r.Grade = s.Student, s.ID, g
	}
	if r.Grade == nil {
		os.Remove(c.path(r, ".html")) // the child may have failed after it wrote the page
	}
	return r, c.save(r)
}

func (c *Class) save(r *record) error {
	return atomicfile.Write(c.path(r, ".json"), func(w io.Writer) error { return writeJSON(w, r) })
}

func hashFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	h := sha256.New()
	_, err = io.Copy(h, f)
	return fmt.Sprintf("%x", h.Sum(nil)), err
}
