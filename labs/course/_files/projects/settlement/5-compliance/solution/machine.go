package main

import "strings"

// A Command is one step of a payment, or a change of a hold. The empty command changes nothing.
type Command struct {
	Step    string  `json:",omitempty"` // "admit", "resolve", "forget" or "hold"
	Payment Payment `json:",omitzero"`
	State   string  `json:",omitempty"` // for "resolve": the final state; for "hold": "held" or "lifted"
}

// A Status is the result of a command.
type Status struct {
	Entry Entry // the latest entry of the key
	Open  bool  // this group coordinates the payment, and the other group may not have its final state yet
}

// A Machine is the replicated state of one group.
type Machine struct {
	*Ledger
	group   string
	pending map[string]int     // reserved funds, by account
	open    map[string]Payment // by key; see Status.Open
	held    map[string]bool    // by account
}

func newMachine(group string) *Machine {
	return &Machine{
		Ledger: newLedger(), group: group,
		pending: map[string]int{}, open: map[string]Payment{}, held: map[string]bool{},
	}
}

// apply executes a command. Every step may be repeated, and may arrive late.
func (m *Machine) apply(c Command) Status {
	p := c.Payment
	last, known := m.latest[p.Key]
	switch {
	case c.Step == "admit" && !known:
		m.admit(p)
	case c.Step == "resolve" && !known:
		m.record(p, c.State) // the entry keeps a late prepare from reserving funds
	case c.Step == "resolve" && last.State == "reserved":
		m.reserve(p, -1)
		m.record(p, c.State)
	case c.Step == "forget":
		delete(m.open, p.Key)
	case c.Step == "hold" && !known:
		m.held[p.Legs[0].Account] = c.State == "held"
		m.record(p, c.State)
	}
	_, open := m.open[p.Key]
	return Status{m.latest[p.Key], open}
}

// admit writes the first entry of a payment.
func (m *Machine) admit(p Payment) {
	if state := m.refusal(p); state != "" {
		m.record(p, state)
		return
	}
	if otherGroup(p, m.group) == "" {
		m.record(p, "posted")
		return
	}
	m.reserve(p, +1)
	m.record(p, "reserved")
	if groupOf(p.Legs[0]) == m.group {
		m.open[p.Key] = p
	}
}

// refusal returns the state with which this group refuses a payment, or "" if the group admits it.
func (m *Machine) refusal(p Payment) string {
	for _, leg := range p.Legs {
		if m.held[leg.Account] {
			return "parked"
		}
		if groupOf(leg) == m.group && overdraws(leg, m.balances[leg.Account]-m.pending[leg.Account]) {
			return "voided"
		}
	}
	return ""
}

// reserve sets the payment's debits aside if sign is +1, and releases them if sign is -1.
func (m *Machine) reserve(p Payment, sign int) {
	for _, leg := range p.Legs {
		m.pending[leg.Account] += sign * max(0, -leg.Amount)
	}
}

func groupOf(leg Leg) string {
	group, _, _ := strings.Cut(leg.Account, "/")
	return group
}

// otherGroup returns the payment's group that differs from the given one, or "" if the payment is local.
func otherGroup(p Payment, group string) string {
	for _, leg := range p.Legs {
		if groupOf(leg) != group {
			return groupOf(leg)
		}
	}
	return ""
}
