// Package exempt counts the cases that a check leaves out because an assumption of its guarantee does not hold.
package exempt

import "faultlab/checker/history"

// Assuming returns its arguments, as the assumptions of a guarantee.
func Assuming(all ...history.Assumption) []history.Assumption { return all }

// A Rule exempts the requests for which an assumption does not hold.
type Rule struct {
	history.Assumption
	Broken func(h *history.History, op *history.Op) bool
}

// Rules lists rules in the order in which they are tried.
type Rules []Rule

// Assumptions returns the assumptions of the rules.
func (rules Rules) Assumptions() (all []history.Assumption) {
	for _, r := range rules {
		all = append(all, r.Assumption)
	}
	return all
}

// A Tally counts the exemptions of one check of one history. The zero value is empty.
type Tally struct {
	counts  map[string]int
	counted []bool // by the index of the operation
}

// Cases counts n exemptions.
func (t *Tally) Cases(a history.Assumption, n int) {
	if n == 0 {
		return
	}
	if t.counts == nil {
		t.counts = map[string]int{}
	}
	t.counts[a.Name] += n
}

// Case counts one exemption if the assumption is broken. It returns broken.
func (t *Tally) Case(a history.Assumption, broken bool) bool {
	if broken {
		t.Cases(a, 1)
	}
	return broken
}

// Request is like [Tally.Case], but counts each operation only once, under the first assumption that it breaks.
func (t *Tally) Request(op *history.Op, a history.Assumption, broken bool) bool {
	if broken {
		t.counted = append(t.counted, make([]bool, max(0, op.Index+1-len(t.counted)))...)
		t.Case(a, !t.counted[op.Index])
		t.counted[op.Index] = true
	}
	return broken
}

// Exempts reports whether one of the rules exempts an operation, and counts it if so.
func (t *Tally) Exempts(h *history.History, op *history.Op, rules Rules) bool {
	for _, r := range rules {
		if t.Request(op, r.Assumption, r.Broken(h, op)) {
			return true
		}
	}
	return false
}

// Take moves the counts of a partial result to the tally.
func (t *Tally) Take(r *history.Result) {
	for name, n := range r.Exempt {
		t.Cases(history.Assumption{Name: name}, n)
	}
	r.Exempt = nil
}

// AddTo adds the counts to a result. A check defers this call, so that all its results have them.
func (t *Tally) AddTo(r *history.Result) {
	for name, n := range t.counts {
		if r.Exempt == nil {
			r.Exempt = map[string]int{}
		}
		r.Exempt[name] += n
	}
}
