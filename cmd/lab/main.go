// Command lab runs the labs of this repository: see package cmd for the commands.
package main

import (
	"os"
	"runtime"
	"slices"

	"faultlab/cmd"
	"faultlab/labs"
	"faultlab/labs/analytics"
	"faultlab/labs/cdn"
	"faultlab/labs/controlplane"
	"faultlab/labs/databases"
	"faultlab/labs/edge"
	"faultlab/labs/graph"
	"faultlab/labs/identity"
	"faultlab/labs/lakehouse"
	"faultlab/labs/maelstrom"
	"faultlab/labs/multicloud"
	"faultlab/labs/multimaster"
	"faultlab/labs/queue"
	"faultlab/labs/recommender"
	"faultlab/labs/rollout"
	"faultlab/labs/settlement"
	"faultlab/labs/training"
)

func main() {
	runtime.MemProfileRate = 0 // the server of NATS (cmd/nats.go) links Go's profiler in, whose samples nobody reads: they cost 1 % of a run
	designs := []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab(), rollout.Lab(), controlplane.Lab(), multicloud.Lab(), edge.Lab(), cdn.Lab(), training.Lab(), identity.Lab(), analytics.Lab(), recommender.Lab(), lakehouse.Lab(), graph.Lab()}
	os.Exit(cmd.Main(slices.Concat(designs, maelstrom.Labs(), databases.Labs())...))
}
