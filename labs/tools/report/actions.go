package report

import (
	"fmt"
	"slices"

	"faultlab/labs"
)

// maxActionRows is the number of admin actions of one kind that are listed.
const maxActionRows = 100

// An actionGroup lists the admin actions of one kind.
type actionGroup struct {
	Kind, Summary string
	Rows          []actionRow
}

type actionRow struct {
	labs.Action
	When string
}

func actionGroups(r *labs.Run) (groups []actionGroup) {
	for _, kind := range r.ActionKinds() {
		all := slices.DeleteFunc(r.Actions(), func(a labs.Action) bool { return a.Kind != kind })
		g := actionGroup{Kind: kind, Summary: "once, at " + at(all[0].Start)}
		if n := len(all); n > 1 {
			g.Summary = fmt.Sprintf("%s, from %s to %s", Plural(n, "time"), at(all[0].Start), at(all[n-1].End))
		}
		if len(all) > maxActionRows {
			all = all[len(all)-maxActionRows:]
			g.Summary += fmt.Sprintf("; the last %d are listed", maxActionRows)
		}
		for _, a := range all {
			g.Rows = append(g.Rows, actionRow{a, at(a.Start) + " – " + at(a.End)})
		}
		groups = append(groups, g)
	}
	return groups
}

// actionMarks returns the marks of the admin actions in the chart. It omits those that earlier marks cover.
func (s *series) actionMarks(actions []labs.Action) (marks []span) {
	const narrowest = 20
	covered := 0
	for _, a := range actions {
		from, to := s.x(a.Start), s.x(min(a.End, s.end))
		if to < covered {
			continue
		}
		covered = max(to, from+narrowest)
		marks = append(marks, span{
			Left: percentOf(from), Width: percentOf(covered - from), Name: a.Kind, Title: at(a.Start) + ": " + a.Text,
		})
	}
	return marks
}
