//go:build linux && (amd64 || arm64)

package vfs

// Offset implements kernel.Positioned.
func (f *file) Offset() int64 { return f.offset }
