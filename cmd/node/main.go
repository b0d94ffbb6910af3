// Command node is lab node for the three designs in the folder docker. The simulator runs it in place of lab, which
// takes several times as long to compile. With --stdio, it is the reference node for lab run DESIGN --bin.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/pflag"

	"faultlab/cmd/internal/nodeprocess"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/nodes/cluster/host"
)

func main() {
	var options nodeprocess.Options
	options.Bind(pflag.CommandLine)
	pflag.Parse()
	designs := map[string]func() labs.Lab{"multi-master": multimaster.Lab, "queue": queue.Lab, "settlement": settlement.Lab}
	design := designs[pflag.Arg(0)]
	if design == nil || pflag.NArg() != 1 {
		log.Fatal("usage: node multi-master|queue|settlement [flags]")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := options.Run(ctx, design(), os.Stderr)
	if crash, ok := errors.AsType[*host.Crash](err); ok {
		panic(crash.Report()) // a panic fails a simulated run, whereas an exit is only a warning
	}
	if err != nil {
		log.Fatal(err)
	}
}
