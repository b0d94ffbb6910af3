package state

import (
	"regexp"
	"slices"
	"strings"
)

// A Change is a difference between two states. A value is "" if the state has no entry for it.
type Change struct {
	Path   string `json:"path"`
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

var position = regexp.MustCompile(`\[#\d+\]`)

// Diff returns the changes from one state to another, sorted by path. An element that has only moved within its slice
// is no change.
func Diff(before, after []Entry) (changes []Change) {
	if slices.Equal(before, after) {
		return nil
	}
	removed, added := without(before, after, false), without(after, before, false)
	removed, added = without(removed, added, true), without(added, removed, true)
	index := map[string]int{}
	for _, e := range removed {
		index[e.Path] = len(changes)
		changes = append(changes, Change{Path: e.Path, Before: e.Value})
	}
	for _, e := range added {
		if i, replaces := index[e.Path]; replaces && changes[i].After == "" {
			changes[i].After = e.Value
		} else {
			changes = append(changes, Change{Path: e.Path, After: e.Value})
		}
	}
	slices.SortStableFunc(changes, func(a, b Change) int { return comparePaths(a.Path, b.Path) })
	for i, c := range changes[:max(0, len(changes)-1)] {
		part, isBelow := strings.CutPrefix(changes[i+1].Path, c.Path)
		if c.After == "" && isBelow && strings.IndexAny(part, ".[") == 0 { // it has become too large for one entry
			changes[i].After = "<the values below>"
		}
	}
	return changes
}

// without returns the entries that others lacks. If anywhere is true, positions in slices do not count.
func without(entries, others []Entry, anywhere bool) (rest []Entry) {
	key := func(e Entry) Entry {
		if anywhere {
			e.Path = position.ReplaceAllLiteralString(e.Path, "[]")
		}
		return e
	}
	counts := make(map[Entry]int, len(others))
	for _, e := range others {
		counts[key(e)]++
	}
	for _, e := range entries {
		if k := key(e); counts[k] > 0 {
			counts[k]--
		} else {
			rest = append(rest, e)
		}
	}
	return rest
}

// String returns the change as "path: old -> new". Of long values, it keeps the part that differs.
func (c Change) String() string {
	switch {
	case c.Before == "":
		return c.Path + " = " + Shorten(c.After)
	case c.After == "":
		return c.Path + " is cleared; it was " + Shorten(c.Before)
	}
	before, after := strings.SplitAfter(c.Before, " "), strings.SplitAfter(c.After, " ")
	same := 0
	for same < min(len(before), len(after))-1 && before[same] == after[same] {
		same++
	}
	const short, context = 60, 1 // bytes; words
	if len(c.Before) > short && same > context {
		before = slices.Replace(before, 0, same-context, "… ")
		after = slices.Replace(after, 0, same-context, "… ")
	}
	return c.Path + ": " + Shorten(strings.Join(before, "")) + " -> " + Shorten(strings.Join(after, ""))
}

// Shorten cuts the middle out of a long value.
func Shorten(value string) string {
	const head, tail = 160, 60
	runes := []rune(value)
	if len(runes) <= head+tail+1 {
		return value
	}
	return string(runes[:head]) + "…" + string(runes[len(runes)-tail:])
}
