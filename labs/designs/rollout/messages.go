package rollout

import (
	"faultlab/labs"
	"faultlab/labs/internal/standard"
	r "faultlab/nodes/designs/rollout"
)

// protocol returns the requests that an external implementation of a node must serve.
func protocol() []labs.Endpoint {
	return append([]labs.Endpoint{
		standard.Endpoint("Runs the version that is rolled out to the user on an input.",
			r.Ask{User: 812, Input: "k3", Seen: 17}, r.Answer{Output: "7", Version: 4, Variant: "b", Entry: 18}),
		standard.Endpoint("Publishes a version.",
			r.Publish{ID: "r9", Program: "def answer(input, variant, flags):\n    return 7\n", Config: r.Config{Flags: map[string]int{"fast": 1}, B: 50}},
			r.Published{Version: 5, Entry: 18}),
		standard.Endpoint("Starts the rollout of a version.",
			r.Start{ID: "r10", Version: 5, If: 18}, r.Started{Entry: 19}),
		standard.Endpoint("Rolls back the version that is being rolled out. If no rollout is in progress, "+
			"rolls back the stable version.",
			r.Rollback{ID: "r11", Version: 5}, r.RolledBack{Entry: 23}),
		standard.Endpoint("Starts or ends a freeze, during which only rollbacks are accepted.",
			r.Freeze{ID: "r12", On: true, If: 19}, r.Frozen{Entry: 20}),
		standard.Endpoint("Returns the shadow requests on which a version differed from the stable version.",
			r.Compare{Version: 5}, r.Compared{Answers: 180, Differ: [][3]string{{"k3", "7", "8"}}}),
		standard.Endpoint("Returns the state of the rollout.",
			r.State{}, r.At{Entry: 23, Step: "B", Score: 98}),
		standard.Operation("Sends a region's traffic to a pool (`--nemesis ops:flip`).",
			r.Flip{Region: "A", To: "green"}),
	}, standard.GroupOperations()...)
}
