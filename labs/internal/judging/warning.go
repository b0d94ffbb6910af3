package judging

import (
	"maps"
	"slices"
	"strings"
)

// warningKey is the key of a result's Evidence that holds its warnings, one per line.
const warningKey = "warning"

// WithInformation returns a copy of the evidence with one more warning of the kind Information. A checker that may have missed a
// violation returns unknown instead. The clause must be the same for all seeds, because a set counts the runs that have it.
func WithInformation(evidence map[string]any, clause string) map[string]any {
	clause = strings.Join(strings.Fields(clause), " ")
	all := map[string]any{}
	maps.Copy(all, evidence)
	if clauses := Warnings(evidence); !slices.Contains(clauses, clause) {
		all[warningKey] = strings.Join(append(clauses, clause), "\n")
	}
	return all
}

// Warnings returns the clauses of the warnings in the evidence.
func Warnings(evidence map[string]any) []string {
	text, _ := evidence[warningKey].(string)
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })
}
