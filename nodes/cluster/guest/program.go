// Package guest runs external programs, compiled to WebAssembly (WASI preview 1), as nodes of the simulator. Like a node of
// package process, a program exchanges JSON lines on its standard input and output. Its time, randomness and disk come from a
// [nodes.Env], so all faults apply to it and runs are deterministic. It has no network and no access to other files. Its only
// environment variable is HOME, the root of its disk.
//
// Computation takes no simulated time. A program that never waits is stopped, and memory beyond a limit is denied.
package guest

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"sync"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"faultlab/internal/wasm"
)

// IsProgram reports whether the file at path is a WebAssembly module.
func IsProgram(path string) bool {
	f, err := os.Open(path)
	if err != nil {
		return false
	}
	defer f.Close()
	head := make([]byte, 8)
	n, _ := f.Read(head)
	return wasm.IsModule(head[:n])
}

// A program is a compiled module that nodes run.
type program struct {
	in    wazero.Runtime
	code  wazero.CompiledModule
	polls bool // it reads standard input without waiting
}

// loaded caches programs by the hash of their files, so that this process compiles each only once.
var loaded struct {
	sync.Mutex
	programs map[[sha256.Size]byte]*program
}

// load returns the program in a file.
func load(path string) (*program, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	loaded.Lock()
	defer loaded.Unlock()
	key := sha256.Sum256(text)
	if p := loaded.programs[key]; p != nil {
		return p, nil
	}
	p, err := compile(text)
	if err != nil {
		return nil, fmt.Errorf("%s: not a runnable WASI preview 1 program: %w", path, err)
	}
	if loaded.programs == nil {
		loaded.programs = map[[sha256.Size]byte]*program{}
	}
	loaded.programs[key] = p
	return p, nil
}

func compile(text []byte) (*program, error) {
	text, polls, err := wasm.Rewrite(text)
	if err != nil {
		return nil, err
	}
	ctx := context.Background()
	config := wazero.NewRuntimeConfig()
	if cache, err := wasm.Cache(); err == nil {
		config = config.WithCompilationCache(cache)
	}
	p := &program{polls: polls, in: wazero.NewRuntimeWithConfig(ctx, config)}
	wasi := p.in.NewHostModuleBuilder(wasi_snapshot_preview1.ModuleName)
	wasi_snapshot_preview1.NewFunctionExporter().ExportFunctions(wasi)
	wasi.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(poll), []api.ValueType{i32, i32, i32, i32}, []api.ValueType{i32}).Export("poll_oneoff")
	if _, err := wasi.Instantiate(ctx); err != nil {
		return nil, err
	}
	if p.code, err = p.in.CompileModule(ctx, text); err != nil {
		return nil, err
	}
	if _, starts := p.code.ExportedFunctions()["_start"]; !starts {
		return nil, errors.New("the module does not export the entry point _start")
	}
	for _, own := range p.code.ExportedMemories() {
		if own.Min() > memoryMax {
			return nil, fmt.Errorf("the module's initial memory exceeds %d MiB", memoryMax>>4)
		}
	}
	return p, nil
}

const i32 = api.ValueTypeI32
