//go:build !linux

package starve

// threads returns nil: only Linux reports how long a thread waited for a CPU.
func threads(int, bool) map[int]usage { return nil }
