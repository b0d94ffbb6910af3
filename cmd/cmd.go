// Package cmd is the entry point of lab's command line. A module with its own labs needs only a one-line main function
// that calls [Main]. The commands are implemented in cmd/internal/cli.
package cmd

import (
	"faultlab/cmd/internal/cli"
	"faultlab/labs"
)

// Exit statuses. A multi-seed run exits with the status of its verdict, unless an error ends it.
const (
	Held     = cli.Held     // 0: every judged guarantee held
	Failed   = cli.Failed   // 1: a guarantee failed, or a node under test broke
	Unknown  = cli.Unknown  // 2: a result is unknown, or nothing was judged
	Cannot   = cli.Cannot   // 253: this machine or runtime does not support the command
	Usage    = cli.Usage    // 254: bad arguments or input
	Internal = cli.Internal // 255: an internal error of lab
)

// Main runs the command line of this process with these labs, and returns its exit status.
func Main(labs ...labs.Lab) int { return cli.Main(labs...) }
