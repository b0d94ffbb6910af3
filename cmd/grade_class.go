package cmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"faultlab/cmd/internal/escape"
	"faultlab/labs"
	"faultlab/labs/grade"
)

// A record is the saved result of one student. With it, --all resumes after an interruption.
type record struct {
	Of    string       `json:"of"` // a hash of all inputs of the grade
	Grade *grade.Grade `json:"grade,omitempty"`
	Error string       `json:"error,omitempty"` // why there is no grade

	submission grade.Submission
	file       string // the name of the student's files, without an extension
}

// submissions returns the submissions that --all names. It unpacks a zip file into m.unpacked, which the caller removes.
func (m *marker) submissions(ctx context.Context) (all []grade.Submission, err error) {
	info, err := os.Stat(m.all)
	switch {
	case err != nil:
		return nil, err
	case info.IsDir():
		return grade.Submissions(m.all)
	case !info.Mode().IsRegular():
		return nil, errors.New("it is neither a folder nor a zip file")
	}
	if m.unpacked, err = os.MkdirTemp("", "lab-export-"); err != nil {
		return nil, err
	}
	return grade.Extract(ctx, m.all, m.unpacked)
}

// interrupted ends a class run that was interrupted.
func (m *marker) interrupted() error {
	fmt.Fprintln(m.out, "interrupted: run the same command again to continue")
	return verdict{Unknown}
}

// class grades all submissions of --all. Each gets its own process, so that it cannot affect another's grade.
func (m *marker) class(ctx context.Context) error {
	all, err := m.submissions(ctx)
	defer os.RemoveAll(m.unpacked)
	if ctx.Err() != nil {
		return m.interrupted()
	}
	if err != nil {
		return badly("--all %s: %w", m.all, cause(err))
	}
	if len(all) == 0 {
		return badly("--all %s: it contains no submission", m.all)
	}
	warned := map[string]bool{"": true}
	for _, s := range all {
		if !warned[s.Warning] {
			fmt.Fprintf(m.err, "lab: warning: %s\n", escape.Line(s.Warning))
		}
		warned[s.Warning] = true
	}
	if err := os.MkdirAll(filepath.Join(m.to, "students"), 0o755); err != nil {
		return badly("--to %s: %w", m.to, cause(err))
	}
	if !m.trust { // warm the caches once, and not in every process at the same time
		for i := range m.assignment.Build {
			if _, err := m.warmed(ctx, &m.assignment.Build[i]); err != nil {
				return err
			}
		}
	}
	rules, err := m.rules()
	if err != nil {
		return err
	}
	records := make([]*record, len(all))
	var mu sync.Mutex
	taken := map[string]bool{}
	todo := make(chan int)
	var workers sync.WaitGroup
	finished := func(i int, r *record) error {
		mu.Lock()
		defer mu.Unlock()
		records[i] = r
		if !m.quiet {
			got := r.Error
			if r.Grade != nil {
				got = fmt.Sprintf("%s of %d points%s", points(r.Grade.Points), r.Grade.Most, because(strings.SplitN(r.Grade.Note, "\n", 2)[0]))
			}
			fmt.Fprintf(m.out, "%s: %s\n", escape.Line(r.submission.Student), got)
		}
		return m.summary(records)
	}
	var failed error
	for range min(m.jobs, len(all)) {
		workers.Go(func() {
			for i := range todo {
				r, err := m.apart(ctx, all[i], records[i])
				if err == nil && r != nil {
					err = finished(i, r)
				}
				if err != nil {
					mu.Lock()
					failed = cmp.Or(failed, err)
					mu.Unlock()
				}
			}
		})
	}
	for i, s := range all {
		if ctx.Err() != nil {
			break
		}
		r := &record{submission: s, file: fileName(s.Student, taken)}
		if r.Of, err = m.hash(rules, s); err != nil {
			err = badly("cannot read the submission of %s: %w", s.Student, err)
			break
		}
		var old record
		if text, err := labs.ReadFile(m.kept(r, ".json")); err != nil || json.Unmarshal(text, &old) != nil {
			old = record{}
		}
		if old.Grade != nil && old.Grade.LabVersion != versionID() {
			notice := fmt.Sprintf("%s has grades from lab %s; lab %s grades those submissions again",
				m.to, cmp.Or(old.Grade.LabVersion, "of an unknown version"), versionID())
			if !warned[notice] {
				fmt.Fprintf(m.err, "lab: warning: %s\n", escape.Line(notice))
			}
			warned[notice] = true
		} else if old.Grade != nil && old.Of == r.Of {
			r.Grade = old.Grade
			if err := finished(i, r); err != nil {
				return err
			}
			continue
		}
		mu.Lock()
		records[i] = r
		mu.Unlock()
		select {
		case todo <- i:
		case <-ctx.Done():
		}
	}
	close(todo)
	workers.Wait()
	if err := cmp.Or(err, failed); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return m.interrupted()
	}
	var without []string
	for _, r := range records {
		if r.Grade == nil {
			without = append(without, escape.Line(r.submission.Student))
		}
	}
	if !m.quiet {
		fmt.Fprintf(m.out, "gradebook: %s and %s\n", filepath.Join(m.to, "grades.csv"), filepath.Join(m.to, "grades.html"))
	}
	if len(without) > 0 {
		return &failure{Internal, fmt.Errorf("the grader failed on %s: %s; see the gradebook's notes, and run the same command again to retry", count(len(without), "submission"), strings.Join(without, ", "))}
	}
	return nil
}

