package main

import (
	"slices"
	"strings"
)

// Range returns the name of the range that holds the step's key.
func (op Op) Range() string {
	name, _, _ := strings.Cut(op.Key, "/")
	return name
}

// Ranges returns the sorted names of the ranges that the transaction uses.
func (t Txn) Ranges() []string {
	var names []string
	for _, op := range t.Ops {
		names = append(names, op.Range())
	}
	slices.Sort(names)
	return slices.Compact(names)
}
