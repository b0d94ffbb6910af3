package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"faultlab/labs/compose"
	"faultlab/nodes/cluster/gosim"
)

func (a *app) buildCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "build [-o OUTPUT] [flags of go build] [PACKAGES]",
		Short: "Build Go programs for the simulator",
		Long: `Runs go build with a runtime that has a virtual clock and a seeded scheduler. The program and the
installed Go are not changed. The binary runs only in the simulator: as a service or the client of a compose
file, or as a node for --bin.

Flags and packages are those of go build. Coverage counters show which code ran; -coverpkg selects
their packages, and -cover=false leaves them out. -arch selects amd64 or arm64; the default is arm64 on an arm64
machine, and otherwise amd64.

With -race, the program crashes at its first data race, and prints the stacks of both accesses. With
-race=effects it only logs races, and the simulator preempts it at racing accesses, so that the guarantees show
their effects. Both check all packages; -racepkg selects fewer, as -coverpkg does.

Building needs Go 1.27 and a program without cgo. LAB_UNTESTED_GO=1 allows another release of Go if it
passes a self-test. See docs/reference/go-build.md.`,
		Example: `  lab build -o bin/ ./cmd/server ./cmd/client
  lab build -o node -tags purego .`,
		DisableFlagParsing:    true,
		DisableFlagsInUseLine: true,
		RunE: func(c *cobra.Command, args []string) error {
			if slices.ContainsFunc(args, func(arg string) bool { return arg == "-h" || arg == "-help" || arg == "--help" }) {
				return c.Help()
			}
			err := gosim.Build(c.Context(), gosim.BuildOptions{Args: args, Helper: compose.GoHelper(), Output: a.err})
			return a.buildFailure(c.Context(), err)
		},
	}
}

// buildFailure gives the error of a build for the simulator its exit status. It returns nil for nil.
func (a *app) buildFailure(ctx context.Context, err error) error {
	switch refused := (*gosim.BuildError)(nil); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		fmt.Fprintln(a.err, "lab: the build was interrupted")
		return silentExit{Unknown}
	case errors.As(err, &refused) && !refused.Machine:
		return &statusError{Usage, err}
	}
	return &statusError{Cannot, err}
}
