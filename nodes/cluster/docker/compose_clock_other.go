//go:build !linux

package docker

import "errors"

// watchOpens returns an error. Sidecars run only on Linux.
func watchOpens(string, string) (func() bool, error) { return nil, errors.ErrUnsupported }
