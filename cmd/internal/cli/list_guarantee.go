package cli

import (
	"slices"
	"strings"

	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/labs"
	"faultlab/nodes"
)

// guaranteesOf returns the guarantees, checks and disk audits of a lab with its default topology.
func guaranteesOf(l labs.Lab) (all []labs.Guarantee) {
	if t, err := l.Topology(0); err == nil {
		all = slices.Clone(l.Promises(t, labs.Demands{}))
	}
	for _, audit := range l.Audits {
		all = append(all, labs.Guarantee{ID: audit.ID, Name: audit.Name, Statement: audit.Statement + auditNote})
	}
	return all
}

// withNames returns each id followed by the name of its guarantee. An id that is not among the guarantees stays alone.
func withNames(ids []string, guarantees []labs.Guarantee) (named []string) {
	for _, id := range ids {
		if i := slices.IndexFunc(guarantees, func(g labs.Guarantee) bool { return g.ID == id }); i >= 0 {
			id += " " + guarantees[i].Name
		}
		named = append(named, id)
	}
	return named
}

// auditNote follows the statement of a disk audit.
const auditNote = " (lab check RUN checks this on the saved disks.)"

// guaranteeNamed returns the guarantee of a lab whose id or name is word, in upper or lower case.
func guaranteeNamed(l labs.Lab, word string) (labs.Guarantee, bool) {
	for _, g := range guaranteesOf(l) {
		if strings.EqualFold(g.ID, word) || strings.EqualFold(g.Name, word) {
			return g, true
		}
	}
	return labs.Guarantee{}, false
}

// labsWith returns the labs that have a guarantee whose id or name is word.
func (a *app) labsWith(word string) []labs.Lab {
	return slices.DeleteFunc(slices.Clone(a.labs), func(l labs.Lab) bool {
		_, found := guaranteeNamed(l, word)
		return !found
	})
}

// findGuarantee explains the guarantee whose id or name is word. If several labs have one, it lists those labs.
func (a *app) findGuarantee(p *terminal.Printer, d listing, word string) error {
	all := a.labsWith(word)
	if len(all) == 1 {
		return a.listGuarantee(p, d, all[0], word)
	}
	p.Text("Several labs have a guarantee " + word + ". These commands explain each:")
	var rows []terminal.Entry
	for _, l := range all {
		g, _ := guaranteeNamed(l, word)
		d.addGuarantee(l, g.ID)
		rows = append(rows, terminal.Entry{Name: "  " + a.program() + " list " + l.Name + " " + g.ID, About: g.Name})
	}
	p.Entries(rows)
	return nil
}

// listGuarantee prints the statement of the lab's guarantee whose id or name is word, and the bugs that violate it.
func (a *app) listGuarantee(p *terminal.Printer, d listing, l labs.Lab, word string) error {
	g, found := guaranteeNamed(l, word)
	if !found {
		var names []string
		for _, g := range guaranteesOf(l) {
			names = append(names, g.ID+" "+g.Name)
		}
		return usage.Errorf("lab %s has no guarantee %q (%s)", l.Name, word, usage.Choices(names))
	}
	d.addGuarantee(l, g.ID)
	kind := "a guarantee"
	switch g.Tier {
	case labs.TierImplementation:
		kind = "an implementation check"
	case labs.TierAdvisory:
		kind = "an advisory check"
	}
	p.Paragraph(g.ID + " " + g.Name + " is " + kind + " of " + l.Name + ". It states:")
	p.Prefixed("  ", g.Statement)
	if len(g.Assumptions) > 0 {
		p.Line("")
		p.Line("It assumes:")
		var rows []terminal.Entry
		for _, assumption := range g.Assumptions {
			rows = append(rows, terminal.Entry{Name: "  " + assumption.Name, About: conditionOf(assumption)})
		}
		p.Entries(rows)
	}
	l.System.Bugs = slices.DeleteFunc(slices.Clone(l.System.Bugs), func(b nodes.Bug) bool {
		return !slices.Contains(b.Refutes, g.ID)
	})
	if len(l.System.Bugs) > 0 {
		p.Line("")
		p.Line("Known bugs that violate it:")
		one := *a
		one.labs = []labs.Lab{l}
		one.listBugs(p)
	}
	return nil
}
