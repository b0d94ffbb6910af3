package report

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes/raftlog"
)

// This file draws the nodes' rows in the chart of the whole run. A row has a fixed number of cells, so its size does not
// depend on the length of the run.

const (
	rowCells       = 500
	cellWidth      = 10000 / rowCells // in tenths of a unit
	rowHeight      = 180              // in tenths of a unit
	leaderHeight   = 25               // of the line below the names of the groups
	electionHeight = 130              // of the stroke that marks an election
	cellsPerRune   = 3                // of a label on a wide page
	phoneFactor    = 3                // a label needs that many times more cells on a phone
	maxNodeRows    = 40               // a larger cluster gets one row per region
	roomyRows      = 15               // more rows are drawn lower
	maxExits       = 20               // marks in one row
)

// A condition is the effect of the active faults on a node. If several apply, the highest is shown.
type condition uint8

const (
	healthy condition = iota
	degraded
	cutOff
	down
)

// conditionKeys gives the class and the legend text of each condition.
var conditionKeys = [...]legendKey{
	degraded: {"degraded", "other fault"}, cutOff: {"cut", "cut off"}, down: {"down", "down or paused"},
}

// A legendKey explains one colour or symbol of the chart.
type legendKey struct{ Class, Text string }

// A nodeRow shows the faults and the leaderships of one node, or of all nodes of a region.
type nodeRow struct {
	Name   string
	Areas  []area
	Labels []span // the groups that the node leads
	Exits  []mark // failures that no fault explains

	conditions [rowCells]condition
	groups     [rowCells][]string
	elected    [rowCells]bool // a tenure starts in the cell
}

// An area is an SVG path with its class.
type area struct{ Class, Path string }

// A tenure is the period from the election of a leader until its crash or the next election in its group.
type tenure struct {
	node, group string
	period
}

// addNodes adds the rows of the nodes to the figure's regions, and the symbols that they use to its legend.
func (f *figure) addNodes(s *series, r *labs.Run) {
	members := r.History.Members
	rows, count := map[string]*nodeRow{}, 0
	for _, m := range members {
		region := &f.Regions[slices.Index(s.regions, m.Region)]
		switch {
		case len(members) <= maxNodeRows:
			region.Nodes = append(region.Nodes, &nodeRow{Name: m.ID})
			count++
		case len(region.Nodes) == 0:
			region.Nodes = []*nodeRow{{Name: "any node"}}
			count++
		}
		rows[m.ID] = region.Nodes[len(region.Nodes)-1]
		f.NameLength = max(f.NameLength, runes(rows[m.ID].Name), runes(m.Region))
	}
	f.Dense = count > roomyRows
	for _, w := range r.History.Windows {
		if !w.Took {
			continue
		}
		from := min(s.cell(w.Start), rowCells-1)
		for id, c := range affected(w) {
			if row := rows[id]; row != nil {
				for i := from; i < max(s.cell(w.End), from+1); i++ {
					row.conditions[i] = max(row.conditions[i], c)
				}
			}
		}
	}
	for _, t := range tenures(r, s.end) {
		if row := rows[t.node]; row != nil {
			for i := s.cell(t.from); i < s.cell(t.to); i++ {
				row.groups[i] = append(row.groups[i], t.group)
				row.elected[i] = row.elected[i] || i == s.cell(t.from)
			}
		}
	}
	for _, b := range r.Broken {
		if row := rows[string(b.Node)]; row != nil && len(row.Exits) < maxExits {
			row.Exits = append(row.Exits, mark{percentOf(s.x(min(b.At, s.end))), "failed at " + at(b.At)})
		}
	}
	f.drawRows()
}

// drawRows draws the cells of all rows, and fills in the legend.
func (f *figure) drawRows() {
	used := map[string]bool{}
	for _, region := range f.Regions {
		for _, row := range region.Nodes {
			row.draw()
			for _, a := range row.Areas {
				used[a.Class] = true
			}
			used["exit"] = used["exit"] || len(row.Exits) > 0
		}
	}
	keys := []legendKey{
		{"leads", "leader"}, conditionKeys[down], conditionKeys[cutOff], conditionKeys[degraded], {"exit", "node failure"},
	}
	f.Legend = slices.DeleteFunc(keys, func(k legendKey) bool { return !used[k.Class] })
}

// cell returns the index of the cell boundary that is nearest to time t.
func (s *series) cell(t time.Duration) int {
	return (s.x(min(max(t, 0), s.end)) + cellWidth/2) / cellWidth
}

