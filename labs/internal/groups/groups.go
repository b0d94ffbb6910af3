// Package groups follows the Raft groups of a running design through its events, for lab status.
package groups

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// A Placer is a workload that knows which data each group serves.
type Placer interface {
	Placement(nodes.Topology) Placement
}

// A Placement follows the ranges or shards of a design.
type Placement struct {
	Observe func(event any) // may get an event more than once; nil if data never moves
	Serves  func(group string) []string
}

// A Tracker holds the latest election and the voters of each group.
type Tracker struct {
	groups    []*group
	byName    map[string]*group
	placement Placement
}

type group struct {
	name    string
	elected raftlog.Leads
	seats   raftlog.Seats
	ended   uint64 // the last term whose leader has crashed
}

// NewTracker returns a tracker for the groups whose leaders are roles of ground. workload may be nil.
func NewTracker(ground nemesis.Ground, workload labs.Workload) *Tracker {
	t := &Tracker{byName: map[string]*group{}}
	for _, role := range ground.Roles {
		name, ok := strings.CutPrefix(role, labs.LeaderOf(""))
		if ok && t.byName[name] == nil {
			t.byName[name] = &group{name: name}
			t.groups = append(t.groups, t.byName[name])
		}
	}
	for i, g := range t.groups {
		switch {
		case len(ground.Groups) == 1: // all groups have the same voters
			g.seats.Voters = ground.Groups[0]
		case i < len(ground.Groups):
			g.seats.Voters = ground.Groups[i]
		}
	}
	if p, ok := workload.(Placer); ok {
		t.placement = p.Placement(ground.Topology)
	}
	return t
}

// Observe records events. It may get an event more than once.
func (t *Tracker) Observe(events []history.Event) {
	for i := range events {
		switch e := events[i].Event.(type) {
		case raftlog.Leads:
			if g := t.byName[e.Group]; g != nil && e.Term > g.elected.Term {
				g.elected = e
			}
		case raftlog.Seats:
			if g := t.byName[e.Group]; g != nil && e.Index > g.seats.Index {
				g.seats = e
			}
		default:
			if t.placement.Observe != nil {
				t.placement.Observe(e)
			}
		}
	}
}

// Faults holds the effects of the active faults.
type Faults struct {
	Down, Paused map[nodes.ID]bool
	DiskFails    map[nodes.ID]bool // such a node stops at its next write, so an idle one may outlast the fault
	Cut          map[nodes.Link]bool
}

// A Row is the state of one group.
type Row struct {
	Group  string
	Leader nodes.ID // "" if there is none
	Why    string   // why there is no leader
	Serves []string
}

// Rows returns the state of each group, and remembers which leaders are down. It returns nil before the first election,
// and so for all nodes that do not report their elections.
func (t *Tracker) Rows(f Faults) (rows []Row) {
	if !slices.ContainsFunc(t.groups, func(g *group) bool { return g.elected.Term > 0 }) {
		return nil
	}
	for _, g := range t.groups {
		if f.Down[g.elected.Node] {
			g.ended = g.elected.Term
		}
		row := Row{Group: g.name, Why: g.whyLeaderless(f)}
		if row.Why == "" {
			row.Leader = g.elected.Node
		}
		if t.placement.Serves != nil {
			row.Serves = t.placement.Serves(g.name)
		}
		rows = append(rows, row)
	}
	return rows
}

// whyLeaderless returns why the winner of the last election cannot lead, or "" if it can.
func (g *group) whyLeaderless(f Faults) string {
	leader, voters := g.elected.Node, g.seats.Voters
	reached := 0
	for _, id := range voters {
		cut := f.Cut[nodes.Link{From: leader, To: id}] || f.Cut[nodes.Link{From: id, To: leader}]
		if !cut && !f.Down[id] && !f.Paused[id] && !f.DiskFails[id] {
			reached++
		}
	}
	switch {
	case leader == "":
		return "none elected yet"
	case f.Down[leader]:
		return fmt.Sprint(leader, " is down")
	case f.Paused[leader]:
		return fmt.Sprint(leader, " is paused")
	case f.DiskFails[leader]:
		return fmt.Sprint(leader, " has a disk fault")
	case g.ended == g.elected.Term:
		return fmt.Sprint(leader, " has restarted")
	case len(voters) == 0:
		return ""
	case !slices.Contains(voters, leader):
		return fmt.Sprint(leader, " was removed")
	case 2*reached <= len(voters):
		return fmt.Sprint(leader, " has no quorum")
	}
	return ""
}

// Table returns the lines of a table of the rows. A list of ranges continues on further lines after 80 columns.
func Table(rows []Row) (lines []string) {
	const columns = 80
	if len(rows) == 0 {
		return nil
	}
	heading := Row{Group: "GROUP", Leader: "LEADER"}
	if slices.ContainsFunc(rows, func(r Row) bool { return len(r.Serves) > 0 }) {
		heading.Serves = []string{"SERVES"}
	}
	rows = slices.Concat([]Row{heading}, rows)
	leader := func(r Row) string { return cmp.Or(string(r.Leader), "NO LEADER ("+r.Why+")") }
	var groupWidth, leaderWidth int
	for _, r := range rows {
		groupWidth = max(groupWidth, len(r.Group))
		leaderWidth = max(leaderWidth, len(leader(r)))
	}
	for _, r := range rows {
		line := fmt.Sprintf("%-*s  %-*s ", groupWidth, r.Group, leaderWidth, leader(r))
		indent := strings.Repeat(" ", len(line))
		for i, item := range r.Serves {
			if i > 0 && len(line)+len(item)+2 > columns {
				lines = append(lines, line)
				line = indent
			}
			line += " " + item + ","
		}
		lines = append(lines, strings.TrimRight(line, ", "))
	}
	return lines
}
