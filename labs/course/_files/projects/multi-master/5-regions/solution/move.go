package main

import "time"

// A Move gives range M to a group, under a new epoch.
type Move struct {
	To    string `json:"to"`
	Epoch int    `json:"epoch"`
}

// A Movable is a group's replicated state of range M. At most one group names itself as the owner at any time.
type Movable struct {
	group string
	epoch int    // the latest epoch that this group knows
	owner string // in that epoch
	store *Store // if another group is the owner: the contents at the seal, which never change again
}

// NewMovable returns a group's state of range M in epoch 1.
func NewMovable(group string) *Movable { return &Movable{group, 1, "A", NewStore()} }

// Apply executes a command of the log. The epoch makes a repeated or late seal or adopt harmless.
func (m *Movable) Apply(c Command) Outcome {
	switch c.Kind {
	case "use":
		if m.owner != m.group {
			return Outcome{Elsewhere: true}
		}
		return Outcome{Answer: m.store.Execute(c.Txn)}
	case "seal":
		if c.Move.Epoch >= m.epoch {
			m.epoch, m.owner = c.Move.Epoch, c.Move.To
			return Outcome{Store: m.store}
		}
	case "adopt":
		if c.Move.Epoch > m.epoch {
			m.epoch, m.owner, m.store = c.Move.Epoch, m.group, c.Store
		}
	}
	return Outcome{}
}

func otherGroup(group string) string {
	if group == "A" {
		return "B"
	}
	return "A"
}

// Move seals the range in the old owner's log, and then adopts it in the new owner's log. If it fails in between, the
// range has no owner until the client sends the move again.
func (s *Server) Move(m Move) error {
	sealed, err := s.Run(otherGroup(m.To), Command{Kind: "seal", Move: m}, wait)
	if err == nil && sealed.Store != nil {
		_, err = s.Run(m.To, Command{Kind: "adopt", Move: m, Store: sealed.Store}, wait)
	}
	return err
}

// UseMovable executes a transaction on range M. It tries the probable owner first, and then both groups in turn.
func (s *Server) UseMovable(owner string, t Txn) (Outcome, error) {
	for deadline := time.Now().Add(wait); time.Now().Before(deadline); owner = otherGroup(owner) {
		outcome, err := s.Run(owner, Command{Kind: "use", Txn: t}, time.Until(deadline))
		if err != nil || !outcome.Elsewhere {
			return outcome, err
		}
	}
	// The error is not definite: Ask may have sent a copy that is still under way.
	return Outcome{}, &Error{Timeout, "range M is moving"}
}
