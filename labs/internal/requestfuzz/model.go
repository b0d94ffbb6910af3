package requestfuzz

import (
	"iter"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// A Design is a lab under test. Only Lab is required.
type Design struct {
	Lab labs.Lab
	// Start starts a simulated cluster. If it is nil, package sim does.
	Start func(nodes.Spec) (labs.Cluster, error)
	// Knobs has the values of the system's knobs, as for --set.
	Knobs map[string]string
	// Model returns the model of an empty cluster.
	Model func(nodes.Topology) Model
	// Damages selects the requests that damage a node on purpose. They are faults, so they are not sent.
	Damages func(request any) bool
	// Waits selects the replies that invite a retry and may last until a client sends another request, such as
	// the reply to a long poll. All other requests must reach a definite outcome when they are retried.
	Waits func(request, reply any) bool
}

// A Model is a sequential specification of a design. It sees every request that the test sends, except its own.
type Model interface {
	// Step applies a round of one to three concurrent requests. It returns an error if no order of the requests
	// explains their replies. No other request is in progress, so Step may read the system's state through send.
	Step(round []Exchange, send Send) error
	// Verify compares the system's whole state with the model, and checks that new ordinary requests succeed. It is
	// called after the last round, and again after all nodes have restarted.
	Verify(send Send) error
}

// An Exchange is a request with its last reply.
type Exchange struct {
	Node     nodes.ID
	Request  any
	Reply    any
	Outcome  history.Outcome // Unknown only if Design.Waits accepts the reply
	Attempts int             // each attempt before the last one had an unknown outcome, or invited a retry
}

// Send sends a request to a node, and retries it while its outcome is unknown. Each call takes at least 10 ms of
// simulated time. If the request gets no definite outcome, the test fails and Send does not return.
type Send func(to nodes.ID, request any) Exchange

// Orders yields every permutation of a round.
func Orders(round []Exchange) iter.Seq[[]Exchange] {
	return func(yield func([]Exchange) bool) {
		if len(round) == 0 {
			yield(nil)
		}
		for i, first := range round {
			for rest := range Orders(slices.Concat(round[:i], round[i+1:])) {
				if !yield(append([]Exchange{first}, rest...)) {
					return
				}
			}
		}
	}
}
