// Package wasm makes WebAssembly safe and deterministic to run as part of a node. Each call and each loop iteration costs one
// step, and a program that runs out of steps is stopped.
//
// Package guest uses it to run whole programs as nodes. A [Host] runs single functions, each in a new instance that has little
// memory and can reach only the host's imports.
package wasm

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"slices"
	"sync"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/api"
	"github.com/tetratelabs/wazero/experimental"
	"github.com/tetratelabs/wazero/sys"
)

const pageSize = 64 << 10

// A Host defines the imports and the memory limit for WebAssembly functions. Each import takes two ranges of the
// calling function's memory, each as an offset and a length, and returns a number.
type Host struct {
	Module  string // the module name of the imports
	Imports []string
	Pages   uint32 // of 64 KiB

	mu      sync.Mutex
	runtime wazero.Runtime
	modules map[[sha256.Size]byte]*Module
}

// keptMax is how many compiled modules a host caches. When the cache is full, the host clears it.
const keptMax = 1000

// A Module is a compiled WebAssembly module.
type Module struct {
	in   wazero.Runtime
	host *Host
	code wazero.CompiledModule
}

// Compile compiles a module, or returns it from the cache. It returns an error if the module is invalid or not allowed.
func (h *Host) Compile(text []byte) (*Module, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	key := sha256.Sum256(text)
	if m := h.modules[key]; m != nil {
		return m, nil
	}
	if h.runtime == nil || len(h.modules) >= keptMax {
		if err := h.begin(); err != nil {
			return nil, err
		}
	}
	counted, _, err := Rewrite(text)
	if err != nil {
		return nil, err
	}
	if err := h.fits(text); err != nil {
		return nil, err
	}
	code, err := h.runtime.CompileModule(context.Background(), counted)
	if err != nil {
		return nil, err
	}
	for _, f := range code.ImportedFunctions() {
		if from, name, _ := f.Import(); from != h.Module || !slices.Contains(h.Imports, name) {
			return nil, errors.New("it imports " + from + "." + name + ", which nobody offers")
		}
	}
	m := &Module{h.runtime, h, code}
	h.modules[key] = m
	return m, nil
}

// fits returns an error if the module would escape the limits during instantiation.
func (h *Host) fits(text []byte) error {
	parts, err := parse(text)
	if err != nil {
		return err
	}
	for _, s := range parts.sections {
		switch body := reader(s.body); s.id {
		case startSection:
			return errors.New("it has a start function, which would run before its steps are counted")
		case memorySection:
			if body.number() > 0 {
				body.number()
				if body.number() > uint64(h.Pages) {
					return errors.New("it begins with more memory than it may have")
				}
			}
		}
	}
	return nil
}

// begin creates a new runtime with the host's imports, and clears the cache.
func (h *Host) begin() error {
	ctx := context.Background()
	h.modules = map[[sha256.Size]byte]*Module{}
	config := wazero.NewRuntimeConfig() // no memory limit here: linear enforces it and records denials
	if cache, err := Cache(); err == nil {
		config = config.WithCompilationCache(cache)
	}
	h.runtime = wazero.NewRuntimeWithConfig(ctx, config)
	b := h.runtime.NewHostModuleBuilder(h.Module)
	four := []api.ValueType{api.ValueTypeI32, api.ValueTypeI32, api.ValueTypeI32, api.ValueTypeI32}
	for _, name := range h.Imports {
		b.NewFunctionBuilder().WithGoModuleFunction(api.GoModuleFunc(func(ctx context.Context, m api.Module, stack []uint64) {
			r := ctx.Value(runKey{}).(*Run)
			memory := m.Memory()
			if memory == nil {
				panic(errors.New("it has no memory"))
			}
			a, ok := memory.Read(uint32(stack[0]), uint32(stack[1]))
			b, fits := memory.Read(uint32(stack[2]), uint32(stack[3]))
			if !ok || !fits {
				panic(errors.New("it named a place outside of its memory"))
			}
			stack[0] = uint64(uint32(r.Import(name, a, b)))
		}), four, four[:1]).Export(name)
	}
	_, err := b.Instantiate(ctx)
	return err
}

// A Run is one call of a module's function, in its own instance.
type Run struct {
	Steps  uint32 // the step limit
	Memory *Memory
	// Import handles a call of an imported function. It may write to b, and may end the WebAssembly call with
	// [Run.Leave].
	Import func(name string, a, b []byte) int32

	Took uint64 // steps that it has taken, once it has ended

	steps  api.MutableGlobal
	denied bool
}

