package cmd

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"faultlab/checker"
	"faultlab/checker/txn"
	"faultlab/labs"
	"faultlab/labs/compose"
	"faultlab/nemesis"
)

// checkers describes the checkers of guarantees, for lab list.
var checkers = []entry{
	{"linearizable", "some sequential order of the operations on each object explains every reply and respects real time"},
	{"isolation", "transactions have no forbidden dependency cycles (G0, G1, G-single, G2), with or without real-time order"},
	{"atomic", "either all appends of a transaction are visible, or none are"},
	{"durable", "every acknowledged write appears in the final reads"},
	{"outcomes", "a failed transaction is never visible; one with an unknown outcome is consistently either applied or not"},
	{"duplicates", "a transaction is applied at most once"},
	{"bank", "transfers neither create nor destroy money, and no account falls below its limit"},
	{"invariant", "a predicate over several registers holds whenever they are read together"},
	{"digests", "replicas that applied the same log index are in the same state"},
	{"convergence", "all replicas end with the same data"},
	{"oracle", "the system's replies match those of a simple reference implementation"},
	{"epochs", "each epoch has one owner, and no action under a lower epoch follows a fence"},
	{"monotonic", "observed numbers, such as cursors and watermarks, never decrease"},
	{"locks", "a prepared transaction blocks other transactions only for a bounded time"},
	{"once", "acknowledged operations take effect exactly once, unknown ones at most once, and failed ones never"},
	{"unique", "no id is issued twice"},
	{"set", "the final read has every acknowledged element, and no element that was never added"},
	{"set-full", "once an element is known to be in the set, every later read includes it"},
	{"counter", "each read of a counter lies between its lowest and highest possible value"},
	{"settled-counter", "after updates have propagated, a counter includes every acknowledged update"},
	{"total-queue", "every enqueued item has been dequeued once the queue is drained"},
	{"feed", "a change feed is ordered and has no gaps, duplicates or invented events"},
	{"log", "each record sent to a partitioned log has one offset, and is polled in order"},
	{"reverse", "a read that shows an element also shows every element that was acknowledged before it"},
	{"limit", "a running count, such as the attempts to deploy a failing version, stays within its limit"},
	{"availability", "under tolerated faults, enough operations succeed, and the longest outage is bounded"},
	{"latency", "under the faults that a guarantee names, latency stays within its bound"},
	{"calm", "while no fault is active, latency and the number of messages between nodes stay within their bounds"},
	{"recovery", "operations succeed everywhere within a bounded time after the last fault is healed"},
}

// An entry is a name and its description.
type entry struct{ name, about string }

// lists holds the listings of lab list.
var lists = []struct {
	name string
	show func(a *app, p *printer)
}{
	{"designs", func(a *app, p *printer) {
		var rows []entry
		for _, l := range a.labs {
			if question := l.Question(); question != "" && len(l.System.Bugs) > 0 {
				about := question
				if g, any := l.Weakest(); any {
					about += " The guarantee that its known bugs violate most often is " + g.ID + " " + g.Name + "."
				}
				rows = append(rows, entry{l.Name, about})
			}
		}
		p.entries(rows)
	}},
	{"labs", (*app).listLabs},
	{"stages", (*app).listStages},
	{"workloads", func(_ *app, p *printer) {
		var rows []entry
		for name, about := range compose.Workloads() {
			rows = append(rows, entry{name, about})
		}
		p.entries(rows)
	}},
	{"faults", func(a *app, p *printer) {
		var rows []entry
		for _, k := range nemesis.Kinds {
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
			rows = append(rows, entry{k.Name, about})
		}
		p.entries(rows)
		p.line("")
		rows = nil
		for _, o := range a.operations() {
			rows = append(rows, entry{o.Kind + ":" + o.Name, o.About})
		}
		p.entries(rows)
		p.paragraph("Every fault also takes for=, its duration, and hard=, its intensity as a percentage of the randomly chosen one. Example: pause:one:for=4s")
	}},
	{"checkers", func(_ *app, p *printer) {
		p.entries(checkers)
		p.line("")
		p.paragraph("Models for lab check --model, with their operations:")
		var rows []entry
		for _, m := range checker.Models {
			rows = append(rows, entry{m.Name, m.About + ": " + m.Words})
		}
		p.entries(rows)
		p.line("")
		p.paragraph("Models for lab check --consistency, strongest first: " + strings.Join(txn.Models(), ", ") +
			". Elle's and Adya's other names, such as PL-3, also work. The models causal and prefix include the order of each process; causal-cerone and prefix-cerone do not.")
	}},
	{"bugs", (*app).listBugs},
}

