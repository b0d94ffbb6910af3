//go:build !linux || !(amd64 || arm64)

package process

import (
	"os"
	"os/exec"
)

// Confined is the subcommand of this program that enters a sandbox and then executes another program: see [Enter].
const Confined = "confined"

// NewCell returns a *Cannot, because the sandbox needs Linux.
func NewCell(...string) (*Cell, error) {
	return nil, &Cannot{"the sandbox that isolates untrusted programs from this machine's files and network needs Linux"}
}

// Give does nothing.
func (c *Cell) Give(string) error { return nil }

// Path returns the search path of this process.
func (c *Cell) Path() string { return os.Getenv("PATH") }

// Share does nothing.
func (c *Cell) Share(string, string) error { return nil }

// Enter returns a *Cannot, because the sandbox needs Linux.
func Enter(string, []string) error {
	_, err := NewCell()
	return err
}

func (c *Cell) makePrivate(string, int) error { return nil }
func (c *Cell) confine(*exec.Cmd) error       { return nil }
func (c *Cell) clear(string)                  {}
