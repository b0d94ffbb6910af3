package report

import "faultlab/labs"

// The numbers of lost writes and of outages that the page lists.
const (
	maxLostWrites = 500
	maxOutages    = 20
)

// An impact is the section on lost writes and outages.
type impact struct {
	Losses, Note string
	Writes       []lostWrite
	More         int // lost writes that are not listed
	Outages      []outage
	Shorter      []labs.Outage // of the faults that are not listed, the longest first
}

type lostWrite struct {
	labs.LostWrite
	When string
}

type outage struct {
	labs.Outage
	When    string
	Further int // other faults that share the outage
}

// newImpact builds the report's section on lost writes and outages. It returns nil if there is nothing to show.
func newImpact(from *labs.Impact) *impact {
	if from == nil || from.Losses == nil && len(from.Outages) == 0 {
		return nil
	}
	section := &impact{}
	if l := from.Losses; l != nil {
		section.Losses, section.More = l.String(), max(0, len(l.Writes)-maxLostWrites)
		if l.Note != "" {
			section.Note = sentence(l.Note)
		}
		for _, w := range l.Writes[:len(l.Writes)-section.More] {
			section.Writes = append(section.Writes, lostWrite{w, at(w.At)})
		}
	}
	longest, further, rest := from.LongestOutages(maxOutages)
	section.Shorter = rest
	for _, o := range longest {
		section.Outages = append(section.Outages, outage{o, at(o.At), further[o]})
	}
	return section
}
