//go:build !linux

package memory

func preferHugePages(uint64) {}
