package trace

import (
	"path"
	"runtime"
	"strings"
)

// A callStack has the program counters of a call into a recorder.
type callStack [24]uintptr

// maxFrames is the maximum number of stack frames that are kept for an event.
const maxFrames = 10

// site returns the frames of the node's code on the caller's stack.
func (r *Recorder) site() []Frame {
	var stack callStack
	n := runtime.Callers(3, stack[:])
	frames, known := r.sites[stack]
	if !known {
		frames = Site(append([]uintptr(nil), stack[:n]...))
		r.sites[stack] = frames
	}
	return frames
}

// Site returns the frames between the simulator's call of a node and the node's call of its Env. counters is the stack of
// the simulator's call of a [nodes.Tracer], as from [runtime.Callers].
func Site(counters []uintptr) (site []Frame) {
	frames := runtime.CallersFrames(counters)
	for more := true; more && len(site) < maxFrames; {
		var f runtime.Frame
		f, more = frames.Next()
		folder, function := path.Split(f.Function)
		pkg, _, _ := strings.Cut(function, ".")
		if folder+pkg != "faultlab/nodes/cluster/sim" && folder+pkg != "faultlab/labs" {
			file := path.Join(strings.TrimPrefix(folder, "faultlab/"), pkg, path.Base(f.File))
			site = append(site, Frame{Function: function, File: file, Line: f.Line})
		} else if len(site) > 0 || strings.Contains(function, "dispatch") {
			break
		}
	}
	return site
}
