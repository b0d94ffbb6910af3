package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// A mark says of a place that a mistake there does no harm, and why.
type mark struct {
	place  string // as place.String has it
	at     string // the file and the line that it stands in
	reason string
	only   string // the folder of the one design that it holds for; "" for all
}

var lineNumber = regexp.MustCompile(`^(\S+\.go):\d+ `)

// readMarks reads the files of marks that a pattern names from the root. In each a line is as it is printed of a survivor, and
// its reason follows, indented. Line numbers and what follows two spaces and a # are passed over, so that a survivor can be
// pasted. What the file of a design says of the code beneath it holds for that design alone: another may use what this one does not.
func readMarks(root, pattern string) ([]*mark, error) {
	paths, err := filepath.Glob(filepath.Join(root, pattern))
	if err != nil || len(paths) == 0 {
		return nil, fmt.Errorf("%s: no such file; %v", pattern, err)
	}
	var marks []*mark
	known := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		if path, err = filepath.Rel(root, path); err != nil {
			return nil, err
		}
		its, err := parseMarks(string(text), path)
		if err != nil {
			return nil, err
		}
		for _, m := range its {
			if m.reason == "" {
				return nil, fmt.Errorf("%s: no reason says why this is harmless; it stands in the next line, indented", m.at)
			}
			if own := "nodes/" + strings.TrimSuffix(filepath.Base(path), ".txt"); own != beneath && strings.HasPrefix(m.place, beneath+"/") {
				m.only = own
			}
			if other := known[m.only+m.place]; other != "" {
				return nil, fmt.Errorf("%s: this stands in %s too", m.at, other)
			}
			known[m.only+m.place] = m.at
		}
		marks = append(marks, its...)
	}
	return marks, nil
}

func parseMarks(text, path string) (marks []*mark, err error) {
	n := 0
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		n++
		said := oneLine(line)
		switch {
		case said == "" || strings.HasPrefix(said, "#"):
		case line[0] == ' ' || line[0] == '\t':
			if len(marks) == 0 {
				return nil, fmt.Errorf("%s:%d: a reason stands under a survivor, and there is none", path, n)
			}
			m := marks[len(marks)-1]
			m.reason = strings.TrimSpace(m.reason + " " + said)
		default:
			line, _, _ = strings.Cut(line, note)
			marks = append(marks, &mark{place: lineNumber.ReplaceAllString(oneLine(line), "$1 "), at: fmt.Sprintf("%s:%d", path, n)})
		}
	}
	return marks, nil
}

// fit finds the marks of places, and returns those that fit none.
func fit(marks []*mark, places []*place) (of map[*place][]*mark, stale []*mark) {
	by := map[string]*place{}
	for _, p := range places {
		by[p.String()] = p
	}
	of = map[*place][]*mark{}
	for _, m := range marks {
		if p := by[m.place]; p != nil {
			of[p] = append(of[p], m)
		} else {
			stale = append(stale, m)
		}
	}
	return of, stale
}

// holding is the one of the marks of a place that holds for a subject, or nil.
func holding(marks []*mark, s subject) *mark {
	for _, m := range marks {
		if m.only == "" || slices.Contains(s.folders, m.only) {
			return m
		}
	}
	return nil
}
