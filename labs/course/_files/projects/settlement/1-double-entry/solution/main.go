// A double-entry ledger on one node. Each entry is on disk before any client can see it.
package main

import "sync"

func main() { Serve(start) }

func start(c *Cluster) {
	var mu sync.Mutex // guards the ledger, and keeps the file in the order of the journal
	ledger := newLedger()
	file, lines := OpenLog("journal")
	for _, line := range lines {
		e := Decode[Entry](line)
		ledger.record(e.Payment, e.State)
	}

	Handle(c, "pay", func(_ string, p Payment) (Body, error) {
		if err := validate(p); err != nil {
			return nil, err
		}
		mu.Lock()
		defer mu.Unlock()
		e, known := ledger.latest[p.Key]
		if !known {
			e = ledger.record(p, decide(ledger, p))
			file.Append(Decode[Body](e))
		}
		return answer(p, e), nil
	})
	Handle(c, "get_balance", func(_ string, r GetBalance) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		return ledger.balance(r)
	})
	Handle(c, "get_entries", func(_ string, r GetEntries) (Body, error) {
		mu.Lock()
		defer mu.Unlock()
		return ledger.page(r)
	})
}

// decide returns the final state of a new payment.
func decide(l *Ledger, p Payment) string {
	for _, leg := range p.Legs {
		if overdraws(leg, l.balances[leg.Account]) {
			return "voided"
		}
	}
	return "posted"
}
