//go:build !linux

package launch

import (
	"errors"
	"os"
)

var errNoNamespaces = errors.New("only Linux has mount namespaces")

func executable() (string, error) { return os.Executable() }

// OverlayEtc returns an error: only Linux can replace files for one process.
func (g *Guard) OverlayEtc() error { return errNoNamespaces }

// Redirect returns an error: only Linux can redirect the connections of one process.
func (g *Guard) Redirect(Route) error { return errors.ErrUnsupported }

func enter(*os.File, string, string, []string) error { return errNoNamespaces }

func killMarked(string) {}
