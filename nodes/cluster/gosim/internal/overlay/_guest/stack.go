// This file is added to package runtime by lab build. It tells lab from where the program makes its system calls.

package runtime

import (
	"internal/goarch"
	"internal/runtime/syscall/linux"
	"unsafe"
)

// labSaveStack stores the return addresses of the system call in progress.
func labSaveStack(into *linux.Stack) {
	*into = linux.Stack{}
	frame := lab.frame
	for i := range into {
		if frame < lab.stack.lo || frame+2*goarch.PtrSize > lab.stack.hi {
			return
		}
		words := (*[2]uintptr)(unsafe.Pointer(frame))
		frame, into[i] = words[0], uint32(words[1])
	}
}

// labDescribe resolves Shared.Described into Shared.Frames, including the inlined calls. It returns their number.
func labDescribe(shared *linux.Shared) (count int64) {
	for _, address := range &shared.Described {
		f := findfunc(uintptr(address) - 1)
		if !f.valid() {
			break
		}
		for u, at := newInlineUnwinder(f, uintptr(address)-1); at.valid() && count < linux.MaxFrames; at = u.next(at) {
			file, line := u.fileLine(at)
			frame := &shared.Frames[count]
			*frame = linux.Frame{Line: uint32(line)}
			copy(frame.Function[:], u.srcFunc(at).name())
			copy(frame.File[:], file[max(0, len(file)-len(frame.File)):])
			count++
		}
	}
	return count
}
