package explain

import (
	"slices"
	"strings"
)

// This file reduces two values to the parts in which they differ.

// difference returns two values without the clauses that they share. Two long lists keep only the elements that differ,
// with one element on each side.
func difference(before, after string) (string, string) {
	if before == "" || after == "" {
		return abridged(before), abridged(after)
	}
	was, is := strings.Split(before, ", "), strings.Split(after, ", ")
	only := func(own, other []string) string {
		return strings.Join(slices.DeleteFunc(slices.Clone(own), func(c string) bool { return slices.Contains(other, c) }), ", ")
	}
	if only(was, is) != "" && only(is, was) != "" {
		before, after = only(was, is), only(is, was)
	} else if was[0] == is[0] { // clauses were only added or removed
		before, after = strings.TrimSuffix(was[0]+", "+only(was, is), ", "), strings.TrimSuffix(is[0]+", "+only(is, was), ", ")
	}
	head, removed, added, tail := splitLists(before, after)
	if len(head)+len(tail) <= shortList {
		if label := strings.TrimRight(before, digits); label == strings.TrimRight(after, digits) && strings.HasSuffix(label, " ") {
			after = after[len(label):] // "ends at 9 -> 12"
		}
		return abridged(before), abridged(after)
	}
	if len(head) > 1 {
		head = []string{"…", head[len(head)-1]}
	}
	if len(tail) > 1 {
		tail = []string{tail[0], "…"}
	}
	text := func(middle []string) string {
		return abridged("[" + strings.Join(slices.Concat(head, middle, tail), " ") + "]")
	}
	return text(removed), text(added)
}

// shortList is the most elements that two lists may share to be shown in full.
const shortList = 3

// elements returns the elements of a value such as "[1 2 3]". An empty value is an empty list.
func elements(value string) (all []string, isList bool) {
	inner, opens := strings.CutPrefix(value, "[")
	inner, closes := strings.CutSuffix(inner, "]")
	return strings.Fields(inner), opens && closes || value == ""
}

// splitLists returns the common start of two lists, the rest of each, and their common end. It returns nothing if a
// value is not a list.
func splitLists(before, after string) (head, removed, added, tail []string) {
	removed, wasList := elements(before)
	added, isList := elements(after)
	if !wasList || !isList {
		return nil, nil, nil, nil
	}
	for len(removed) > 0 && len(added) > 0 && removed[0] == added[0] {
		head, removed, added = append(head, added[0]), removed[1:], added[1:]
	}
	for len(removed) > 0 && len(added) > 0 && removed[len(removed)-1] == added[len(added)-1] {
		tail = slices.Insert(tail, 0, added[len(added)-1])
		removed, added = removed[:len(removed)-1], added[:len(added)-1]
	}
	return head, removed, added, tail
}

// abridged leaves out the middle of a long value.
func abridged(value string) string { return clip(value, 80) }
