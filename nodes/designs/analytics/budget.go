package analytics

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Budget is the total ε that a consumer may spend on queries. It is never renewed.
const Budget = 10

// Reasons for which a request is permanently refused.
const (
	WhyBudget  = "budget"
	WhyTooFew  = "too_few"        // a region has too few people; this costs as much as an answer, as it also reveals data
	WhyOther   = "other_question" // a different request has the same ID
	WhyOldKey  = "old_key"        // shares were sealed to a key that is not the node's newest key
	WhyLost    = "lost"           // two nodes have lost their keys for the window's reports
	WhyGone    = "gone"           // the region has deleted the window
	WhyInvalid = "invalid"        // the request is malformed
)

// Reasons for which a request cannot be answered yet.
const (
	WhyOpen    = "that window is open"
	WhyNoEntry = "the trail has nothing of that"
)

// A budget is the state of the budget group. It records the ε that each consumer has spent.
type budget struct {
	bug   string
	Spent map[string]int  // ε spent, by consumer
	Known map[string]bill // the result of charging each query, by query ID
}

type bill struct {
	Ask
	Left int
	Why  string
}

// Do charges a query to its consumer's budget, and returns [Paid] or a refusal. A retry gets the same reply and is not
// charged again.
func (s *budget) Do(_ nodes.Env, request any) any {
	b, ok := request.(Pay)
	if !ok { // an old log may hold a request that named this group as its region
		return replicated.Refused{Why: WhyInvalid}
	}
	x, known := s.Known[b.ID]
	if !known {
		x = bill{Ask: b.Ask, Left: s.left(b.Ask)}
		if s.bug == checkThenDebit {
			x.Left = b.Left
		}
		if price := s.price(b.Epsilon); x.Left < price {
			x.Left, x.Why = 0, WhyBudget
		} else {
			x.Left -= price
			s.Spent[s.purse(b.Ask)] += price
		}
		s.Known[b.ID] = x
	}
	switch {
	case x.Consumer != b.Consumer, x.About() != b.About():
		return replicated.Refused{Why: WhyOther}
	case x.Why != "":
		return replicated.Refused{Why: x.Why}
	}
	return Paid{x.Left}
}

// About describes all fields of a query except its ID. Two queries with the same description request the same data.
func (b Ask) About() string {
	return fmt.Sprintf("%s asks for %s, window %d of %v, with ε %d", b.Consumer, b.Metric, b.Window, b.Regions, b.Epsilon)
}

func (s *budget) left(b Ask) int { return Budget - s.Spent[s.purse(b)] }

func (s *budget) purse(b Ask) string {
	if s.bug == budgetRenews {
		return fmt.Sprint(b.Consumer, " in window ", b.Window)
	}
	return b.Consumer
}

func (s *budget) price(epsilon int) int {
	if s.bug == noiseCosts {
		return 4 / epsilon
	}
	return epsilon
}

// Read reports that no request to the budget group is read-only.
func (s *budget) Read(any) (answer any, reads bool) { return nil, false }

// Lead returns nil, because the budget group needs no leader-only logic. With the bug check-then-debit, it returns a
// leader that reads the remaining budget before it proposes the charge.
func (s *budget) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader {
	if s.bug == checkThenDebit {
		return cashier{s, l}
	}
	return nil
}

type cashier struct {
	s *budget
	l *replicated.Lead
}

// Asked proposes a charge together with the budget that remains now. That value may be stale when the entry is applied.
func (c cashier) Asked(env nodes.Env, a replicated.Asker, request any) {
	b := request.(Pay)
	b.Left = c.s.left(b.Ask)
	c.l.Propose(env, a, b)
}

func (cashier) Told(nodes.Env, any) {}
func (cashier) Tick(nodes.Env)      {}
func (cashier) Busy() bool          { return false }
func (cashier) Resign(nodes.Env)    {}
