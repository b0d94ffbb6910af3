package docker

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"faultlab/nodes/cluster/docker/internal/nameless"
)

// The commands with which this package runs copies of the current program.
const (
	sidecarCommand = "node-net"
	sweepCommand   = "node-sweep"
	accountCommand = "node-account"

	serviceSidecarCommand = "node-sidecar"
	clockCheckCommand     = "node-clock-check"
	killTasksCommand      = "node-kill-tasks"
	forwardCommand        = "node-forward"
)

// init serves these commands before main runs. The current program need not be lab: a test binary, for example, ignores
// the command and would run its tests again, each of which would start another copy.
func init() {
	nameless.Over()
	if len(os.Args) < 2 {
		return
	}
	var err error
	switch command, args := os.Args[1], os.Args[2:]; {
	case command == sidecarCommand:
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		context.AfterFunc(ctx, stop) // a second signal ends the process at once
		err = sidecar(ctx, args)
	case command == serviceSidecarCommand:
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		context.AfterFunc(ctx, stop)
		err = serviceSidecar(ctx, args)
	case command == forwardCommand:
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		context.AfterFunc(ctx, stop)
		err = forward(ctx, args)
	case command == clockCheckCommand:
		var why string
		why, err = checkClock("/proc")
		fmt.Println(why)
	case command == killTasksCommand:
		err = killTasks(args)
	case command == sweepCommand && len(args) == 1:
		err = Guard(args[0], os.Stdin)
	case command == sweepCommand:
		err = errors.New("expected the name of one cluster")
	case command == accountCommand && len(args) == 1:
		err = setUpAccount("/", args[0])
	default:
		return
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "lab: %s: %v\n", os.Args[1], err)
		os.Exit(255)
	}
	os.Exit(0)
}

// explainTestBinary adds the likely cause to the error of nodes that did not boot from a copy of a test binary.
func explainTestBinary(err error) error {
	if flag.Lookup("test.v") == nil || errors.As(err, new(*Cannot)) {
		return err
	}
	return fmt.Errorf("%w\nthe nodes are copies of this test binary: its TestMain must call cmd.Main "+
		"if the first argument is not a flag", err)
}
