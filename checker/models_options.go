package checker

import (
	"errors"
	"fmt"
	"slices"

	"faultlab/checker/txn"
)

// conditionalModels lists the models to which Question.Mismatch applies.
var conditionalModels = []string{"register", "cas-register", "kv", "fenced-lease"}

// Accepts returns an error if q has an option that is misspelt, or that the model would ignore. Otherwise a pass would seem
// to cover a property that was not checked. The error names the flag of lab check.
func (m Model) Accepts(q Question) error {
	o := q.Txn
	transactional := len(o.Models) > 0 || o.LinearizableKeys || o.SequentialKeys || o.WFRKeys
	switch {
	case !slices.Contains([]string{"", "initial", "unobserved"}, q.NullRead):
		return fmt.Errorf("unknown --null-read %q: use initial or unobserved", q.NullRead)
	case m.starlark && (q.Initial != nil || q.skipsNulls() || q.Mismatch):
		return errors.New("--initial, --null-read and --failed-cas do not apply to a Starlark model; its init and step decide")
	case q.Mismatch && !slices.Contains(conditionalModels, m.Name):
		return fmt.Errorf("--failed-cas mismatch is for cas-register, kv and fenced-lease, not %s", m.Name)
	case transactional && !m.Transactions:
		return fmt.Errorf("--consistency, --linearizable-keys, --sequential-keys and --wfr-keys are for transactions: "+
			"list-append or rw-register, not %s", m.Name)
	case len(o.Anomalies) > 0 && m.Anomalies == nil:
		return fmt.Errorf("--anomalies: the model %s has no named anomalies; only transactions, log and watch do", m.Name)
	}
	for _, name := range o.Models {
		if !txn.KnownModel(name) {
			return fmt.Errorf("unknown consistency model %q", name)
		}
	}
	for _, name := range m.spell(o.Anomalies) {
		if !slices.Contains(m.Anomalies, name) {
			return fmt.Errorf("unknown anomaly of %s %q", m.Name, name)
		}
	}
	if q.Initial != nil {
		if err := m.Begins(*q.Initial); err != nil {
			return fmt.Errorf("--initial %s: %w", q.Initial, err)
		}
	}
	return nil
}

// spell returns the names of anomalies in the model's own spelling. A user may write a name in any case, or as an EDN keyword.
func (m Model) spell(anomalies []string) []string {
	names := slices.Clone(anomalies)
	for i, name := range names {
		if at := slices.IndexFunc(m.Anomalies, func(known string) bool { return txn.Plain(known) == txn.Plain(name) }); at >= 0 {
			names[i] = m.Anomalies[at]
		}
	}
	return names
}
