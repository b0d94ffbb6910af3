package output

import (
	"fmt"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/spelling"
	"faultlab/labs"
)

// This file says which guarantees Porcupine checked, and how much of each.

// A confirmation has Porcupine's results for one guarantee.
type confirmation struct {
	id, name string
	history.Confirmation
}

// porcupineOfRun returns the sentence about Porcupine for a run, or "".
func porcupineOfRun(run *labs.Run) string {
	var all []confirmation
	for _, j := range run.Judged {
		if c := j.Confirmed(); c != nil {
			all = append(all, confirmation{j.ID, j.Name, *c})
		}
	}
	return porcupineSentence(run.Verdict, all)
}

// porcupineOfSet returns the sentence about Porcupine for a multi-seed run, or "".
func porcupineOfSet(set *labs.Set) string {
	if set.Sum == nil {
		return ""
	}
	var all []confirmation
	for _, c := range set.Guarantees {
		all = append(all, confirmation{c.ID, c.Name, set.Sum.Porcupine[c.ID]})
	}
	return porcupineSentence(set.Verdict, all)
}

// porcupineSentence mentions the objects that passed only if the verdict is a pass, and otherwise only violations.
func porcupineSentence(v history.Verdict, all []confirmation) string {
	var violated, agreed, undecided, clauses []string
	for _, c := range all {
		switch {
		case v != history.Pass && c.ConfirmedCounterexamples > 0:
			violated = append(violated, spelling.Guarantee(c.id, c.name))
		case v != history.Pass || c.Objects == 0:
		case c.Confirmed == 0:
			undecided = append(undecided, c.id)
		case agreed == nil:
			agreed = []string{fmt.Sprintf("%s (%d of %s)", c.id, c.Confirmed, plural.Count(c.Objects, "object"))}
		default:
			agreed = append(agreed, fmt.Sprintf("%s (%d of %d)", c.id, c.Confirmed, c.Objects))
		}
	}
	add := func(lead string, list []string) {
		if len(list) > 0 {
			clauses = append(clauses, lead+strings.Join(list, ", "))
		}
	}
	add("confirms the violation of ", violated)
	add("agrees on ", agreed)
	add("left undecided: ", undecided)
	if len(clauses) == 0 {
		return ""
	}
	return "Porcupine " + strings.Join(clauses, "; ")
}

func (p *printer) porcupine(sentence string) {
	if sentence != "" {
		p.Text(sentence)
	}
}
