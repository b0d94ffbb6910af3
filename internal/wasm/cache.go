package wasm

import (
	"bytes"
	"os"
	"path/filepath"
	"runtime"

	"github.com/tetratelabs/wazero"
)

// IsModule reports whether head starts with the header of a WebAssembly module.
func IsModule(head []byte) bool { return bytes.HasPrefix(head, []byte("\x00asm\x01\x00\x00\x00")) }

// Cache returns the on-disk cache of programs compiled for this machine, which persists between runs of lab.
func Cache() (wazero.CompilationCache, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return nil, err
	}
	return wazero.NewCompilationCacheWithDir(filepath.Join(dir, "faultlab", runtime.GOARCH))
}
