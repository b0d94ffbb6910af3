package nodes

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"

	"faultlab/nodes/internal/crashtext"
)

// A Breach is the panic value of a node that wraps an external program. It describes the program's violation in the form of
// Broken.What.
type Breach string

// An Ender is a Node that holds resources other than memory. End is called when the node's process is gone, even in the
// middle of the call that killed the process.
type Ender interface{ End() }

// Panicked describes a panic and its location in the node's code, in the form of Broken.What. A host calls it from the
// deferred function that recovered the panic, or from a host function that the deferred function calls.
//
// Frames of the host's package are skipped, because a call that the host rejects is a bug in the calling node. For a value
// without a text form, Panicked gives only the type: printing the value could show addresses, which differ between runs.
func Panicked(what any) string {
	if b, ok := what.(Breach); ok {
		return string(b)
	}
	if b, ok := what.(*Broken); ok { // like a Breach, with a cause
		return b.What
	}
	text := fmt.Sprintf("%T", what)
	switch what.(type) {
	case error, string, fmt.Stringer:
		text = fmt.Sprint(what)
	}
	if strings.HasPrefix(text, crashtext.Flood) {
		return text
	}
	if err, ok := what.(runtime.Error); ok {
		text = strings.TrimPrefix(err.Error(), "runtime error: ")
	}
	pcs := make([]uintptr, 64)
	frames := runtime.CallersFrames(pcs[:runtime.Callers(2, pcs)])
	f, more := frames.Next()
	base := strings.LastIndexByte(f.Function, '/') + 1
	host := f.Function[:base+strings.IndexByte(f.Function[base:], '.')+1]
	for panicked := false; more; {
		f, more = frames.Next()
		if panicked && !strings.HasPrefix(f.Function, "runtime.") && !strings.HasPrefix(f.Function, host) {
			return crashtext.Panic + text + " (" + filepath.Base(f.File) + ":" + strconv.Itoa(f.Line) + ")"
		}
		panicked = panicked || f.Function == "runtime.gopanic"
	}
	return crashtext.Panic + text
}
