package nodes_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// Increment is a client's request, and Count is the reply.
type (
	Increment struct{}
	Count     struct{ Value int }
)

// A counter is a node that writes one record to its disk for each increment.
type counter struct{ value int }

// Start recovers the value from the disk at every boot.
func (c *counter) Start(env nodes.Env) {
	_, _, records, err := env.Disk().Log("increments").Read()
	if err != nil {
		panic(err)
	}
	c.value = len(records)
	fmt.Printf("%s boots (%s) with count %d\n", env.ID(), env.Boot(), c.value)
}

func (c *counter) Receive(env nodes.Env, m nodes.Message) {
	c.value++
	env.Disk().Log("increments").Append([]byte("+1"))
	env.Disk().Sync() // holds back the reply until the record is durable
	env.Send(m.From, Count{c.value})
}

// Wake does nothing, because a counter sets no timers.
func (*counter) Wake(nodes.Env, string) {}

// This example runs a durable counter in the simulator. An acknowledged increment survives a power loss.
func Example() {
	check := func(err error) {
		if err != nil {
			log.Fatal(err)
		}
	}
	cluster, err := sim.Start(nodes.Spec{
		System: nodes.System{
			Name:   "counter",
			New:    func(bug string) nodes.Node { return &counter{} },
			Bodies: []any{Increment{}, Count{}},
		},
		Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1"}}},
		Seed:     1,
	})
	check(err)
	defer cluster.Close()

	increment := func() {
		cluster.Call(nodes.Member{ID: "c1"}, "n1", Increment{}, time.Second, func(reply any, ok bool) {
			fmt.Printf("c1 receives %+v\n", reply)
		})
		check(cluster.Run(cluster.Now() + time.Second)) // one second of virtual time
	}

	increment()
	check(cluster.PowerLoss(context.Background(), []nodes.ID{"n1"}))
	check(cluster.Boot(context.Background(), "n1"))
	increment()

	// Output:
	// n1 boots (new) with count 0
	// c1 receives {Value:1}
	// n1 boots (restart) with count 1
	// c1 receives {Value:2}
}
