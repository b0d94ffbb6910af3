package errorcount

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker/history"
)

// Limits of the description of a table.
const (
	maxErrors = 3   // of one node
	maxLines  = 4   // the further nodes are only counted
	maxNames  = 5   // of nodes in one line
	maxRunes  = 140 // of one error text
	maxBytes  = 400 // of all lines, unless they have only one error each
	rareBelow = 20  // an error is left out if the node's commonest error is more than 20 times as frequent
)

// Lead starts the clause that [Clause] returns.
const Lead = "; commonest errors on "

// Clause describes the errors of operations that did not succeed, for the end of a reason. It is empty if there are no
// operations. The phrase names no keys, because the words of an error do not identify the data of a violation.
func Clause(ops []*history.Op) history.Phrase {
	if len(ops) == 0 {
		return history.Phrase{}
	}
	return history.Phrase{Text: Lead + strings.Join(Of(ops).Lines(), "; on ")}
}

// Lines describes the commonest errors of each node, as in `n2, n3: "not the leader" (40 times)`. Nodes with the same
// errors share a line, which has their total counts. Lines with fewer nodes come first, because the node that differs from
// the others is often the leader, whose error explains an outage.
func (t Table) Lines() (lines []string) {
	for perNode := maxErrors; perNode > 0; perNode-- {
		groups, omitted := t.groups(perNode), 0
		lines = nil
		for i, g := range groups {
			if i < maxLines {
				lines = append(lines, g.String())
			} else {
				omitted += len(g.nodes)
			}
		}
		if omitted > 0 {
			lines = append(lines, fmt.Sprintf("the other nodes (%d): other errors", omitted))
		}
		if len(groups) <= maxLines && len(strings.Join(lines, "")) <= maxBytes {
			break
		}
	}
	return lines
}

// Block describes the commonest errors in indented lines below a heading, for a message that quotes only the last error.
// It returns "" unless the errors differ.
func (t Table) Block() string {
	if len(t.Overall()) < 2 {
		return ""
	}
	return "The commonest errors were:\n    " + strings.Join(t.Lines(), "\n    ") + "\n"
}

// MostOften returns a clause such as `, most often "not the leader"`, or "" for an empty table.
func MostOften(t Table) string {
	if len(t) == 0 {
		return ""
	}
	return ", most often " + strconv.Quote(shorten(t.Overall()[0].Text, maxRunes))
}

// A group is a set of nodes that have the same commonest errors.
type group struct {
	nodes  []string
	errors Table // the commonest first
}

// groups divides the nodes by their commonest errors, of which it takes at most perNode.
func (t Table) groups(perNode int) (all []*group) {
	nodes, byErrors := t.nodes(), map[string]*group{}
	for len(t) > 0 {
		end := slices.IndexFunc(t, func(c Count) bool { return c.Node != t[0].Node })
		if end < 0 {
			end = len(t)
		}
		var shapes []string
		for _, c := range t[:min(end, perNode)] {
			if c.Times*rareBelow >= t[0].Times {
				shapes = append(shapes, shape(c.Text, nodes))
			}
		}
		key := strings.Join(slices.Sorted(slices.Values(shapes)), "\n")
		if byErrors[key] == nil {
			byErrors[key] = &group{}
			all = append(all, byErrors[key])
		}
		g := byErrors[key]
		g.nodes, g.errors = append(g.nodes, t[0].Node), append(g.errors, t[:len(shapes)]...)
		t = t[end:]
	}
	for _, g := range all {
		g.errors = g.errors.together(nodes)
	}
	slices.SortStableFunc(all, func(a, b *group) int { return cmp.Or(len(a.nodes)-len(b.nodes), b.most()-a.most()) })
	return all
}

// most returns the count of the group's commonest error.
func (g *group) most() int {
	if len(g.errors) == 0 { // only in an edited file
		return 0
	}
	return g.errors[0].Times
}

func (g *group) String() string {
	names := strings.Join(g.nodes[:min(len(g.nodes), maxNames)], ", ")
	if more := len(g.nodes) - maxNames; more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}
	var errors []string
	for _, c := range g.errors {
		errors = append(errors, c.describe())
	}
	return cmp.Or(names, "the system") + ": " + strings.Join(errors, ", ")
}

// describe returns the quoted error with its count.
func (c Count) describe() string {
	text := c.Text
	if !slices.Contains([]string{noReply, noValidReply, rejection}, text) && !strings.HasPrefix(text, replyPrefix+`"`) {
		text = strconv.Quote(shorten(text, maxRunes))
	}
	if c.Varied {
		text += " or similar"
	}
	if c.Times == 1 {
		return text + " (once)"
	}
	return fmt.Sprintf("%s (%d times)", text, c.Times)
}

// shorten cuts a text to n runes. It keeps both ends, because drivers put the type first and the cause last.
func shorten(text string, n int) string {
	const gap = " ... "
	runes := []rune(text)
	if len(runes) <= n {
		return text
	}
	head := (n - len(gap)) / 2
	tail := n - len(gap) - head
	return string(runes[:head]) + gap + string(runes[len(runes)-tail:])
}
