package cmd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"faultlab/cmd/internal/escape"
	"faultlab/labs"
	"faultlab/labs/grade"
)

// A record is what --all keeps of one student, from which it goes on after an interruption.
type record struct {
	Of    string       `json:"of"` // a hash of all that the grade depends on
	Grade *grade.Grade `json:"grade,omitempty"`
	Error string       `json:"error,omitempty"` // why there is none

	student, file, warning string
}

// class grades all submissions in a folder, each in a process of its own, so that none can harm another's grade.
func (m *marker) class(ctx context.Context) error {
	all, err := grade.Submissions(m.all)
	if err != nil {
		return badly("--all %s: %w", m.all, cause(err))
	}
	if len(all) == 0 {
		return badly("--all %s: there is no submission in it", m.all)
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
	if !m.trust { // once, and not in each process at the same time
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
			fmt.Fprintf(m.out, "%s: %s\n", escape.Line(r.student), got)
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
		r := &record{student: s.Student, file: fileName(s.Student, taken), warning: s.Warning}
		if r.Of, err = m.hash(rules, s); err != nil {
			err = badly("cannot read the submission of %s: %w", s.Student, err)
			break
		}
		var old record
		if text, err := labs.ReadFile(m.kept(r, ".json")); err == nil && json.Unmarshal(text, &old) == nil && old.Of == r.Of && old.Grade != nil {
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
		fmt.Fprintf(m.out, "interrupted: the same command goes on\n")
		return verdict{Unknown}
	}
	var without []string
	for _, r := range records {
		if r.Grade == nil {
			without = append(without, escape.Line(r.student))
		}
	}
	if !m.quiet {
		fmt.Fprintf(m.out, "%s, and a page: %s\n", filepath.Join(m.to, "grades.csv"), filepath.Join(m.to, "grades.html"))
	}
	if len(without) > 0 {
		return &failure{Internal, fmt.Errorf("the grader failed with %s: %s; nobody of them got a grade, and the same command tries again", count(len(without), "submission"), strings.Join(without, ", "))}
	}
	return nil
}

func (m *marker) kept(r *record, end string) string {
	return filepath.Join(m.to, "students", r.file+end)
}

// fileName is a name as that of a file, which no other student has, even if the file system ignores case or
// Unicode normalization.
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

// rules is a hash of all that grades depend on beside the submission.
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

// hash adds a submission to the rules.
func (m *marker) hash(rules hash.Hash, s grade.Submission) (string, error) {
	h := sha256.New()
	fmt.Fprintf(h, "%x %q\n", rules.Sum(nil), s.Student)
	for _, path := range s.Paths {
		err := filepath.WalkDir(path, func(name string, d fs.DirEntry, err error) error {
			if err != nil || !d.Type().IsRegular() {
				return err
			}
			sum, err := hashFile(name)
			fmt.Fprintf(h, "%q %s\n", name, sum)
			return err
		})
		if err != nil {
			return "", err
		}
	}
	return fmt.Sprintf("%x", h.Sum(nil)), nil
}

// apart grades one submission in another process. What that has earned counts even if it has to be ended. It returns nil if ctx
// ended before it was done.
func (m *marker) apart(ctx context.Context, s grade.Submission, blank *record) (*record, error) {
	r := &record{Of: blank.Of, student: blank.student, file: blank.file, warning: blank.warning}
	self, err := executable()
	if err != nil {
		return nil, err
	}
	result := m.kept(r, ".part")
	defer os.Remove(result)
	args := []string{"grade", m.path, "--quiet", "--format", "json=" + result, "--format", "html=" + m.kept(r, ".html")}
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
		if within.Err() != nil {
			r.Error = fmt.Sprintf("the grader had to be ended after %s, before anything was earned", limit)
		}
	case ended:
		g.Note = strings.TrimSpace(g.Note + "\nunfinished: the grader had to be ended, and what was earned by then counts")
		fallthrough
	default:
		g.Student, r.Grade = s.Student, g
	}
	return r, writeWhole(m.kept(r, ".json"), func(w io.Writer) error { return writeJSON(w, r) })
}

// A classPage is grades.html.
type classPage struct {
	Title   string
	All     int
	Failed  int
	Most    int
	Mean    float64
	Columns []string
	Rows    []classRow
	Lost    []lost
}

type classRow struct {
	Student, Page, Points string
	Cells                 []string
	Note                  string
}

// A lost is a promise that cost points.
type lost struct {
	Count               int
	Task, ID, Name, Who string
	Why                 string
}

// summary writes grades.csv and grades.html of what is there by now.
func (m *marker) summary(records []*record) error {
	p := classPage{Title: m.assignment.Title, All: len(records), Most: m.assignment.Most()}
	blank := (&grade.Grader{Assignment: m.assignment, Lab: m.lab}).Blank()
	for _, t := range blank.Tasks {
		for _, e := range t.Earned {
			p.Columns = append(p.Columns, t.Name+": "+e.ID)
		}
	}
	sum, graded := 0.0, 0
	for _, r := range records {
		if r == nil || r.Grade == nil && r.Error == "" {
			continue
		}
		row := classRow{Student: escape.Line(r.student), Note: r.Error, Cells: make([]string, len(p.Columns))}
		if g := r.Grade; g != nil {
			row.Points, row.Note = points(g.Points), g.Note
			row.Page = "students/" + url.PathEscape(r.file) + ".html"
			sum, graded = sum+g.Points, graded+1
			column := 0
			for _, t := range g.Tasks {
				for _, e := range t.Earned {
					if column < len(row.Cells) {
						row.Cells[column] = points(e.Points)
					}
					column++
					if e.Points < float64(e.Most) && g.Note == "" {
						p.lose(t.Name, e, r.student)
					}
				}
			}
		} else {
			p.Failed++
		}
		row.Note = strings.TrimSpace(row.Note + "\n" + r.warning)
		p.Rows = append(p.Rows, row)
	}
	if graded > 0 {
		p.Mean = float64(int(sum/float64(graded)*100+0.5)) / 100
	}
	slices.SortStableFunc(p.Lost, func(a, b lost) int { return cmp.Compare(b.Count, a.Count) })
	p.Lost = p.Lost[:min(len(p.Lost), 12)]
	err := writeWhole(filepath.Join(m.to, "grades.csv"), func(w io.Writer) error { return p.csv(w) })
	if err == nil {
		err = writeWhole(filepath.Join(m.to, "grades.html"), func(w io.Writer) error { return writeGradePage(w, "class", p) })
	}
	if err != nil {
		return badly("cannot write to %s: %w", m.to, cause(err))
	}
	return nil
}

func (p *classPage) lose(task string, e grade.Earned, who string) {
	i := slices.IndexFunc(p.Lost, func(l lost) bool { return l.Task == task && l.ID == e.ID })
	if i < 0 {
		why := []rune(e.Why)
		p.Lost = append(p.Lost, lost{0, task, e.ID, e.Name, who, string(why[:min(len(why), 300)])})
		i = len(p.Lost) - 1
	}
	p.Lost[i].Count++
}

// csv writes a table as spreadsheets read it: with a mark by which they know its letters, and no cell that they would compute.
func (p *classPage) csv(w io.Writer) error {
	if _, err := io.WriteString(w, "\ufeff"); err != nil {
		return err
	}
	c := csv.NewWriter(w)
	c.Write(inert(slices.Concat([]string{"student", "points", "of"}, p.Columns, []string{"note"})))
	for _, r := range p.Rows {
		c.Write(inert(slices.Concat([]string{r.Student, r.Points, fmt.Sprint(p.Most)}, r.Cells, []string{r.Note})))
	}
	c.Flush()
	return c.Error()
}

func inert(cells []string) []string {
	for i, text := range cells {
		cells[i] = escape.Cell(text)
	}
	return cells
}
