// This file is added to package runtime by lab build -race. It keeps the stacks of accesses as a tree of calls.

package runtime

import (
	"internal/goarch"
	"unsafe"
)

const labMaxFrames = 256

// A labCall is a node of the tree. Its index identifies a stack. A root has the address of a go statement.
type labCall struct {
	pc, parent uint32
	next       uint32 // in labTables.callOf
	function   uint32
	stack      uint32 // its own index, or that of the same stack without a cycle of recursion
}

// A labFrame caches the callers of a running function. Only an instrumented function may have one, because only
// racefuncenter replaces the entry of an earlier call.
type labFrame struct {
	address     uintptr
	pc, callers uint32 // the return address; the stack that ends with it, or 0
}

// A labLink is the target of a frame pointer.
type labLink struct{ parent, pc uintptr }

//go:nosplit
func labLinkAt(frame uintptr) *labLink { return (*labLink)(unsafe.Pointer(frame)) }

//go:nosplit
func labFrameAt(frame uintptr) *labFrame {
	return &labShadow.frames[(frame>>4^frame>>13)%uintptr(len(labShadow.frames))]
}

// labPush returns the stack that extends parent with a call at the address pc.
func labPush(parent, pc uint32) uint32 {
	s := labShadow
	// A small tree touches only the first table. The calls of one function share cache lines.
	head := &s.callOf[parent>>16][uint16(parent*0x9e3779b1>>16+pc>>3)]
	for i := *head; i != 0; i = s.calls[i].next {
		if c := &s.calls[i]; c.pc == pc && c.parent == parent {
			return c.stack
		}
	}
	return labAddCall(head, parent, pc)
}

// labAddCall adds a node to a chain. Recursion can make any number of stacks, so deep stacks and large trees omit it.
func labAddCall(head *uint32, parent, pc uint32) uint32 {
	const deep, large = 32, 1 << 15
	s := labShadow
	s.callCount++
	call := &s.calls[s.callCount]
	*call = labCall{pc: pc, parent: parent, next: *head, stack: s.callCount}
	*head = s.callCount
	if f := findfunc(uintptr(pc)); f.valid() {
		call.function = f.entryOff
	}
	depth, outer := 0, uint32(0)
	for c := &s.calls[parent]; c.parent != 0; c = &s.calls[c.parent] {
		depth++
		if c.function == call.function {
			outer = c.parent
		}
	}
	if outer != 0 && (depth > deep || s.callCount > large) {
		call.stack = labPush(outer, pc)
	}
	return call.stack
}

// labCallersOf returns the stack of the callers of a frame of gp. It follows at most depth frame pointers.
func labCallersOf(gp *g, frame uintptr, instrumented bool, depth int) uint32 {
	if depth == 0 || frame-gp.stack.lo >= gp.stack.hi-gp.stack.lo-goarch.PtrSize {
		return labPush(0, labActorAt(gp.racectx).creator)
	}
	link, cached := labLinkAt(frame), labFrameAt(frame)
	known := cached.address == frame && cached.pc == uint32(link.pc)
	if known && cached.callers != 0 {
		return cached.callers
	}
	callers := labPush(labCallersOf(gp, link.parent, false, depth-1), uint32(link.pc))
	if known || instrumented {
		*cached = labFrame{frame, uint32(link.pc), callers}
	}
	return callers
}
