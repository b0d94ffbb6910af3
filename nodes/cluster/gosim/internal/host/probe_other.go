//go:build !(linux && (amd64 || arm64))

package host

// Probe has nothing to try on this system.
func Probe() (why, fix string) { return "", "" }
