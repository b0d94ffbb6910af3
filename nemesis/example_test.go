package nemesis_test

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"strings"
	"time"

	"faultlab/nemesis"
	"faultlab/nodes"
)

// printingCluster implements only [nemesis.Processes], so it supports kills but no network or clock faults.
type printingCluster struct{}

func (printingCluster) Kill(_ context.Context, id nodes.ID) error {
	fmt.Println("kill", id)
	return nil
}

func (printingCluster) Boot(_ context.Context, id nodes.ID) error {
	fmt.Println("boot", id)
	return nil
}

// Generate a schedule from a seed. Faults that the cluster does not support are skipped.
func ExampleDraw() {
	targets := nemesis.Ground{Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}}}
	random := rand.New(rand.NewPCG(1, 0))
	specs := []string{"kill:one:for=3s", "clock"}

	schedule, skipped := nemesis.Draw(random, targets, specs, 20*time.Second, printingCluster{})
	for _, f := range schedule {
		fmt.Println(f)
	}
	fmt.Println("skipped:", skipped)
	// Output:
	// 2s kill one n2 for 3s
	// skipped: [clock: this runtime does not support the fault]
}

// Read a plan, and check it against the nodes of a cluster.
func ExampleReadPlan() {
	plan, err := nemesis.ReadPlan(strings.NewReader(`
format: 1
faults:
  - {kind: kill, at: 2s, for: 3s, nodes: [n1]}
  - {kind: pause, at: 8s, for: 4s, nodes: [n4]}
`))
	if err != nil {
		log.Fatal(err)
	}
	targets := nemesis.Ground{Topology: nodes.Topology{Members: []nodes.Member{{ID: "n1"}, {ID: "n2"}, {ID: "n3"}}}}
	fmt.Println(plan[0])
	fmt.Println(plan.Validate(targets, 20*time.Second))
	// Output:
	// 2s kill n1 for 3s
	// fault 2, 8s pause n4 for 4s: there is no node or role "n4": use one of n1, n2, n3
}

// Inject one fault and heal it. [nemesis.Play] does this for a whole schedule.
func ExampleKind() {
	ctx := context.Background()
	kind, _ := nemesis.Find("kill")
	fault := nemesis.Fault{Kind: "kill", Nodes: []nodes.ID{"n2"}}

	heal, effect, err := kind.Inject(ctx, nemesis.Target{Cluster: printingCluster{}}, fault)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("down:", effect.Down)
	if err := heal(ctx); err != nil {
		log.Fatal(err)
	}
	// Output:
	// kill n2
	// down: [n2]
	// boot n2
}
