//go:build !(linux && (amd64 || arm64))

package gosim

// sources is unused on a system that cannot run programs.
type sources struct{}
