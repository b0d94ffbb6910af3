package grade

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/wire"
)

// This file describes a deduction with only the lab's names of requests, nodes and faults. It has no text of the program
// and no time or value from the seed, so students may read the description of a secret run.

// describe sets the fields Expected and Seen of a loss's entry.
func (g *Grader) describe(l loss) {
	l.entry.Expected = "No node crashes or violates the protocol."
	if l.kind != crashed {
		l.entry.Expected = g.statements(l.task, l.id)
	}
	l.entry.Seen = g.requestsOf(l) + "; " + faultsOf(l)
}

// statements returns the ids, names and statements of guarantees in a task.
func (g *Grader) statements(t *Task, ids ...string) string {
	var all []string
	topology, _ := g.Lab.Topology(t.Nodes)
	for _, guarantee := range g.Lab.Promises(topology, t.demands()) {
		if slices.Contains(ids, guarantee.ID) {
			all = append(all, fmt.Sprintf("%s %s: %s", guarantee.ID, guarantee.Name, guarantee.Statement))
		}
	}
	return strings.Join(all, " ")
}

// named returns the ids of guarantees, each followed by its name, and separated by sep.
func (g *Grader) named(sep string, ids ...string) string {
	tasks := g.Tasks
	if g.Search != nil {
		tasks = slices.Concat(tasks, g.Search.Tasks())
	}
	names := map[string]string{}
	for _, t := range tasks {
		topology, _ := g.Lab.Topology(t.Nodes)
		for _, guarantee := range g.Lab.Promises(topology, t.demands()) {
			names[guarantee.ID] = guarantee.Name
		}
	}
	var all []string
	for _, id := range ids {
		all = append(all, strings.TrimSpace(id+" "+names[id]))
	}
	return strings.Join(all, sep)
}

// requestsOf names the types and nodes of the requests that show a loss. If its reason cites no request, it names those
// that were not served.
func (g *Grader) requestsOf(l loss) string {
	ops, at := evidence(l)
	if len(ops) > 0 {
		return "in " + g.summarize(ops)
	}
	for i := range l.run.History.Ops {
		op := &l.run.History.Ops[i]
		inFlight := l.kind == crashed && op.Node == string(l.run.Broken[0].Node) && op.Call <= at && at <= op.Return
		if inFlight || l.kind != crashed && !g.served(op) {
			ops = append(ops, op)
		}
	}
	safety := slices.ContainsFunc(l.run.Violations(), func(j labs.Judged) bool { return j.ID == l.id && j.Safety() })
	switch {
	case l.kind == crashed && len(ops) == 0:
		return fmt.Sprintf("at %s, while no client was waiting for it", l.run.Broken[0].Node)
	case l.kind == crashed:
		return "during " + g.summarize(ops)
	case len(ops) == 0 || safety:
		return "in the run as a whole, and not in single requests"
	}
	return "in a run that did not serve some " + g.summarize(ops)
}

// summarize returns the types and nodes of operations: "commit and poll requests to n1 and n3".
func (g *Grader) summarize(ops []*history.Op) string {
	codec, err := g.codec()
	if err != nil {
		return "requests"
	}
	var types, nodes []string
	for _, op := range ops {
		name, _ := codec.Name(op.In)
		types, nodes = append(types, name), append(nodes, op.Node)
	}
	return listAll(distinct(types)) + " requests to " + judging.List(distinct(nodes))
}

func (g *Grader) codec() (*wire.Codec, error) {
	return wire.New(append(slices.Clip(g.Lab.System.Bodies), wire.Error{})...)
}

// faultsOf names the kinds of fault that had started when a loss became evident.
func faultsOf(l loss) string {
	_, evident := evidence(l)
	var kinds []string
	for _, w := range l.run.History.Windows {
		if w.Took && (w.Start <= evident || l.verdict != history.Fail) {
			kinds = append(kinds, w.Kind)
		}
	}
	if len(kinds) == 0 {
		return "no fault had been injected"
	}
	return "the faults were " + listAll(distinct(kinds))
}

// distinct returns the different words that are not empty, sorted.
func distinct(words []string) []string {
	slices.Sort(words)
	return slices.DeleteFunc(slices.Compact(words), func(word string) bool { return word == "" })
}

// listAll joins words as "a, b and c".
func listAll(words []string) string {
	last := len(words) - 1
	if last < 1 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:last], ", ") + " and " + words[last]
}
