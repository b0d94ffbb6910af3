// Workers take jobs from a queue, and store one row for each job. The queue hides a job that it has delivered, and
// delivers it again unless a worker deletes it in time. The scale is that visibility timeout.
package main

import (
	"os"

	"textbook/internal/store"
)

const queueHost = "queue"

type job struct {
	ID    string
	Value int
}

func main() {
	switch os.Getenv("HOSTNAME") {
	case store.Host:
		store.Serve()
	case queueHost:
		runQueue()
	default:
		new(worker).run()
	}
}
