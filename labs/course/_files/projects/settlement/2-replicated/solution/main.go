// A replicated ledger. Every node applies the same payments in the same order, and so builds the same journal.
package main

// A Command is a payment to make. The empty command changes nothing.
type Command struct {
	Pay *Payment `json:",omitempty"`
}

func main() { Serve(start) }

func start(c *Cluster) {
	ledger := newLedger()
	replica := Replicate(c, func(command Command) Entry {
		if command.Pay == nil {
			return Entry{}
		}
		return pay(ledger, *command.Pay)
	})

	Handle(c, "pay", func(_ string, p Payment) (Body, error) {
		if err := validate(p); err != nil {
			return nil, err
		}
		e, err := replica.Submit(Command{Pay: &p}, wait)
		if err != nil {
			return nil, err
		}
		return answer(p, e), nil
	})
	handleRead(c, replica, "get_balance", ledger.balance)
	handleRead(c, replica, "get_entries", ledger.page)
}

// pay returns the entry of the payment's key. If the key is new, pay decides the payment and records it.
func pay(l *Ledger, p Payment) Entry {
	if e, known := l.latest[p.Key]; known {
		return e
	}
	for _, leg := range p.Legs {
		if overdraws(leg, l.balances[leg.Account]) {
			return l.record(p, "voided")
		}
	}
	return l.record(p, "posted")
}
