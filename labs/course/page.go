package course

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/labs"
	"faultlab/labs/grade"
	"faultlab/labs/internal/project"
	"faultlab/nodes/wire"
)

// A page holds the data for the templates of one stage of a course project.
type page struct {
	language
	Consensus  string
	Replicated bool // the stage has a consensus file
	NoOutages  bool // see SearchWithoutOutages

	stage      stage
	assignment *grade.Assignment // nil while assignment.yaml itself is rendered
}

// assignmentFile returns the stage's assignment, without its builds. If students write their own consensus, the tasks
// that test it follow those of the stage.
func (p page) assignmentFile() []byte {
	file := render(p.stage.dir()+"/assignment.yaml", p)
	if !p.OwnConsensus() {
		return file
	}
	tasks, search, _ := bytes.Cut(file, []byte("\nsearch:"))
	return slices.Concat(tasks, render("projects/kit/consensus-tasks.yaml", p), []byte("search:"), search)
}

// guide returns guide.md. All stages share its rules, so a rule names its guarantees only in a stage that has them.
func (p page) guide() []byte {
	guarantees := p.guarantees()
	missing := func(id string) bool {
		return !slices.ContainsFunc(guarantees, func(g labs.Guarantee) bool { return g.ID == id })
	}
	marks := ruleMarks()
	marks["rule"] = func(_ string, ids ...string) string {
		if slices.ContainsFunc(ids, missing) {
			return "(graded)"
		}
		return "(" + strings.Join(ids, ", ") + ")"
	}
	return renderWith(marks, "projects/kit/guide.md", p)
}

func (p page) guarantees() []labs.Guarantee {
	topology, _ := p.stage.lab.Topology(0) // the default size is always valid
	return p.stage.lab.Guarantees(topology)
}

// OwnConsensus reports whether students write the consensus file of a stage outside the Raft project.
func (p page) OwnConsensus() bool { return p.Replicated && p.Consensus == ConsensusNone }

// Title returns the title of the assignment.
func (p page) Title() string { return p.assignment.Title }

// Search returns the fields of the search that follow from the stage's cluster and faults.
func (p page) Search() string {
	return strings.TrimSuffix(string(render("projects/kit/search.yaml", p)), "\n")
}

// SearchWithoutOutages is like Search, but the search lacks the variant with long outages. A variant gets at least
// three runs, and those of this one cost most and find least. The stage has a task with one such run instead.
func (p page) SearchWithoutOutages() string {
	p.NoOutages = true
	return p.Search()
}

// Crashes reports whether the stage's nodes must survive crashes.
func (p page) Crashes() bool { return slices.Contains(p.stage.Faults, "kill") }

// Faults returns the faults that the stage must tolerate, separated by commas.
func (p page) Faults() string {
	all := append(slices.Clone(p.stage.Faults), "stall")
	if p.Replicated {
		all = append(all, "clog", "duplicate:within=8s")
	}
	if p.Go {
		all = append(all, "starve:kill=false")
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), ", ")
}

// Raft reports whether the stage belongs to the Raft project.
func (p page) Raft() bool { return p.stage.isRaft() }

// Regions reports whether the stage has more than one group.
func (p page) Regions() bool { return len(p.stage.Cluster) > 1 }

// Points returns a table of the points of each task, and a table of the guarantees that earn them.
func (p page) Points() string {
	var b strings.Builder
	b.WriteString("| task | faults | points |\n|---|---|---|\n")
	graded := map[string]bool{}
	for _, t := range p.assignment.Tasks {
		var points []string
		for _, x := range t.Points {
			points = append(points, fmt.Sprintf("%s: %d", x.Name, x.Most))
			graded[x.Name] = true
		}
		if t.Points.Sum() == 0 {
			points = []string{"none; a violation costs those of the search"}
		}
		faults := strings.Join(t.Nemesis, ",")
		if t.Plan != "" {
			faults = t.Plan
		}
		fmt.Fprintf(&b, "| %s | `%s` | %s |\n", t.Name, faults, strings.Join(points, ", "))
	}
	search := p.assignment.Search
	fmt.Fprintf(&b, "| search | `%s` | %d, if no run violates %s |\n", strings.Join(search.Faults, "`, `"),
		search.Points, strings.Join(search.Guarantees, ", "))
	b.WriteString("\n" + p.dependencies())
	b.WriteString("\n`guide.md` explains how runs earn these points, and has the command for each task.\n")
	if slices.ContainsFunc(search.Tasks(), func(t grade.Task) bool { return t.Nodes == 5 }) {
		b.WriteString("Some runs have five nodes (`--nodes 5`), so take the members of the group from the layout.\n")
	}
	b.WriteString("\n| guarantee | statement |\n|---|---|\n")
	for _, g := range p.guarantees() {
		note := ""
		if !graded[g.ID] && !slices.Contains(search.Guarantees, g.ID) {
			note = " (no points of its own)"
		}
		fmt.Fprintf(&b, "| %s %s%s | %s |\n", g.ID, g.Name, note, g.Statement)
	}
	return strings.TrimSpace(b.String())
}

// dependencies returns a list that states the fields needs and requires of the tasks and the search. Tasks with the same
// condition share an item.
func (p page) dependencies() string {
	var conditions []string
	tasks := map[string][]string{} // by condition
	add := func(task, condition string) {
		if tasks[condition] == nil {
			conditions = append(conditions, condition)
		}
		tasks[condition] = append(tasks[condition], task)
	}
	addRequired := func(task string, ids []string) {
		for _, id := range ids {
			add(task, id+" holds in at least one run of any task")
		}
	}
	for _, t := range p.assignment.Tasks {
		if t.Points.Sum() == 0 {
			continue
		}
		if t.Needs != "" {
			add(strconv.Quote(t.Name), t.Needs+" holds in the same runs")
		}
		addRequired(strconv.Quote(t.Name), t.Requires)
	}
	addRequired("the search", p.assignment.Search.Requires)
	var b strings.Builder
	for _, condition := range conditions {
		names := tasks[condition]
		last := len(names) - 1
		list := names[last]
		if last > 0 {
			list = strings.Join(names[:last], ", ") + " and " + list
		}
		fmt.Fprintf(&b, "- You earn the points of %s only if %s.\n", list, condition)
	}
	return b.String()
}

// Commands returns a code block that builds the node, and runs each task and each variant of the search.
func (p page) Commands() string {
	var lines []string
	if p.Build != "" {
		lines = append(lines, p.Build)
	}
	previous := ""
	for _, t := range slices.Concat(p.assignment.Tasks, p.assignment.Search.Tasks()) {
		if t.Name != previous {
			lines = append(lines, "# "+t.Name)
		}
		previous = t.Name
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
		flag("seeds", 10, len(t.Points) == 0)
		lines = append(lines, line)
	}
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
