package cmd

import (
	"strings"

	"faultlab/labs"
)

// overview prints the short form of lab list: every lab, and the commands that print the details.
func (a *app) overview(p *printer) {
	var designs []entry
	var workloads, servers []string
	for _, l := range a.labs {
		switch {
		case l.System.Server != nil:
			servers = append(servers, l.Name)
		case l.System.New == nil:
			workloads = append(workloads, l.Name)
		default:
			headline, _, _ := strings.Cut(l.About, ": ")
			designs = append(designs, entry{"  " + l.Name, headline})
		}
	}
	if len(designs) > 0 {
		p.text("Designs (" + a.program() + " run LAB):")
		p.entries(designs)
		p.line("")
	}
	p.names("Workloads for your own node ("+a.program()+" run LAB --bin PROGRAM):", workloads)
	p.names("Installed databases ("+a.program()+" run LAB; needs Docker):", servers)
	p.line("Details:")
	command := "  " + a.program() + " list "
	p.entries([]entry{
		{command + "LAB", "the guarantees, messages and known bugs of one lab"},
		{command + "designs", "the question that each design answers"},
		{command + "labs", "the guarantees and messages of all labs"},
		{command + "stages", "the stages of the course projects, for --stage"},
		{command + "workloads", "the workloads for a compose file, and their functions"},
		{command + "faults", "the faults for --nemesis, with forms and options"},
		{command + "checkers", "the checkers, and the models for checking a history"},
		{command + "bugs", "the known bugs for --bug, and how to catch each"},
		{command + "all", "all of the above"},
	})
}

// names prints a heading, a wrapped list of names and an empty line. It prints nothing if there are no names.
func (p *printer) names(heading string, names []string) {
	if len(names) == 0 {
		return
	}
	p.text(heading)
	for _, l := range wrap(strings.Join(names, ", "), p.s.width-2) {
		p.line("  " + l)
	}
	p.line("")
}

// details prints the guarantees, messages and known bugs of one lab.
func (a *app) details(p *printer, l labs.Lab) {
	one := *a
	one.labs = []labs.Lab{l}
	one.listLabs(p)
	if len(l.System.Knobs) > 0 {
		p.line("")
		p.line("Knobs for --set, with their defaults and ranges:")
		listKnobs(p, l)
	}
	if len(l.System.Bugs) > 0 {
		p.line("")
		p.line("Known bugs:")
		one.listBugs(p)
	}
}
