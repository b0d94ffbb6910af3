// Command lab runs the labs of this repository: see cmd/internal/cli for the commands.
package main

import (
	"os"
	"runtime"
	"slices"

	"faultlab/cmd"
	"faultlab/labs/databases"
	"faultlab/labs/designs"
	"faultlab/labs/maelstrom"
)

func main() {
	runtime.MemProfileRate = 0 // the NATS server links in Go's profiler, whose unused samples cost 1% of a run
	os.Exit(cmd.Main(slices.Concat(designs.Labs(), designs.Projects(), maelstrom.Labs(), databases.Labs())...))
}
