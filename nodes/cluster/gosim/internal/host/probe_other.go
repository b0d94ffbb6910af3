//go:build !(linux && amd64)

package host

// Probe returns ErrUnsupported.
func Probe() error { return ErrUnsupported }
