// A ledger in two regions. machine.go has the replicated state of a group, and commit.go has two-phase commit.
package main

func main() { Serve(start) }

func start(c *Cluster) {
	machine := newMachine(c.Group)
	replica := Replicate(c, machine.apply)
	handlePayments(c, machine, replica)
	handleRead(c, replica, "get_balance", machine.balance)
	handleRead(c, replica, "get_entries", machine.page)
}
