// A ledger with compliance holds. A hold is part of the replicated state in machine.go, so it has a place in the journal.
package main

func main() { Serve(start) }

func start(c *Cluster) {
	machine := newMachine(c.Group)
	replica := Replicate(c, machine.apply)
	handlePayments(c, machine, replica)
	handleRead(c, replica, "get_balance", machine.balance)
	handleRead(c, replica, "get_entries", machine.page)

	prover := &Prover{ledger: machine.Ledger}
	handleRead(c, replica, "get_head", prover.head)
	handleRead(c, replica, "get_receipt", prover.receipt)
	handleRead(c, replica, "get_consistency", prover.consistency)

	Handle(c, "set_hold", func(_ string, r SetHold) (Body, error) {
		status, err := replica.Submit(r.command(), wait)
		return Body{"type": "hold_set", "index": status.Entry.Index}, err
	})
}

// SetHold is the body of a set_hold request.
type SetHold struct {
	Key, Account string
	Held         bool
}

func (r SetHold) command() Command {
	c := Command{Step: "hold", Payment: Payment{Key: r.Key, Legs: []Leg{{Account: r.Account}}}, State: "lifted"}
	if r.Held {
		c.State = "held"
	}
	return c
}