func (m *marker) kept(r *record, end string) string {
	return filepath.Join(m.to, "students", r.file+end)
}

// fileName returns a file name for a student. The name is unique among taken, even if the file system ignores case or Unicode
// normalization.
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

// rules returns a hash of all inputs of a grade other than the submission.
func (m *marker) rules() (hash.Hash, error) {
	h := sha256.New()
	program, err := build()
	if err != nil {
		return nil, err
	}
	key := hmac.New(sha256.New, m.secret)
	key.Write([]byte("which key it is"))
	return h, json.NewEncoder(h).Encode([]any{m.assignment, program, m.public, m.trust, key.Sum(nil)})
}

// hash returns the hash of the rules and a submission.
func (m *marker) hash(rules hash.Hash, s grade.Submission) (string, error) {
	h := sha256.New()
	fmt.Fprintf(h, "%x %q %q\n", rules.Sum(nil), s.Student, s.ID)
	for _, path := range s.Paths {
		err := filepath.WalkDir(path, func(name string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			sum, err := hashFile(name)
			fmt.Fprintf(h, "%q %s\n", strings.TrimPrefix(name, m.unpacked), sum)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)), nil
}

// apart grades one submission in a child process. Points earned so far count even if the process has to be killed. apart returns
// nil if ctx ends first.
func (m *marker) apart(ctx context.Context, s grade.Submission, blank *record) (*record, error) {
	r := &record{Of: blank.Of, submission: s, file: blank.file}
	self, err := executable()
	if err != nil {
		return nil, err
	}
	result := m.kept(r, ".part")
	defer os.Remove(result)
	args := []string{"grade", m.path, "--in-class", "--quiet", "--format", "json=" + result, "--format", "html=" + m.kept(r, ".html")}
	for _, p := range s.Paths {
		args = append(args, "--submission", p)
	}
	if m.secret != nil || !m.public {
		args = append(args, "--student", s.Student)
	}
	for flag, on := range map[string]bool{"--public": m.public, "--trust": m.trust} {
		if on {
			args = append(args, flag)
		}
	}
	limit := m.assignment.Budget + time.Minute
	within, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	c := exec.CommandContext(within, self, args...)
	c.Env = append(os.Environ(), keyName+"="+string(m.secret), fmt.Sprintf("GOMAXPROCS=%d", max(1, runtime.GOMAXPROCS(0)/m.jobs)))
	c.Cancel = func() error { return c.Process.Signal(os.Interrupt) }
	c.WaitDelay = 30 * time.Second
	var said bytes.Buffer
	c.Stderr = &said
	err = c.Run()
	if ctx.Err() != nil {
		os.Remove(m.kept(r, ".html")) // it may show a part of the grade, and the record is not valid without it
		os.Remove(m.kept(r, ".json"))
		return nil, nil
	}
	g := &grade.Grade{}
	text, unread := labs.ReadFile(result)
	if unread == nil {
		unread = json.Unmarshal(text, g)
	}
	exit := (*exec.ExitError)(nil)
	switch ended := errors.As(err, &exit) && (!exit.Exited() || exit.ExitCode() == Unknown); {
	case err != nil && !ended, unread != nil:
		r.Error = "the grader failed: " + cmp.Or(strings.TrimSpace(said.String()), fmt.Sprint(err))
		if m.unpacked != "" {
			r.Error = strings.ReplaceAll(r.Error, filepath.Dir(s.Paths[0]), m.all)
		}
		if within.Err() != nil {
			r.Error = fmt.Sprintf("the grader timed out after %s, before any points were earned", limit)
		}
	case g.LabVersion != versionID():
		r.Error = fmt.Sprintf("lab %s was replaced by lab %s while the class was graded", versionID(), g.LabVersion)
	case ended:
		g.Note = strings.TrimSpace(g.Note + "\nunfinished: the grader was stopped early; the points earned until then count")
		fallthrough
	default:
		g.Student, g.StudentID, r.Grade = s.Student, s.ID, g
	}
	return r, writeWhole(m.kept(r, ".json"), func(w io.Writer) error { return writeJSON(w, r) })
}
