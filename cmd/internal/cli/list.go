package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"faultlab/checker"
	"faultlab/checker/txn"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// checkers describes the checkers of guarantees, for lab list.
var checkers = []terminal.Entry{
	{Name: "linearizable",
		About: "some sequential order of the operations on each object explains every reply and respects real time"},
	{Name: "isolation", About: "transactions have no forbidden dependency cycles (G0, G1, G-single, G2), " +
		"with or without real-time order"},
	{Name: "atomic", About: "either all appends of a transaction are visible, or none are"},
	{Name: "durable", About: "every acknowledged write appears in the final reads"},
	{Name: "outcomes", About: "a failed transaction is never visible; " +
		"one with an unknown outcome is consistently either applied or not"},
	{Name: "duplicates", About: "a transaction is applied at most once"},
	{Name: "bank", About: "transfers neither create nor destroy money, and no account falls below its limit"},
	{Name: "invariant", About: "a predicate over several registers holds whenever they are read together"},
	{Name: "digests", About: "replicas that applied the same log index are in the same state"},
	{Name: "convergence", About: "all replicas end with the same data"},
	{Name: "oracle", About: "the system's replies match those of a simple reference implementation"},
	{Name: "epochs", About: "each epoch has one owner, and no action under a lower epoch follows a fence"},
	{Name: "monotonic", About: "observed numbers, such as cursors and watermarks, never decrease"},
	{Name: "locks", About: "a prepared transaction blocks other transactions only for a bounded time"},
	{Name: "once",
		About: "acknowledged operations take effect exactly once, unknown ones at most once, and failed ones never"},
	{Name: "unique", About: "no id is issued twice"},
	{Name: "set", About: "the final read has every acknowledged element, and no element that was never added"},
	{Name: "set-full", About: "once an element is known to be in the set, every later read includes it"},
	{Name: "set-duplicates", About: "no read has an element more often than it was added"},
	{Name: "counter", About: "each read of a counter lies between its lowest and highest possible value"},
	{Name: "settled-counter", About: "after updates have propagated, a counter includes every acknowledged update"},
	{Name: "total-queue", About: "every enqueued item has been dequeued once the queue is drained"},
	{Name: "feed", About: "a change feed is ordered and has no gaps, duplicates or invented events"},
	{Name: "log", About: "each record sent to a partitioned log has one offset, and is polled in order"},
	{Name: "reverse", About: "a read that shows an element also shows every element that was acknowledged before it"},
	{Name: "availability", About: "under tolerated faults, enough operations succeed, and the longest outage is bounded"},
	{Name: "latency", About: "under the faults that a guarantee names, latency stays within its bound"},
	{Name: "calm",
		About: "while no fault is active, latency and the number of messages between nodes stay within their bounds"},
	{Name: "recovery", About: "operations succeed everywhere within a bounded time after all active faults are healed"},
}

