package labs_test

import (
	"context"
	"fmt"
	"log"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

// Run a lab in the simulator, and print the verdict on each guarantee. The register lab is a complete design in one
// file. Its guarantee R2 applies only to runs without faults.
func ExampleDo() {
	run, err := labs.Do(context.Background(), register.Lab(), labs.Options{
		Seed:    1,
		Time:    10 * time.Second, // of virtual time
		Nemesis: []string{"power-loss:all"},
		Start:   func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
	})
	if err != nil {
		log.Fatal(err) // a violated guarantee is not an error
	}
	for _, j := range run.Judged {
		fmt.Println(j.ID, j.Name, j.Verdict)
	}
	fmt.Println("verdict:", run.Verdict)
	// Output:
	// R1 keeps pass
	// R2 answers not-judged
	// R3 outlives-power pass
	// verdict: pass
}

// Enable a known bug, and search three seeds for it.
func ExampleDoSet() {
	options := labs.Options{
		Seed:    1,
		Time:    10 * time.Second,
		Bug:     "ack-before-sync",
		Nemesis: []string{"power-loss:all"},
		Start:   func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) },
	}
	set, err := labs.DoSet(context.Background(), register.Lab(), options, 3, nil, nil)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("verdict:", set.Verdict)
	fmt.Println("failing seeds:", set.With(history.Fail))
	// Output:
	// verdict: fail
	// failing seeds: [2]
}

// Inject three faults from a plan, and find the one that the failure needs.
func ExampleShrink() {
	ctx, lab := context.Background(), register.Lab()
	start := func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }
	plan := nemesis.Schedule{
		{Kind: "pause", At: 1 * time.Second, For: time.Second, Nodes: []nodes.ID{"n2"}},
		{Kind: "power-loss", At: 4 * time.Second, For: time.Second, Nodes: []nodes.ID{"n1"}},
		{Kind: "kill", At: 7 * time.Second, For: time.Second, Nodes: []nodes.ID{"n3"}},
	}
	options := labs.Options{Seed: 2, Time: 10 * time.Second, Bug: "ack-before-sync", Plan: plan, Start: start}
	run, err := labs.Do(ctx, lab, options)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println("verdict:", run.Verdict)

	smallest, err := labs.Shrink(ctx, lab, run, start, nil)
	if err != nil || smallest == nil {
		log.Fatalf("the failure was not reproduced (error: %v)", err)
	}
	for _, f := range smallest.Schedule {
		fmt.Println("needed:", f.Kind, f.Nodes)
	}
	// Output:
	// verdict: fail
	// needed: power-loss [n1]
}
