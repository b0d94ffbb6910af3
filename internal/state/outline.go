package state

import (
	"fmt"
	"slices"
	"strings"
)

// Outline returns at most limit entries that stand for all entries, which must be sorted. It folds each large part of the
// state into one entry, whose value counts the values in that part. Parts with few children are unfolded first. If
// there are still too many parts, the last entry has the path "…" and counts the rest. limit must be positive.
func Outline(entries []Entry, limit int) []Entry {
	if len(entries) <= limit {
		return entries
	}
	parts := part{entries: entries}.children()
	for {
		best, children := -1, []part(nil)
		for i, p := range parts {
			if len(p.entries) == 1 {
				continue
			}
			if all := p.children(); p.unfolds(all) && (best < 0 || p.cost(all) < parts[best].cost(children)) {
				best, children = i, all
			}
		}
		if best < 0 || len(parts)+len(children)-1 > limit {
			break
		}
		parts = slices.Replace(parts, best, best+1, children...)
	}
	if len(parts) > limit {
		rest := part{path: "…"}
		for _, p := range parts[limit-1:] {
			rest.entries = append(rest.entries, p.entries...)
		}
		parts = append(parts[:limit-1], rest)
	}
	var outline []Entry
	for _, p := range parts {
		if len(p.entries) == 1 {
			outline = append(outline, p.entries[0])
		} else {
			outline = append(outline, Entry{p.path, fmt.Sprintf("<%d values>", len(p.entries))})
		}
	}
	return outline
}

// A part is the entries whose paths start with the same fields and elements.
type part struct {
	path    string
	depth   int
	entries []Entry
}

func (p part) unfolds(children []part) bool { return len(children) > 1 || children[0].path != p.path }

// cost ranks the parts to unfold. Deep parts come later, so that siblings are unfolded alike.
func (p part) cost(children []part) int { return (len(children) - 1) * p.depth }

func (p part) children() (all []part) {
	for i, e := range p.entries {
		path := e.Path[:nextSegment(e.Path, len(p.path))]
		if n := len(all); n > 0 && all[n-1].path == path {
			all[n-1].entries = p.entries[i-len(all[n-1].entries) : i+1]
		} else {
			all = append(all, part{path, p.depth + 1, p.entries[i : i+1]})
		}
	}
	return all
}

// nextSegment returns the end of the field or element that starts at the index from.
func nextSegment(path string, from int) int {
	if from >= len(path) {
		return len(path)
	}
	if path[from] == '[' {
		return from + max(strings.IndexByte(path[from:], ']'), 0) + 1
	}
	if n := strings.IndexAny(path[from+1:], ".["); n >= 0 {
		return from + 1 + n
	}
	return len(path)
}