// affected returns the condition in which a fault puts each of its targets. A network fault without targets affects
// both ends of its links.
func affected(w history.Window) map[string]condition {
	effect, links := degraded, w.Hurts
	if len(w.Cuts) > 0 {
		effect, links = cutOff, w.Cuts
	}
	all := map[string]condition{}
	for _, id := range w.Nodes {
		all[id] = effect
	}
	if len(w.Nodes) == 0 {
		for _, l := range links {
			all[l.From], all[l.To] = effect, effect
		}
	}
	for _, id := range w.Down {
		all[id] = down
	}
	return all
}

// class returns the class of the worst condition that a fault causes.
func class(w history.Window) string {
	worst := degraded
	for _, c := range affected(w) {
		worst = max(worst, c)
	}
	return conditionKeys[worst].Class
}

// tenures returns the leaderships of a run that ends at the given time.
func tenures(r *labs.Run, end time.Duration) (all []tenure) {
	crashes := map[string][]time.Duration{}
	for _, w := range r.History.Windows {
		if w.Took && w.Kind != "pause" {
			for _, id := range w.Down {
				crashes[id] = append(crashes[id], w.Start)
			}
		}
	}
	for _, b := range r.Broken {
		crashes[string(b.Node)] = append(crashes[string(b.Node)], b.At)
	}
	latest, terms := map[string]int{}, map[string]uint64{} // by group: the index of its last tenure, and its last term
	elect := func(t tenure) {
		if i, ok := latest[t.group]; ok {
			all[i].to = min(all[i].to, t.from)
		}
		if t.node != "" {
			latest[t.group], all = len(all), append(all, t)
		}
	}
	for _, e := range r.History.Events {
		switch event := e.Event.(type) {
		case labs.LeaderChange: // the poll also reports that a leader is gone
			elect(tenure{event.Leader, "", period{e.At, end}})
		case raftlog.Leads:
			if event.Term < terms[event.Group] { // a paused node may report its election late
				continue
			}
			terms[event.Group] = event.Term
			t := tenure{e.Node, event.Group, period{e.At, end}}
			for _, crash := range crashes[e.Node] {
				if crash >= t.from {
					t.to = min(t.to, crash)
				}
			}
			elect(t)
		}
	}
	return all
}

// draw turns the cells of the row into areas and labels.
func (row *nodeRow) draw() {
	var faults [len(conditionKeys)]path
	eachRun(row.conditions[:], func(c condition, from, to int) {
		faults[c].box(from*cellWidth, 0, (to-from)*cellWidth, rowHeight)
	})
	for c := degraded; c <= down; c++ {
		if len(faults[c]) > 0 {
			row.Areas = append(row.Areas, area{conditionKeys[c].Class, string(faults[c])})
		}
	}
	names := make([]string, rowCells)
	for i, groups := range row.groups {
		slices.Sort(groups)
		if names[i] = strings.Join(groups, " "); names[i] == "" && len(groups) > 0 {
			names[i] = "leader"
		}
	}
	var leads path
	eachRun(names, func(name string, from, to int) {
		if name == "" {
			return
		}
		leads.box(from*cellWidth, rowHeight-leaderHeight-10, (to-from)*cellWidth, leaderHeight)
		label := span{Left: percentOf(from * cellWidth), Width: percentOf((to - from) * cellWidth), Name: name, Title: name}
		fits := func(factor int) bool { return to-from >= factor*cellsPerRune*(runes(label.Name)+2) }
		if n := len(row.groups[from]); n > 1 && !fits(1) {
			label.Name = Plural(n, "group")
		}
		if !fits(phoneFactor) {
			label.Fit = "slim"
		}
		if fits(1) {
			row.Labels = append(row.Labels, label)
		}
	})
	eachRun(row.elected[:], func(elected bool, from, to int) {
		if elected {
			leads.box(from*cellWidth, rowHeight-electionHeight-10, (to-from)*cellWidth, electionHeight)
		}
	})
	if len(leads) > 0 {
		row.Areas = append(row.Areas, area{"leads", string(leads)})
	}
}

// eachRun calls do for each maximal range of equal cells. The range excludes the index to.
func eachRun[T comparable](cells []T, do func(value T, from, to int)) {
	from := 0
	for i := 1; i <= len(cells); i++ {
		if i == len(cells) || cells[i] != cells[from] {
			do(cells[from], from, i)
			from = i
		}
	}
}
