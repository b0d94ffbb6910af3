package judging

import (
	"maps"
	"slices"
	"strings"
)

// The keys of a result's Evidence that hold its warnings.
const (
	warningKey = "warning"         // the clauses, one per line
	detailsKey = "warning_details" // by clause
)

// WithWarning returns a copy of the evidence with one more warning, which is information: a checker that may have missed a
// violation returns unknown instead. The clause must be the same for all seeds, because a set counts the runs that have it.
func WithWarning(evidence map[string]any, clause string) map[string]any {
	return WithDetailedWarning(evidence, clause, "")
}

// WithDetailedWarning is like [WithWarning]. The output of a single run has the detail after the clause.
func WithDetailedWarning(evidence map[string]any, clause, detail string) map[string]any {
	clause = strings.Join(strings.Fields(clause), " ")
	clauses, details := Warnings(evidence)
	all := map[string]any{}
	maps.Copy(all, evidence)
	if !slices.Contains(clauses, clause) {
		all[warningKey] = strings.Join(append(clauses, clause), "\n")
	}
	if detail != "" && details[clause] == "" {
		more := map[string]string{clause: detail}
		maps.Copy(more, details)
		all[detailsKey] = more
	}
	return all
}

// Warnings returns the clauses of the warnings in the evidence, and their details by clause.
func Warnings(evidence map[string]any) (clauses []string, details map[string]string) {
	text, _ := evidence[warningKey].(string)
	details, _ = evidence[detailsKey].(map[string]string)
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' }), details
}
