//go:build !linux

package launch

import (
	"errors"
	"os"
	"os/exec"
)

var errNoNamespaces = errors.New("only Linux has mount namespaces")

func executable() (string, error) { return os.Executable() }

// Overlay returns an error: only Linux can replace files for one process.
func Overlay(string) (func(*exec.Cmd), error) { return nil, errNoNamespaces }

func enter(string, []string) error { return errNoNamespaces }
