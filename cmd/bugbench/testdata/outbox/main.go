// A producer stores each value in an outbox, and delivers the values in order to a consumer, at least once. The
// consumer drops duplicates by their idempotency keys. Reads return the consumer's values, so they may be stale.
package main

import "os"

// A message is a value with its idempotency key.
type message struct {
	Key   string
	Value int
}

const consumerHost = "consumer"

func main() {
	if os.Getenv("HOSTNAME") == consumerHost {
		runConsumer()
	} else {
		runProducer()
	}
}