// lists holds the listings of lab list.
var lists = []struct {
	name string
	add  func(a *app, d listing)
	show func(a *app, p *terminal.Printer)
}{
	{"designs", (*app).addDesigns, func(a *app, p *terminal.Printer) {
		var rows []terminal.Entry
		for _, l := range a.designs() {
			about := l.Question()
			if g, any := l.Weakest(); any {
				about += " The guarantee that its known bugs violate most often is " + g.ID + " " + g.Name + "."
			}
			rows = append(rows, terminal.Entry{Name: l.Name, About: about})
		}
		p.Entries(rows)
	}},
	{"labs", (*app).addLabs, (*app).listLabs},
	{"stages", (*app).addStages, (*app).listStages},
	{"workloads", (*app).addWorkloads, func(_ *app, p *terminal.Printer) {
		var rows []terminal.Entry
		for name, about := range compose.Workloads() {
			rows = append(rows, terminal.Entry{Name: name, About: about})
		}
		p.Entries(rows)
	}},
	{"faults", (*app).addFaults, func(a *app, p *terminal.Printer) {
		var rows []terminal.Entry
		for _, k := range faultKinds() {
			about := k.About
			if len(k.Forms) > 0 {
				about += "; forms (" + k.Name + ":FORM): " + strings.Join(k.Forms, ", ")
			}
			var options []string
			for _, o := range k.Options {
				options = append(options, o.Name+"=")
			}
			if len(options) > 0 {
				about += "; options: " + strings.Join(options, ", ")
			}
			rows = append(rows, terminal.Entry{Name: k.Name, About: about})
		}
		p.Entries(rows)
		p.Line("")
		a.listOperations(p, "")
		p.Paragraph("Every fault also takes for=, its duration, and hard=, " +
			"its intensity as a percentage of the randomly chosen one. Example: pause:one:for=4s")
		p.Line("")
		p.Paragraph("Options, with their values and the faults that take them:")
		rows = nil
		for _, o := range faultOptions() {
			rows = append(rows, terminal.Entry{Name: o.name + "=", About: o.takes + " (" + o.faults + ")"})
		}
		p.Entries(rows)
	}},
	{"plans", (*app).addPlans, func(_ *app, p *terminal.Printer) {
		p.Paragraph("A plan for --plan is a YAML or JSON file with format: 1 and a list faults, sorted by start time. " +
			"The optional field actions restricts the admin actions of a design, as --actions does.")
		listFields(p, "Fields of a fault:", nemesis.FaultMembers())
		listFields(p, "Fields of a step:", nemesis.StepMembers())
	}},
	{"checkers", (*app).addCheckers, func(_ *app, p *terminal.Printer) {
		p.Entries(checkers)
		p.Line("")
		p.Paragraph("Models for lab check --model, with their operations:")
		var rows []terminal.Entry
		for _, m := range checker.Models {
			rows = append(rows, terminal.Entry{Name: m.Name, About: m.About + ": " + m.Words})
		}
		p.Entries(rows)
		p.Line("")
		p.Paragraph("Models for lab check --consistency, strongest first: " + strings.Join(txn.Models(), ", ") +
			". Elle's and Adya's other names, such as PL-3, also work. The models causal and prefix include the " +
			"order of each process; causal-cerone and prefix-cerone do not.")
	}},
	{"bugs", (*app).addBugs, (*app).listBugs},
	{"system-calls", (*app).addSystemCalls, (*app).listSystemCalls},
}

// designs returns the labs that answer a question and have known bugs.
func (a *app) designs() []labs.Lab {
	return slices.DeleteFunc(slices.Clone(a.labs), func(l labs.Lab) bool { return l.Question() == "" || len(l.System.Bugs) == 0 })
}

// listFault prints one kind of fault with its forms and options.
func (a *app) listFault(p *terminal.Printer, k nemesis.Kind) {
	p.Text(k.Name + ": " + k.About)
	if len(k.Forms) > 0 {
		p.Text("Forms (" + k.Name + ":FORM): " + strings.Join(k.Forms, ", "))
	}
	p.Line("")
	a.listOperations(p, k.Name)
	p.Line("Options:")
	var rows []terminal.Entry
	for _, o := range faultItem(k).Options {
		rows = append(rows, terminal.Entry{Name: "  " + o.Name + "=", About: o.About})
	}
	p.Entries(rows)
}

// listFields prints an empty line, a heading and the fields of a YAML mapping.
func listFields(p *terminal.Printer, heading string, fields []nemesis.Member) {
	p.Line("")
	p.Line(heading)
	var rows []terminal.Entry
	for _, f := range fields {
		rows = append(rows, terminal.Entry{Name: "  " + f.Name, About: f.About})
	}
	p.Entries(rows)
}

// A faultOption is an option with its accepted values, and the comma-separated names of the faults that take it.
type faultOption struct{ name, takes, faults string }

// faultOptions returns the options of all faults. A name occurs once for each set of values that it accepts.
func faultOptions() (all []faultOption) {
	add := func(o nemesis.Option, fault string) {
		for i, seen := range all {
			if seen.name == o.Name && seen.takes == o.Takes {
				all[i].faults += ", " + fault
				return
			}
		}
		all = append(all, faultOption{o.Name, o.Takes, fault})
	}
	for _, o := range nemesis.Common() {
		add(o, "all")
	}
	for _, k := range faultKinds() {
		for _, o := range k.Options {
			add(o, k.Name)
		}
	}
	return all
}

const wrongHint = "wrong-hint"

// faultKinds returns the built-in faults that --nemesis accepts. [nemesis.Kinds] lacks wrong-hint and start-crash.
func faultKinds() []nemesis.Kind {
	hint, _ := nemesis.Find(wrongHint)
	startCrash, _ := nemesis.Find(nemesis.StartCrash)
	return append(slices.Clip(nemesis.Kinds), hint, startCrash)
}