type runKey struct{}

// noRandomness is an empty source of randomness, which functions cannot access. Without it, wazero creates one for each
// instance.
type noRandomness struct{}

func (noRandomness) Read([]byte) (int, error) { return 0, io.EOF }

// Errors of a function call that ended without a result.
var (
	ErrSteps  = errors.New("steps")  // it ran out of steps
	ErrMemory = errors.New("memory") // it was denied more memory, and then failed
	ErrTrap   = errors.New("trap")   // it failed by itself
	ErrLeft   = errors.New("left")   // an import ended it
)

// Leave ends the WebAssembly call. It must be called from inside an imported function.
func (r *Run) Leave() { panic(sys.NewExitError(leaves)) }

const leaves = 1 << 30

// Renew resets the remaining execution budget to r.Steps. It must be called from inside an imported function.
func (r *Run) Renew() {
	r.count()
	r.steps.Set(uint64(r.Steps))
}

func (r *Run) count() { r.Took += uint64(r.Steps) - r.steps.Get() }

// Handle calls a function of type (i32, i32) i64 with body, and returns its answer. The function gets the offset and length of
// the body in its memory. It returns the answer's offset in the upper 32 bits, and its length in the lower 32 bits.
func (r *Run) Handle(m *Module, function string, body []byte) (answer []byte, err error) {
	err = r.in(m, func(ctx context.Context, i api.Module) error {
		f, memory := i.ExportedFunction(function), i.Memory()
		if f == nil || memory == nil || !typed(f, []api.ValueType{api.ValueTypeI32, api.ValueTypeI32}) {
			return ErrTrap
		}
		page, ok := memory.Grow(uint32(len(body)/pageSize) + 1) // new pages cannot hold the module's own data
		if !ok || !memory.Write(page*pageSize, body) {
			return ErrMemory
		}
		out, err := f.Call(ctx, uint64(page*pageSize), uint64(len(body)))
		if err != nil {
			return err
		}
		said, ok := memory.Read(uint32(out[0]>>32), uint32(out[0]))
		if !ok {
			return ErrTrap
		}
		answer = slices.Clone(said)
		return nil
	})
	return answer, err
}

// Method calls a function of the type (i64) i64.
func (r *Run) Method(m *Module, function string, arg int64) (answer int64, err error) {
	err = r.in(m, func(ctx context.Context, i api.Module) error {
		f := i.ExportedFunction(function)
		if f == nil || !typed(f, []api.ValueType{api.ValueTypeI64}) {
			return ErrTrap
		}
		out, err := f.Call(ctx, uint64(arg))
		if err == nil {
			answer = int64(out[0])
		}
		return err
	})
	return answer, err
}

func typed(f api.Function, takes []api.ValueType) bool {
	d := f.Definition()
	return slices.Equal(d.ParamTypes(), takes) && slices.Equal(d.ResultTypes(), []api.ValueType{api.ValueTypeI64})
}

// The method in creates an instance of the module and passes it to the callback. It maps any failure to ErrLeft,
// ErrSteps, ErrMemory or ErrTrap.
func (r *Run) in(m *Module, call func(context.Context, api.Module) error) error {
	ctx := context.WithValue(context.Background(), runKey{}, r)
	ctx = experimental.WithMemoryAllocator(ctx, experimental.MemoryAllocatorFunc(func(_, _ uint64) experimental.LinearMemory {
		return &linear{of: r.Memory, run: r, most: uint64(m.host.Pages) * pageSize}
	}))
	i, err := m.in.InstantiateModule(ctx, m.code,
		wazero.NewModuleConfig().WithName("").WithStartFunctions().WithRandSource(noRandomness{}))
	if err != nil {
		return ErrTrap
	}
	defer i.Close(ctx)
	r.steps = i.ExportedGlobal(StepsName).(api.MutableGlobal)
	r.steps.Set(uint64(r.Steps))
	err = call(ctx, i)
	r.count()
	exit := (*sys.ExitError)(nil)
	switch {
	case err == nil:
		return nil
	case errors.As(err, &exit) && exit.ExitCode() == leaves:
		return ErrLeft
	case r.steps.Get() == 0:
		return ErrSteps
	case r.denied:
		return ErrMemory
	}
	return ErrTrap
}