// listLabs prints each lab with its guarantees and messages.
func (a *app) listLabs(p *printer) {
	for _, l := range a.labs {
		p.entries([]entry{{l.Name, l.About}})
		t, err := l.Topology(0)
		if err != nil {
			p.line("  " + err.Error())
			continue
		}
		var rows, checks []entry
		for _, g := range l.Promises(t, labs.Demands{}) {
			switch e := (entry{"  " + g.ID + " " + g.Name, g.Statement}); g.Tier {
			case labs.TierGuarantee:
				rows = append(rows, e)
			case labs.TierAdvisory:
				checks = append(checks, entry{e.name, "Advisory. " + e.about})
			default:
				checks = append(checks, e)
			}
		}
		for _, audit := range l.Audits {
			rows = append(rows, entry{"  " + audit.ID + " " + audit.Name, audit.Statement + " (lab check RUN checks this on the saved disks.)"})
		}
		p.entries(rows)
		a.listChecks(p, l, checks)
		for _, x := range l.Messages {
			for _, text := range wrap(x.About+":", p.s.width-2) {
				p.line("  " + text)
			}
			p.line("    " + x.Ask) // not wrapped, so that it can be copied
			p.line("    " + x.Answer)
		}
		if len(l.Protocol) > 0 {
			p.line(fmt.Sprintf("  All fields, replies and errors: %s protocol %s", a.program(), l.Name))
		}
	}
}

// listChecks prints the implementation checks of a lab: their statements with --verbose, and otherwise their number.
func (a *app) listChecks(p *printer, l labs.Lab, checks []entry) {
	switch {
	case len(checks) == 0:
	case a.verboseList:
		p.line("  Implementation checks:")
		p.entries(checks)
	default:
		for _, text := range wrap(fmt.Sprintf("and %s (%s list %s --verbose)",
			count(len(checks), "implementation check"), a.program(), l.Name), p.s.width-2) {
			p.line("  " + text)
		}
	}
}

// listBugs prints each known bug with the command that catches it.
func (a *app) listBugs(p *printer) {
	for _, l := range a.labs {
		var rows []entry
		for _, b := range l.System.Bugs {
			how := "lab run " + l.Name + " --bug " + b.Name
			if b.Nemesis != "" {
				how += " --nemesis " + b.Nemesis
			}
			if b.Seeds > 1 {
				how += fmt.Sprintf(" --seeds %d", b.Seeds)
			}
			if b.Set != "" {
				how += "; the bug sets " + strings.ReplaceAll(b.Set, ",", ", ")
			}
			rows = append(rows, entry{b.Name, fmt.Sprintf("%s; violates %s (%s)", strings.TrimSuffix(b.About, "."), strings.Join(b.Refutes, ", "), how)})
		}
		p.entries(rows)
	}
}

// operations returns the admin operations of all labs. They are the forms of the fault kinds ops and membership.
func (a *app) operations() (all []labs.Operation) {
	for _, l := range a.labs {
		all = append(all, l.Operations...)
	}
	return all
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
	c := &cobra.Command{
		Use:   "list [LIST] [LAB]",
		Short: "List the labs, their guarantees, the faults, the checkers and the known bugs",
		Long: `Without arguments, list prints an overview of the labs. With the name of a lab, it prints that lab's
guarantees, messages, knobs and known bugs. A lab after the name of a list limits the list to that lab.
The lists are ` + strings.Join(listNames(), ", ") + ".",
		Example: `  lab list
  lab list LAB
  lab list faults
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
			p := &printer{w: a.out, s: a.screen}
			if err := a.list(p, args); err != nil {
				return err
			}
			return p.err
		},
	}
	c.Flags().BoolVar(&a.verboseList, "verbose", false, "also print the statement of each implementation check")
	return c
}

// list prints the listing that the arguments of lab list select.
func (a *app) list(p *printer, args []string) error {
	if len(args) == 0 {
		a.overview(p)
		return nil
	}
	if !slices.Contains(listNames(), args[0]) {
		l, err := a.lab(args[0])
		switch {
		case err == nil && len(args) == 1:
			a.details(p, l)
			return nil
		case err == nil:
			return badly("name the list before the lab, as in: %s list bugs %s", a.program(), l.Name)
		case len(args) == 1 && nearest(args[0], listNames()) == "" && nearest(args[0], a.labNames()) != "":
			return err
		}
		return badly("%s; the name of a lab also works", unknown("list", args[0], listNames()))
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
				p.line("")
			}
			p.line(strings.ToUpper(l.name))
		} else if args[0] != l.name {
			continue
		}
		l.show(&selected, p)
	}
	if len(args) > 1 && p.lines == 0 {
		p.line(args[1] + " has none")
	}
	return nil
}

// entries prints names and descriptions, in two columns if the screen is wide enough.
func (p *printer) entries(rows []entry) {
	name := 0
	for _, r := range rows {
		name = max(name, utf8.RuneCountInString(r.name))
	}
	for _, r := range rows {
		if p.s.width < narrow {
			p.line(r.name)
			for _, l := range wrap(r.about, p.s.width-4) {
				p.line("    " + l)
			}
			continue
		}
		for i, l := range wrap(r.about, p.s.width-name-2) {
			head := ""
			if i == 0 {
				head = r.name
			}
			p.line(strings.TrimRight(pad(head, name+2)+l, " "))
		}
	}
}
