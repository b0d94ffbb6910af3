// Stage 1: one node logs each transaction before it executes it, and replays the log after a restart.
package main

import "sync"

func main() {
	Serve(func(c *Cluster) {
		store := NewStore()
		file, records := OpenLog("transactions.log")
		for _, record := range records {
			store.Execute(Decode[Txn](record)) // rebuilds the sessions as well as the lists
		}

		var mu sync.Mutex // keeps the order of execution equal to the order of the log
		Handle(c, "txn", func(_ string, t Txn) (Body, error) {
			mu.Lock()
			defer mu.Unlock()
			if t.Appends() {
				file.Append(Decode[Body](t)) // one line, so a crash keeps all of the transaction or none
			}
			return store.Execute(t).Reply()
		})
	})
}