// listLabs prints each lab with its guarantees and messages.
func (a *app) listLabs(p *terminal.Printer) {
	for _, l := range a.labs {
		p.Entries([]terminal.Entry{{Name: l.Name, About: l.About}})
		t, err := l.Topology(0)
		if err != nil {
			p.Line("  " + err.Error())
			continue
		}
		var rows, checks []terminal.Entry
		for _, g := range l.Promises(t, labs.Demands{}) {
			switch e := (terminal.Entry{Name: "  " + g.ID + " " + g.Name, About: g.Statement}); g.Tier {
			case labs.TierGuarantee:
				rows = append(rows, e)
			case labs.TierAdvisory:
				checks = append(checks, terminal.Entry{Name: e.Name, About: "Advisory. " + e.About})
			default:
				checks = append(checks, e)
			}
		}
		for _, audit := range l.Audits {
			rows = append(rows, terminal.Entry{Name: "  " + audit.ID + " " + audit.Name,
				About: audit.Statement + auditNote})
		}
		p.Entries(rows)
		a.listChecks(p, l, checks)
		for _, x := range l.Help.Messages {
			for _, text := range terminal.Wrap(x.About+":", p.Screen.Width-2) {
				p.Line("  " + text)
			}
			p.Line("    " + x.Ask) // not wrapped, so that it can be copied
			p.Line("    " + x.Answer)
		}
		if len(l.Protocol) > 0 {
			p.Line(fmt.Sprintf("  All fields, replies and errors: %s protocol %s", a.program(), l.Name))
		}
	}
}

// listChecks prints the implementation checks of a lab: their statements with --verbose, and otherwise their number.
func (a *app) listChecks(p *terminal.Printer, l labs.Lab, checks []terminal.Entry) {
	switch {
	case len(checks) == 0:
	case a.verboseList:
		p.Line("  Implementation checks:")
		p.Entries(checks)
	default:
		for _, text := range terminal.Wrap(fmt.Sprintf("and %s (%s list %s --verbose)",
			plural.Count(len(checks), "implementation check"), a.program(), l.Name), p.Screen.Width-2) {
			p.Line("  " + text)
		}
	}
}

// listBugs prints each known bug with the command that catches it.
func (a *app) listBugs(p *terminal.Printer) {
	for _, l := range a.labs {
		var rows []terminal.Entry
		guarantees := guaranteesOf(l)
		for _, b := range l.System.Bugs {
			how := bugCommand(l, b)
			if b.Set != "" {
				how += "; the bug sets " + strings.ReplaceAll(b.Set, ",", ", ")
			}
			rows = append(rows, terminal.Entry{Name: b.Name, About: fmt.Sprintf("%s; violates %s (%s)",
				strings.TrimSuffix(b.About, "."), strings.Join(withNames(b.Refutes, guarantees), ", "), how)})
		}
		p.Entries(rows)
	}
}

// bugCommand returns the command that catches a known bug.
func bugCommand(l labs.Lab, b nodes.Bug) string {
	command := "lab run " + l.Name + " --bug " + b.Name
	if b.Nemesis != "" {
		command += " --nemesis " + b.Nemesis
	}
	if b.Seeds > 1 {
		command += fmt.Sprintf(" --seeds %d", b.Seeds)
	}
	return command
}

// operationsOf returns a lab's admin operations of a kind of fault, or of all kinds if that is "". They are the forms of
// the kinds ops and membership.
func operationsOf(l labs.Lab, kind string) (rows []terminal.Entry) {
	for _, o := range l.Operations {
		if kind == "" || kind == o.Kind {
			rows = append(rows, terminal.Entry{Name: o.Kind + ":" + o.Name, About: o.About})
		}
	}
	return rows
}

// listOperations prints the [operationsOf] each lab.
func (a *app) listOperations(p *terminal.Printer, kind string) {
	for _, l := range a.labs {
		rows := operationsOf(l, kind)
		if len(rows) == 0 {
			continue
		}
		p.Paragraph("Admin operations of " + l.Name + ":")
		p.Entries(rows)
		p.Line("")
	}
}

// everything is the argument of lab list that prints all lists.
const everything = "all"

