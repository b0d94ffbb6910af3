//go:build !linux

package starve

// threads returns nil: only Linux reports how long a thread waited for a CPU.
func threads(int) map[int]usage { return nil }
