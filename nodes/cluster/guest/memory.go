package guest

import (
	"context"
	"fmt"

	"github.com/tetratelabs/wazero/experimental"
)

const (
	// memoryMax is the memory limit of one program, in pages of 64 KiB.
	memoryMax = 2 << 10
	// maxTotalMemory is the memory limit of all programs of a run, in bytes. With lab's own memory, the total stays below 1 GB.
	maxTotalMemory = 768 << 20
)

// memory counts the bytes that the programs of a run use. A request beyond the limit is denied.
type memory struct{ used uint64 }

// with returns a context in which a program allocates its memory from m. *denied is set when an allocation is denied.
// The whole address range is reserved at once, and the operating system provides each page on first use. On Go's heap,
// the memory would be copied each time that it grows.
func (m *memory) with(ctx context.Context, denied *bool) context.Context {
	return experimental.WithMemoryAllocator(ctx, experimental.MemoryAllocatorFunc(func(_, _ uint64) experimental.LinearMemory {
		return &linear{of: m, all: reserve(memoryMax << 16), denied: denied}
	}))
}

// fits returns an error if too little memory is left to start the program.
func (m *memory) fits(p *program) error {
	for _, own := range p.code.ExportedMemories() {
		if m.used+uint64(own.Min())<<16 > maxTotalMemory {
			return fmt.Errorf("could not get its initial memory: all programs of a run share %d MiB", maxTotalMemory>>20)
		}
	}
	return nil
}

// linear is the memory of one program.
type linear struct {
	of     *memory
	all    []byte
	size   uint64
	denied *bool
}

// Reallocate resizes the memory to size bytes. It returns nil if that exceeds a limit.
func (l *linear) Reallocate(size uint64) []byte {
	if used := l.of.used - l.size + size; size > uint64(len(l.all)) || used > maxTotalMemory {
		*l.denied = true
		return nil
	}
	l.of.used += size - l.size
	l.size = size
	return l.all[:size:len(l.all)]
}

func (l *linear) Free() {
	l.of.used -= l.size
	release(l.all)
	l.all, l.size = nil, 0
}
