package output

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"faultlab/cmd/internal/terminal"
	"faultlab/internal/spelling"
	"faultlab/labs"
)

// runExemptions prints how many cases each assumption exempted in a run.
func (p *printer) runExemptions(run *labs.Run) {
	var rows []terminal.Entry
	for _, j := range run.Judged {
		rows = appendExemptions(rows, spelling.Guarantee(j.ID, j.Name), j.Exempt)
	}
	p.exemptions(run.Lab, rows)
}

// setExemptions is like runExemptions, for all runs of a set.
func (p *printer) setExemptions(set *labs.Set) {
	var rows []terminal.Entry
	for _, c := range set.Guarantees {
		rows = appendExemptions(rows, spelling.Guarantee(c.ID, c.Name), set.Sum.Exempt[c.ID])
	}
	p.exemptions(set.Lab, rows)
}

func appendExemptions(rows []terminal.Entry, guarantee string, exempt map[string]int) []terminal.Entry {
	if len(exempt) == 0 {
		return rows
	}
	var counts []string
	for _, name := range slices.Sorted(maps.Keys(exempt)) {
		counts = append(counts, fmt.Sprintf("%s=%d", name, exempt[name]))
	}
	return append(rows, terminal.Entry{Name: "  " + guarantee, About: strings.Join(counts, ", ")})
}

func (p *printer) exemptions(lab string, rows []terminal.Entry) {
	if len(rows) > 0 {
		p.Text("exempt cases, by assumption (lab list " + lab + " ID explains them):")
		p.Entries(rows)
		p.Line("")
	}
}
