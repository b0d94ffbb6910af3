package course

import (
	"strings"
	"text/template"
)

// ruleMarks returns the template functions that end each rule of a handout.
//
// {{rule "no-gaps" "Q1"}} names the guarantees that check the rule. Students do not see the rule's own name. It selects the
// wrong solution in testdata/rules which shows that the check works. {{ungraded}} marks a rule that no guarantee checks.
func ruleMarks() template.FuncMap {
	return template.FuncMap{
		"rule":     func(_ string, guarantees ...string) string { return "(" + strings.Join(guarantees, ", ") + ")" },
		"ungraded": func() string { return "(not graded)" },
	}
}
