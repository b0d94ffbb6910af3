// Stage 2: every member executes the same transactions in the order of the group's log.
package main

import "time"

// wait is shorter than the clients' timeout of 1 s.
const wait = 800 * time.Millisecond

func main() {
	Serve(func(c *Cluster) {
		store := NewStore()
		replica := Replicate(c, store.Execute)

		Handle(c, "txn", func(_ string, t Txn) (Body, error) {
			// Reads go through the log too, because this member's own state may be stale.
			answer, err := replica.Submit(t, wait)
			if err != nil {
				return nil, err // Timeout: the transaction may still commit
			}
			return answer.Reply()
		})
	})
}
