package analytics

import (
	"fmt"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// Budget is the ε that a consumer may be told, once and for all.
const Budget = 10

// Why a question is refused, for good.
const (
	WhyBudget  = "budget"
	WhyTooFew  = "too_few"        // people in a region; it costs as much as an answer, since it tells as much
	WhyOther   = "other_question" // has this ID
	WhyOldKey  = "old_key"        // shares were sealed to a key that is not its node's newest
	WhyLost    = "lost"           // two nodes have lost the keys to that window
	WhyGone    = "gone"           // the region does not keep that window any more
	WhyInvalid = "invalid"        // nobody could answer that
)

// Why there is no answer yet.
const (
	WhyOpen    = "that window is open"
	WhyNoEntry = "the trail has nothing of that"
)

// A budget is the state of the group that has what consumers have spent.
type budget struct {
	bug   string
	Spent map[string]int  // by consumer
	Known map[string]bill // by question
}

type bill struct {
	Ask
	Left int
	Why  string
}

// Do has a question paid for, once.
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

// About is all of a question but its ID.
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

// Read answers nothing: all that is asked of the budget changes it.
func (s *budget) Read(any) (answer any, reads bool) { return nil, false }

// Lead has the leader look before it writes, by mistake. Otherwise there is nothing to do for one.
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

// Asked proposes what is to be paid.
func (c cashier) Asked(env nodes.Env, a replicated.Asker, request any) {
	b := request.(Pay)
	b.Left = c.s.left(b.Ask)
	c.l.Propose(env, a, b)
}

func (cashier) Told(nodes.Env, any) {}
func (cashier) Tick(nodes.Env)      {}
func (cashier) Busy() bool          { return false }
func (cashier) Resign(nodes.Env)    {}
