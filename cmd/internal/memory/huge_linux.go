package memory

import (
	"os"
	"runtime"
	"runtime/debug"

	"golang.org/x/sys/unix"
)

// maxHugeHeap limits the address space that preferHugePages takes, in bytes.
const maxHugeHeap = 2 << 30

// preferHugePages asks Linux for huge pages in the first bytes of the heap, which saves most page faults. Many systems
// use them only on request, and Go makes no request. The advice does not survive the growth of the heap, so the function
// grows the heap in advance, with blocks that it never touches.
func preferHugePages(bytes uint64) {
	const block = 4 << 20 // Go clears all of a block that overlaps used memory
	bytes = min(bytes, maxHugeHeap, readBudget(os.DirFS("/")).bytes/4)
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	var blocks [][]byte
	for bytesOf("/memory/classes/total") < bytes {
		b := make([]byte, block)
		blocks = append(blocks, b)
		if unix.Madvise(b, unix.MADV_HUGEPAGE) != nil {
			break
		}
	}
	if len(blocks) > 0 {
		runtime.GC()
	}
}
