// Three peers issue invoice numbers. Each peer has a session in a coordinator, and the peer with the oldest session
// leads. The leader counts in memory, and saves the highest number in a store for its successor. The scale is the
// session timeout.
package main

import (
	"os"

	"textbook/internal/store"
)

const coordinatorHost = "coordinator"

func main() {
	switch os.Getenv("HOSTNAME") {
	case store.Host:
		store.Serve()
	case coordinatorHost:
		runCoordinator()
	default:
		runPeer()
	}
}