// listNames returns the first arguments of lab list, except for the names of labs.
func listNames() (names []string) {
	for _, l := range lists {
		names = append(names, l.name)
	}
	return append(names, everything)
}

func (a *app) listCommand() *cobra.Command {
	var format string
	c := &cobra.Command{
		Use:   "list [LIST] [LAB]",
		Short: "List the labs, their guarantees, the faults, the checkers and the known bugs",
		Long: `Without arguments, list prints an overview of the labs. With the name of a lab, it prints that lab's
guarantees, messages, knobs and known bugs. If those are long, it starts with a summary, and on a terminal
it prints only the summary. With the id or name of a guarantee, alone or after a lab, it explains that
guarantee. With the name of a fault, it prints that fault's forms and options. A lab after the name of a
list limits the list to that lab.
The lists are ` + strings.Join(listNames(), ", ") + ".",
		Example: `  lab list
  lab list LAB
  lab list LAB R1
  lab list faults --format json
  lab list power-loss
  lab list bugs LAB`,
		Args: atMost(2, "a list and a lab"),
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			switch {
			case len(args) == 0:
				return append(listNames(), a.labNames()...), cobra.ShellCompDirectiveNoFileComp
			case len(args) == 1 && slices.Contains(listNames(), args[0]):
				return a.labNames(), cobra.ShellCompDirectiveNoFileComp
			}
			return nil, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			if err := checkTextOrJSON(format); err != nil {
				return err
			}
			p, d := terminal.NewPrinter(a.out, a.screen), listing{"format": 1}
			if format == "json" {
				p = terminal.NewPrinter(io.Discard, a.screen)
			}
			if err := a.list(p, d, args); err != nil {
				return err
			}
			if format == "json" {
				return a.printJSON(d)
			}
			return p.Err
		},
	}
	c.Flags().StringVar(&format, "format", "text", "the output `format`: text or json")
	c.Flags().BoolVar(&a.verboseList, "verbose", false,
		"print all details of a lab, with the statement of each implementation check")
	return c
}

// list prints the listing that the arguments of lab list select, and adds its items to d.
func (a *app) list(p *terminal.Printer, d listing, args []string) error {
	if len(args) == 0 {
		a.overview(p)
		d.add("labs", itemsOf(a.labs, func(l labs.Lab) listItem { return listItem{Name: l.Name, About: l.About} })...)
		return nil
	}
	if !slices.Contains(listNames(), args[0]) {
		l, err := a.lab(args[0])
		fault := slices.IndexFunc(faultKinds(), func(k nemesis.Kind) bool { return k.Name == args[0] })
		switch {
		case err == nil && len(args) == 1:
			a.describeLab(p, l)
			d.add("labs", labItem(l))
			d.add("bugs", bugItems(l)...)
			return nil
		case err == nil && slices.Contains(listNames(), args[1]):
			return usage.Errorf("name the list before the lab, as in: %s list %s %s", a.program(), args[1], l.Name)
		case err == nil:
			return a.listGuarantee(p, d, l, args[1])
		case len(args) == 1 && fault >= 0:
			a.listFault(p, faultKinds()[fault])
			d.add("faults", faultItem(faultKinds()[fault]))
			a.addOperations(d, args[0])
			return nil
		case len(args) == 1 && len(a.labsWith(args[0])) > 0:
			return a.findGuarantee(p, d, args[0])
		case len(args) == 1 && !usage.Suggests("list", args[0], listNames()) &&
			usage.Suggests("lab", args[0], a.labChoices(args[0])):
			return err
		}
		return usage.Errorf("%s; a lab, a fault or the id of a guarantee also works", usage.Unknown("list", args[0], listNames()))
	}
	selected := *a
	selected.verboseList = a.verboseList || args[0] == everything
	if len(args) > 1 {
		l, err := a.lab(args[1])
		if err != nil {
			return err
		}
		selected.labs = []labs.Lab{l}
	}
	for i, l := range lists {
		if args[0] == everything {
			if i > 0 {
				p.Line("")
			}
			p.Line(strings.ToUpper(l.name))
		} else if args[0] != l.name {
			continue
		}
		l.show(&selected, p)
		l.add(&selected, d)
	}
	if len(args) > 1 && p.Lines == 0 {
		p.Line(args[1] + " has none")
	}
	return nil
}
