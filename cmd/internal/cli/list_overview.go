package cli

import (
	"io"
	"strings"

	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// overview prints the short form of lab list: every lab, and the commands that print the details.
func (a *app) overview(p *terminal.Printer) {
	var designs []terminal.Entry
	var workloads, servers []string
	for _, l := range a.labs {
		switch {
		case l.System.Server != nil:
			servers = append(servers, l.Name)
		case l.System.New == nil:
			workloads = append(workloads, l.Name)
		default:
			headline, _, _ := strings.Cut(l.About, ": ")
			designs = append(designs, terminal.Entry{Name: "  " + l.Name, About: headline})
		}
	}
	if len(designs) > 0 {
		p.Text("Designs (" + a.program() + " run LAB):")
		p.Entries(designs)
		p.Line("")
	}
	printNames(p, "Workloads for your own node ("+a.program()+" run LAB --bin PROGRAM):", workloads)
	printNames(p, "Installed databases ("+a.program()+" run LAB; needs Docker):", servers)
	p.Line("Details:")
	command := "  " + a.program() + " list "
	p.Entries([]terminal.Entry{
		{Name: command + "LAB", About: "the guarantees, messages and known bugs of one lab"},
		{Name: command + "designs", About: "the question that each design answers"},
		{Name: command + "labs", About: "the guarantees and messages of all labs"},
		{Name: command + "stages", About: "the stages of the course projects, for --stage"},
		{Name: command + "workloads", About: "the workloads for a compose file, and their functions"},
		{Name: command + "faults", About: "the faults for --nemesis; or name one, such as kill"},
		{Name: command + "plans", About: "the fields of a plan file, for --plan"},
		{Name: command + "checkers", About: "the checkers, and the models for checking a history"},
		{Name: command + "bugs", About: "the known bugs for --bug, and how to catch each"},
		{Name: command + "system-calls", About: "the simulator's support for each system call"},
		{Name: command + "all", About: "all of the above"},
	})
}

// printNames prints a heading, a wrapped list of names and an empty line. It prints nothing if there are no names.
func printNames(p *terminal.Printer, heading string, names []string) {
	if len(names) == 0 {
		return
	}
	p.Text(heading)
	for _, l := range terminal.Wrap(strings.Join(names, ", "), p.Screen.Width-2) {
		p.Line("  " + l)
	}
	p.Line("")
}

// summaryAbove is the number of lines above which the description of a lab starts with a summary.
const summaryAbove = 40

// describeLab prints the details of a lab. If they exceed one screen, it prints a summary first. On a terminal, where
// the details would scroll the summary away, it then omits them.
func (a *app) describeLab(p *terminal.Printer, l labs.Lab) {
	trial := terminal.NewPrinter(io.Discard, p.Screen)
	a.details(trial, l)
	if trial.Lines > summaryAbove && !a.verboseList {
		a.summarizeLab(p, l)
		if !p.Screen.Piped {
			return
		}
		p.Line("")
	}
	a.details(p, l)
}

// summarizeLab prints the names of a lab's guarantees, and the commands that print more.
func (a *app) summarizeLab(p *terminal.Printer, l labs.Lab) {
	p.Text(l.Name + ": " + l.About)
	p.Line("")
	p.Line("Guarantees:")
	id := "ID"
	for i, g := range guaranteesOf(l) {
		if i == 0 {
			id = g.ID
		}
		if g.Tier == labs.TierGuarantee {
			p.Line("  " + terminal.Pad(g.ID, 3) + " " + g.Name)
		}
	}
	p.Line("")
	p.Line("Details:")
	command := "  " + a.program() + " list "
	rows := []terminal.Entry{{Name: command + l.Name + " " + id, About: "the statement of one guarantee"}}
	if n := len(l.System.Bugs); n > 0 {
		rows = append(rows, terminal.Entry{Name: command + "bugs " + l.Name, About: plural.Count(n, "known bug")})
	}
	p.Entries(append(rows,
		terminal.Entry{Name: command + l.Name + " --verbose", About: "all statements, messages and knobs"}))
}

// details prints the guarantees, messages and known bugs of one lab.
func (a *app) details(p *terminal.Printer, l labs.Lab) {
	one := *a
	one.labs = []labs.Lab{l}
	one.listLabs(p)
	if len(l.System.Knobs) > 0 {
		p.Line("")
		p.Line("Knobs for --set, with their defaults and ranges:")
		listKnobs(p, l)
	}
	if len(l.System.Bugs) > 0 {
		p.Line("")
		p.Line("Known bugs:")
		one.listBugs(p)
	}
}
