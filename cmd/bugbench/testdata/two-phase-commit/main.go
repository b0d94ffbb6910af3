// A coordinator runs transactions on lists that are sharded over participants. The protocol is two-phase commit with
// presumed abort. A participant locks the keys of a transaction from its vote until the decision, and votes no on a
// conflict.
package main

import (
	"os"
	"strings"
)

const coordinatorHost = "coordinator"

// A step is ["append", key, value], or ["r", key, list] with a list that the participant fills in.
type step [3]any

func (s step) key() int { return int(s[1].(float64)) }

// A prepareRequest has the steps of a transaction at one participant.
type prepareRequest struct {
	ID    uint64
	Steps []step
}

type decision struct {
	ID     uint64
	Commit bool
}

func main() {
	if os.Getenv("HOSTNAME") == coordinatorHost {
		runCoordinator(strings.Split(os.Getenv("PARTICIPANTS"), ","))
	} else {
		runParticipant()
	}
}
