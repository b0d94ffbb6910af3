// Package recovered decides which uses of files a trace records: those that show what a restarted node recovers from. See
// [tracetext.Opened].
package recovered

import (
	"path"
	"strings"

	"faultlab/internal/tracetext"
)

// Files follows the paths that the processes of one node change and use. The zero value is ready to use.
type Files struct {
	changed map[string]bool // by the running process
	unused  map[string]bool // by path that an earlier process has changed: the running process has not used it yet
	restart bool
}

// Boot notes the start of a process. restart says that the process has the files of an earlier process.
func (f *Files) Boot(restart bool) {
	f.restart = restart
	if !restart {
		f.unused, f.changed = nil, nil
	} else if f.unused == nil {
		f.unused = map[string]bool{}
	}
	for name := range f.unused {
		f.unused[name] = true
	}
	for name := range f.changed {
		f.unused[name], f.unused[path.Dir(name)] = true, true
	}
	f.changed = nil
}

// Changed notes a change to a path. detail is that of the file event, or "" for a write.
func (f *Files) Changed(name, detail string) {
	if f.changed == nil {
		f.changed = map[string]bool{}
	}
	f.changed[name] = true
	if to, renamed := strings.CutPrefix(detail, tracetext.RenamedTo); renamed {
		f.changed[to] = true
	}
}

// FirstUse notes that the running process uses a path, and reports whether a trace should record that. written says that a
// process has written the file, possibly under another name.
func (f *Files) FirstUse(name string, written bool) bool {
	unused, known := f.unused[name]
	if !f.restart || f.changed[name] || !unused && (known || !written) {
		return false
	}
	f.unused[name] = false
	return true
}
