//go:build !linux

package process

import (
	"fmt"
	"os"
)

// Without /proc, processes that left their group are not found.

const markName = "LAB_RUN"

func newRun() string { return fmt.Sprintf("%d", os.Getpid()) }

func nonBlocking(pipe *os.File) (*os.File, error) { return pipe, nil }

func shrinkPipe(*os.File)              {}
func inherit()                         {}
func sweep(string, string)             {}
func sweepAbandoned() []string         { return nil }
func signalStrays(string, int, signal) {}
func halted(int) bool                  { return true }
