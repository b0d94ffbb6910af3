package course

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/labs/grade"
	"faultlab/labs/internal/project"
	"faultlab/nodes/wire"
)

// A page holds the data for the templates of one stage of a course project.
type page struct {
	language
	Consensus  string
	Replicated bool // the stage has a consensus file

	stage      stage
	assignment *grade.Assignment // nil while assignment.yaml itself is rendered
}

// Title returns the title of the assignment.
func (p page) Title() string { return p.assignment.Title }

// Fallback returns the line of a task that has its faults for processes, or "" if the language never runs as processes.
func (p page) Fallback(faults string) string {
	if p.Go {
		return ""
	}
	return "\n    fallback: {" + faults + "} # on a machine that cannot simulate the program"
}

// Regions reports whether the stage has more than one group.
func (p page) Regions() bool { return len(p.stage.Cluster) > 1 }

// Members returns a YAML list of the stage's nodes, each with the prefix.
func (p page) Members(prefix string) string {
	var names []string
	for _, group := range p.stage.Cluster {
		for _, id := range group.Members {
			names = append(names, prefix+string(id))
		}
	}
	return "[" + strings.Join(names, ", ") + "]"
}

// Times returns n evenly spaced times, for the faults of a plan.
func (page) Times(first, interval string, n int) ([]time.Duration, error) {
	start, badStart := time.ParseDuration(first)
	step, badStep := time.ParseDuration(interval)
	times := make([]time.Duration, n)
	for i := range times {
		times[i] = start + time.Duration(i)*step
	}
	return times, errors.Join(badStart, badStep)
}

// Points returns a table of the points of each task, and a table of the guarantees that earn them.
func (p page) Points() string {
	var b strings.Builder
	b.WriteString("| task | faults | points |\n|---|---|---|\n")
	graded := map[string]bool{}
	for _, t := range p.assignment.Tasks {
		var points []string
		for _, x := range t.Points {
			if x.Most > 0 {
				points = append(points, fmt.Sprintf("%s: %d", x.Name, x.Most))
				graded[x.Name] = true
			}
		}
		if len(points) == 0 {
			points = []string{`counts only for "all runs"`}
		}
		condition := ""
		if t.Needs != "" {
			condition = "; needs " + t.Needs
		}
		if len(t.Requires) > 0 {
			condition += "; requires " + strings.Join(t.Requires, ", ")
		}
		faults := strings.Join(t.Nemesis, ",")
		if t.Plan != "" {
			faults = t.Plan
		}
		fmt.Fprintf(&b, "| %s | `%s` | %s%s |\n", t.Name, faults, strings.Join(points, ", "), condition)
	}
	if c := p.assignment.Clean; c != nil {
		fmt.Fprintf(&b, "| all runs | | %d, if no run violates %s |\n", c.Points, strings.Join(c.Guarantees, ", "))
	}
	b.WriteString("\n`guide.md` explains how runs earn these points.\n")
	if slices.ContainsFunc(p.assignment.Tasks, func(t grade.Task) bool { return t.Nodes == 5 }) {
		b.WriteString("Some runs have five nodes (`--nodes 5`), so take the members of the group from the layout.\n")
	}
	b.WriteString("\n| guarantee | statement |\n|---|---|\n")
	topology, _ := p.stage.lab.Topology(0) // the default size is always valid
	for _, g := range p.stage.lab.Guarantees(topology) {
		note := ""
		if !graded[g.ID] {
			note = " (no points of its own)"
		}
		fmt.Fprintf(&b, "| %s %s%s | %s |\n", g.ID, g.Name, note, g.Statement)
	}
	return strings.TrimSpace(b.String())
}

// Commands returns a code block that builds the node, runs each task with one seed, and grades the folder.
func (p page) Commands() string {
	var lines []string
	if p.Build != "" {
		lines = append(lines, p.Build)
	}
	for _, t := range p.assignment.Tasks {
		line := fmt.Sprintf("lab run %s --stage %d %s", p.stage.design, p.stage.number, p.Bin)
		flag := func(name string, value any, set bool) {
			if set {
				line += fmt.Sprintf(" --%s %v", name, value)
			}
		}
		flag("nemesis", strings.Join(t.Nemesis, ","), t.Plan == "")
		flag("plan", t.Plan, t.Plan != "")
		flag("nodes", t.Nodes, t.Nodes > 0)
		flag("time", t.Time, true)
		flag("calm", t.Calm, t.Calm > 0)
		flag("rate", t.Rate, t.Rate > 0)
		flag("clients", t.Clients, t.Clients > 0)
		flag("disk-model", p.assignment.DiskModel, p.assignment.DiskModel != "")
		lines = append(lines, line)
	}
	lines = append(lines, "lab grade assignment.yaml --public --trust")
	return "    " + strings.Join(lines, "\n    ")
}

// A handler describes one request type for the students' starter code.
type handler struct {
	Type           string
	Request, Reply string // examples, as JSON
}

// Handlers returns the requests that a student must handle.
func (p page) Handlers() []handler {
	var all []handler
	for _, e := range p.stage.Protocol {
		name, _ := wire.Must(e.Request).Name(e.Request)
		all = append(all, handler{name, project.Text(e.Request), project.Text(e.Replies[0])})
	}
	return all
}
