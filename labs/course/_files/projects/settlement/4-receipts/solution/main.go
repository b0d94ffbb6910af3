// A ledger that proves its entries. merkle.go has the tree, and proofs.go has the requests that use it.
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
}
