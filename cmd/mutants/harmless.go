package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"faultlab/cmd/internal/mutation"
	"faultlab/internal/text"
)

// A mark declares that a mutant is harmless, and gives the reason.
type mark struct {
	place  string // as mutation.Site.String returns it
	at     string // the file and line of the mark
	reason string
	only   string // the folder of the only design that it applies to; "" for all
}

var lineNumber = regexp.MustCompile(`^(\S+\.go):\d+ `)

// readMarks reads the mark files that match a pattern, relative to root. Each mark is a line as it is printed for a surviving
// mutant, followed by an indented reason. Line numbers, and anything after two spaces and a #, are ignored, so that output can
// be pasted. A mark on nodes/raftlog in a design's file applies only to that design, because another design may depend on code
// that this one does not use.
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
				return nil, fmt.Errorf("%s: this entry has no reason; say why the mutant is harmless on the next line, indented",
					m.at)
			}
			design := strings.TrimSuffix(filepath.Base(path), ".txt")
			if "nodes/"+design != sharedFolder && strings.HasPrefix(m.place, sharedFolder+"/") {
				m.only = "nodes/designs/" + design
			}
			if other := known[m.only+m.place]; other != "" {
				return nil, fmt.Errorf("%s: this entry duplicates the one at %s", m.at, other)
			}
			known[m.only+m.place] = m.at
		}
		marks = append(marks, its...)
	}
	return marks, nil
}

func parseMarks(content, path string) (marks []*mark, err error) {
	n := 0
	for line := range strings.Lines(string(text.Decode([]byte(content)))) {
		n++
		said := mutation.OneLine(line)
		switch {
		case said == "" || strings.HasPrefix(said, "#"):
		case line[0] == ' ' || line[0] == '\t':
			if len(marks) == 0 {
				return nil, fmt.Errorf("%s:%d: this indented reason does not follow a mutant", path, n)
			}
			m := marks[len(marks)-1]
			m.reason = strings.TrimSpace(m.reason + " " + said)
		default:
			line, _, _ = strings.Cut(line, note)
			marks = append(marks, &mark{place: lineNumber.ReplaceAllString(mutation.OneLine(line), "$1 "), at: fmt.Sprintf("%s:%d", path, n)})
		}
	}
	return marks, nil
}

// fit matches marks, which declare mutants harmless, against the possible mutations. It returns the marks of each
// mutation, and the marks that match no mutation.
func fit(marks []*mark, places []*mutation.Site) (of map[*mutation.Site][]*mark, stale []*mark) {
	by := map[string]*mutation.Site{}
	for _, p := range places {
		by[p.String()] = p
	}
	of = map[*mutation.Site][]*mark{}
	for _, m := range marks {
		if p := by[m.place]; p != nil {
			of[p] = append(of[p], m)
		} else {
			stale = append(stale, m)
		}
	}
	return of, stale
}

// applicableMark returns the first of the marks that applies to a subject, or nil.
func applicableMark(marks []*mark, s subject) *mark {
	for _, m := range marks {
		if m.only == "" || slices.Contains(s.folders, m.only) {
			return m
		}
	}
	return nil
}
