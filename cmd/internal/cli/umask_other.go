//go:build !unix

package cli

// setUmask returns the usual umask of Unix, because this system has none.
func setUmask(int) int { return 0o022 }
