package grading

import (
	"cmp"
	"fmt"
	"io"
	"slices"

	"faultlab/cmd/internal/mutation"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
)

// Strength is the result of lab grade --check --mutants.
type Strength struct {
	Format      int      `json:"format"`
	Assignment  string   `json:"assignment"`
	Sites       int      `json:"sites"` // includes those whose mutants do not compile
	Mutants     []Mutant `json:"mutants"`
	Interrupted bool     `json:"interrupted,omitempty"`
}

// A Mutant is one change to a solution, and its outcome.
type Mutant struct {
	File    string `json:"file"`
	Line    int    `json:"line"`
	Before  string `json:"before"`
	After   string `json:"after"`
	Outcome string `json:"outcome"`
	Why     string `json:"why,omitempty"`
}

// The outcomes of a [Mutant].
const (
	Caught   = "caught"   // it lost points
	Survived = "survived" // it kept full points
	Ungraded = "ungraded" // it got no grade
)

// Add records the outcome of a mutant.
func (s *Strength) Add(p *mutation.Site, outcome, why string) {
	s.Mutants = append(s.Mutants, Mutant{p.File.Name, p.Line, p.Before, p.After, outcome, why})
}

// Print prints the mutants in source order. Text leaves out those that were caught.
func (s *Strength) Print(w io.Writer, screen terminal.Screen, asJSON bool) error {
	slices.SortStableFunc(s.Mutants, func(a, b Mutant) int { return cmp.Or(cmp.Compare(a.File, b.File), a.Line-b.Line) })
	if asJSON {
		return writeJSON(w, s)
	}
	p := terminal.NewPrinter(w, screen)
	count := map[string]int{}
	for _, m := range s.Mutants {
		count[m.Outcome]++
		if m.Outcome != Caught {
			p.Line(fmt.Sprintf("\n%s:%d: %s", m.File, m.Line, m.Outcome))
			p.Prefixed("  before: ", m.Before)
			p.Prefixed("  after:  ", m.After)
			p.Prefixed("  cause:  ", m.Why)
		}
	}
	p.Line("")
	p.Text(fmt.Sprintf("%s of %s: %d lost points, %d kept full points, %d got no grade",
		plural.Count(len(s.Mutants), "mutant"), plural.Count(s.Sites, "site"), count[Caught], count[Survived], count[Ungraded]))
	if s.Interrupted {
		p.Line("interrupted: the sample is incomplete")
	}
	return p.Err
}
