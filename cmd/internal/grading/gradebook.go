package grading

import (
	"cmp"
	"encoding/csv"
	"fmt"
	"io"
	"net/url"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs/grade"
)

// A gradebook is the content of grades.json.
type gradebook struct {
	Format     int              `json:"format"`
	Assignment string           `json:"assignment"`
	LabVersion string           `json:"lab_version"`
	Most       int              `json:"most"`
	Identity   *identity        `json:"identity"`
	Students   []gradebookEntry `json:"students"`
}

type gradebookEntry struct {
	Student string   `json:"student"`
	ID      string   `json:"student_id,omitempty"`
	Late    bool     `json:"late,omitempty"`
	Points  *float64 `json:"points"` // nil if there is no grade
	Note    string   `json:"note,omitempty"`

	Resembles string `json:"resembles,omitempty"` // see grade.Grade
}

// A classPage is the data of grades.html.
type classPage struct {
	Title   string
	Version string
	HasIDs  bool
	Graded  int
	Failed  int
	Most    int
	Mean    float64
	Columns []string // as in grades.csv, where spreadsheets refer to them
	Names   []string // of the guarantee in each column; "" if the name is the id
	Rows    []classRow
	Lost    []loss
}

type classRow struct {
	Student, Page, Points string
	Cells                 []string
	Note, ID              string
	Late                  bool
}

// A loss is a guarantee on which students lost points.
type loss struct {
	Count               int
	Task, ID, Name, Who string
	Why                 string
}

// writeGradebook writes grades.csv, grades.html and grades.json with a row for each record.
func (c *Class) writeGradebook(records []*record) error {
	p := classPage{Title: c.Assignment.Title, Most: c.Assignment.Most(), Version: c.Version}
	book := gradebook{Format: 1, Assignment: c.Assignment.Name, LabVersion: p.Version, Most: p.Most, Identity: c.identity()}
	blank := (&grade.Grader{Assignment: c.Assignment, Lab: c.Lab}).Blank()
	for _, t := range blank.Tasks {
		for _, e := range t.Earned {
			if e.Name == e.ID {
				e.Name = ""
			}
			p.Columns, p.Names = append(p.Columns, t.Name+": "+e.ID), append(p.Names, e.Name)
		}
	}
	sum := 0.0
	for _, r := range records {
		s := r.submission
		entry := gradebookEntry{Student: s.Student, ID: s.ID, Late: s.Late}
		row := classRow{
			Student: escape.Line(s.Student), ID: escape.Line(s.ID), Late: s.Late, Note: cmp.Or(r.Error, "not graded yet"),
			Cells: make([]string, len(p.Columns)),
		}
		if g := r.Grade; g != nil {
			row.Points, row.Note, entry.Points = points(g.Points), notes(g), &g.Points
			entry.Resembles = g.Resembles
			row.Page = "students/" + url.PathEscape(r.file) + ".html"
			sum += g.Points
			p.Graded++
			column := 0
			for _, t := range g.Tasks {
				for _, e := range t.Earned {
					if column < len(row.Cells) {
						row.Cells[column] = points(e.Points)
					}
					column++
					if e.Points < float64(e.Most) && g.Note == "" {
						p.addLoss(t.Name, e, s.Student)
					}
				}
			}
		} else if r.Error != "" {
			p.Failed++
		}
		row.Note = strings.TrimSpace(row.Note + "\n" + s.Warning)
		entry.Note, p.HasIDs = row.Note, p.HasIDs || s.ID != ""
		p.Rows, book.Students = append(p.Rows, row), append(book.Students, entry)
	}
	if p.Graded > 0 {
		p.Mean = float64(int(sum/float64(p.Graded)*100+0.5)) / 100
	}
	slices.SortStableFunc(p.Lost, func(a, b loss) int { return cmp.Compare(b.Count, a.Count) })
	p.Lost = p.Lost[:min(len(p.Lost), 12)]
	err := atomicfile.Write(filepath.Join(c.Dir, "grades.csv"), func(w io.Writer) error { return p.csv(w) })
	if err == nil {
		err = atomicfile.Write(filepath.Join(c.Dir, "grades.html"), func(w io.Writer) error { return writeGradePage(w, "class", p) })
	}
	if err == nil {
		err = atomicfile.Write(filepath.Join(c.Dir, "grades.json"), func(w io.Writer) error { return writeJSON(w, book) })
	}
	if err != nil {
		return usage.Errorf("cannot write to %s: %w", c.Dir, usage.Cause(err))
	}
	return nil
}

func (p *classPage) addLoss(task string, e grade.Earned, who string) {
	i := slices.IndexFunc(p.Lost, func(l loss) bool { return l.Task == task && l.ID == e.ID })
	if i < 0 {
		why := []rune(e.Why)
		p.Lost = append(p.Lost, loss{0, task, e.ID, e.Name, who, string(why[:min(len(why), 300)])})
		i = len(p.Lost) - 1
	}
	p.Lost[i].Count++
}

// csv writes the table for spreadsheets, with a byte order mark and without formulas. New columns go at the end,
// because readers may count columns.
func (p *classPage) csv(w io.Writer) error {
	if _, err := io.WriteString(w, "\ufeff"); err != nil {
		return err
	}
	c := csv.NewWriter(w)
	c.Write(escapeCells(slices.Concat([]string{"student", "points", "of"}, p.Columns,
		[]string{"note", "id", "late", "lab version"})))
	for _, r := range p.Rows {
		late := ""
		if r.Late {
			late = "yes"
		}
		c.Write(escapeCells(slices.Concat([]string{r.Student, r.Points, fmt.Sprint(p.Most)}, r.Cells,
			[]string{r.Note, r.ID, late, p.Version})))
	}
	c.Flush()
	return c.Error()
}

func escapeCells(cells []string) []string {
	for i, text := range cells {
		cells[i] = escape.Cell(text)
	}
	return cells
}
