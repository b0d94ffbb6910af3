package report

import "faultlab/labs"

// maxLostWrites is the number of lost writes that the page lists.
const maxLostWrites = 500

// An impact is the section on lost writes and outages.
type impact struct {
	Losses, Note string
	Writes       []lostWrite
	More         int // lost writes that are not listed
	Outages      []outage
}

type lostWrite struct {
	labs.LostWrite
	When string
}

type outage struct {
	labs.Outage
	When string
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
	for _, o := range from.Outages {
		section.Outages = append(section.Outages, outage{o, at(o.At)})
	}
	return section
}
