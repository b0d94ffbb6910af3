package guest

import (
	"bytes"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"faultlab/internal/tracetext"
	"faultlab/nodes"
	"faultlab/nodes/internal/crashfs"
	"faultlab/nodes/internal/recovered"
)

// A fileTrace records the file operations of one node, across restarts.
type fileTrace struct {
	*tracer
	node nodes.ID
	fs   *crashfs.Memory
	used recovered.Files

	current *change                           // the change whose record is being appended to the log
	paths   map[crashfs.Inode]string          // the last name of each file
	changes map[string][]*tracedChange        // by the path that their file has now; since the last power loss
	written map[crashfs.Inode][]*tracedChange // the writes and truncations that are not durable
	synced  crashfs.Inode                     // of the last fsync
	syncs   []tracedSync                      // those that have not completed
}

// A tracedChange is a change that a power loss may undo.
type tracedChange struct {
	id      nodes.ActionID
	kind    byte
	inode   crashfs.Inode
	path    string // at the time of the change; for a rename, the new one
	number  int64  // as in change
	data    []byte
	durable bool // an fsync of the file has covered this write or truncation
}

type tracedSync struct {
	id     nodes.ActionID
	inode  crashfs.Inode
	name   string
	covers []*tracedChange
}

// open returns the fileTrace of a node that has just loaded its file system at boot. It returns nil if t is nil.
func (t *tracer) open(env nodes.Env, fs *crashfs.Memory) *fileTrace {
	if t == nil {
		return nil
	}
	f := t.files[env.ID()]
	if f == nil || env.Boot() != nodes.Restart {
		f = &fileTrace{tracer: t, node: env.ID()}
		f.forget()
		t.files[env.ID()] = f
	}
	f.fs = fs
	f.used.Boot(env.Boot() == nodes.Restart)
	f.findPaths()
	return f
}

func (f *fileTrace) forget() {
	f.changes, f.written, f.syncs = map[string][]*tracedChange{}, map[crashfs.Inode][]*tracedChange{}, nil
}

func (f *fileTrace) findPaths() {
	f.paths = map[crashfs.Inode]string{}
	for name, n := range f.fs.All() {
		f.paths[n.Inode] = name
	}
}

func (f *fileTrace) path(e crashfs.Entry) string { return path.Join(f.paths[e.Dir], e.Name) }

// begin notes that the next log record holds the change c. As in [fileTrace.applied], f may be nil.
func (f *fileTrace) begin(c *change) {
	if f != nil {
		f.current, f.internal = c, true
	}
}

// applied is called when the file system has applied the change that was passed to [fileTrace.begin].
func (f *fileTrace) applied(c *change) {
	if f == nil {
		return
	}
	f.current, f.internal = nil, false
	switch c.kind {
	case makeFile, makeFolder:
		name := f.path(c.entry)
		inode := f.fs.Node(c.entry.Dir).Entries[c.entry.Name]
		f.paths[inode] = name
		if list := f.changes[name]; len(list) > 0 && list[len(list)-1].inode == 0 {
			list[len(list)-1].inode = inode
		}
	case rename:
		f.moved(f.path(c.entry), f.path(c.to), f.fs.Node(f.fs.Node(c.to.Dir).Entries[c.to.Name]))
	case powerLoss:
		f.recordLosses()
		f.forget()
		f.findPaths()
	}
}

// moved gives a file, or a directory and all that it contains, a new path.
func (f *fileTrace) moved(from, to string, n *crashfs.Node) {
	f.paths[n.Inode] = to
	f.changes[to] = append(f.changes[to], f.changes[from]...)
	delete(f.changes, from)
	for name, inode := range n.Entries { // the order has no effect
		f.moved(path.Join(from, name), path.Join(to, name), f.fs.Node(inode))
	}
}

// record traces the current file operation instead of the simulator's write of the corresponding log record. The
// operation has not been applied yet.
func (f *fileTrace) record() nodes.ActionID {
	c := f.current
	if f.current = nil; c == nil {
		return 0 // a snapshot of the log
	}
	a := nodes.Action{At: f.now, Kind: nodes.ActionFile, Node: f.node, Name: f.paths[c.inode]}
	traced := &tracedChange{kind: c.kind, inode: c.inode, path: a.Name, number: int64(c.number)}
	if c.entry.Dir != 0 {
		a.Name = f.path(c.entry)
		traced.path = a.Name
	}
	switch c.kind {
	case write:
		traced.data = bytes.Clone(c.data) // c.data is the program's memory
		a.Kind, a.Body = nodes.ActionWrite, fileWrite{traced.number, traced.data}
	case truncate:
		a.Detail = fmt.Sprintf("truncated to %d bytes", c.number)
	case makeFile:
		a.Detail = "created"
	case makeFolder:
		a.Detail = "created as a directory"
	case link:
		a.Detail = "linked to " + f.paths[c.inode]
	case remove:
		a.Detail, traced.inode = "removed", f.fs.Node(c.entry.Dir).Entries[c.entry.Name]
	case rename:
		traced.path, traced.inode = f.path(c.to), f.fs.Node(c.entry.Dir).Entries[c.entry.Name]
		a.Detail = tracetext.RenamedTo + traced.path
	case failedFsync:
		a.Detail, traced = nodes.NotSynced+": "+tracetext.FsyncFailed, nil
	case fsync:
		f.synced = c.inode
		return 0
	default:
		return 0
	}
	f.output(f.node)
	f.used.Changed(a.Name, a.Detail)
	if id := f.Tracer.Record(a); id != 0 && traced != nil {
		traced.id = id
		f.changes[a.Name] = append(f.changes[a.Name], traced)
		if c.kind == write || c.kind == truncate {
			f.written[c.inode] = append(f.written[c.inode], traced)
		}
	}
	return 0 // so the simulator does not follow the record
}

// recordUse traces that the program has opened a file, or has not found it if n is nil; see [tracetext.Opened]. f may be nil.
func (f *fileTrace) recordUse(name string, n *crashfs.Node) {
	if f == nil || !f.used.FirstUse(name, n != nil && !n.Dir) {
		return
	}
	detail := tracetext.NotFound
	if n != nil && n.Dir {
		detail = tracetext.OpenedDirectory
	} else if n != nil {
		detail = tracetext.OpenedFile(int64(len(n.Data)))
	}
	f.output(f.node)
	f.Tracer.Record(nodes.Action{At: f.now, Kind: nodes.ActionFile, Node: f.node, Name: name, Detail: detail})
}

// recordSync traces an fsync. The simulator reports an fsync of the whole disk, so recordSync adds the file's name.
func (f *fileTrace) recordSync(a nodes.Action) nodes.ActionID {
	s := tracedSync{inode: f.synced, name: f.paths[f.synced], covers: slices.Clip(f.written[f.synced])}
	if n := len(s.covers); n > 0 {
		s.name = s.covers[n-1].path // the name of the writes, if the file has been renamed since
	}
	f.output(f.node)
	a.Name = s.name
	if s.id = f.Tracer.Record(a); s.id != 0 {
		f.syncs = append(f.syncs, s)
	}
	return s.id
}

// recordSynced records the end of each of the program's fsyncs that one fsync of the simulated disk completes. It
// returns the id of the last recorded action.
func (f *fileTrace) recordSynced(a nodes.Action) (last nodes.ActionID) {
	for ; len(f.syncs) > 0 && f.syncs[0].id <= a.Cause; f.syncs = f.syncs[1:] {
		s := f.syncs[0]
		synced := nodes.Action{At: a.At, Kind: nodes.ActionSynced, Node: f.node, Name: s.name, Cause: s.id}
		for _, c := range s.covers {
			c.durable, synced.Ref = true, c.id
		}
		for len(f.written[s.inode]) > 0 && f.written[s.inode][0].durable {
			f.written[s.inode] = f.written[s.inode][1:]
		}
		last = f.Tracer.Record(synced)
	}
	return last
}

// recordLosses records which file changes were lost in a power loss.
func (f *fileTrace) recordLosses() {
	var lost []*tracedChange
	for name := range f.changes {
		lost = append(lost, f.lostAt(name)...)
	}
	slices.SortFunc(lost, func(a, b *tracedChange) int { return int(a.id) - int(b.id) })
	for _, c := range lost {
		detail := nodes.NotSynced
		if c.durable {
			detail = "the file's directory entry was not synced"
		} else if c.kind != write && c.kind != truncate {
			detail = "the directory was not synced"
		}
		f.Tracer.Record(nodes.Action{At: f.now, Kind: nodes.ActionLost, Node: f.node, Name: c.path, Cause: c.id, Detail: detail})
	}
}

// lostAt returns the lost changes of one path. It scans from the newest change backwards, and stops at changes that a
// surviving change had replaced anyway.
func (f *fileTrace) lostAt(name string) (lost []*tracedChange) {
	at := func(name string) crashfs.Inode {
		if n := f.fs.Lookup(name); n != nil {
			return n.Inode
		}
		return 0
	}
	survivor, reached := at(name), false
	overwritten := map[crashfs.Inode][]bool{} // the bytes of each file that later, surviving writes cover
	for _, c := range slices.Backward(f.changes[name]) {
		if reached && c.inode != survivor {
			break
		}
		reached = c.inode == survivor
		n, kept := f.fs.Node(c.inode), false
		switch {
		case c.kind == remove:
			if !reached {
				return lost
			}
		case n == nil:
		case c.kind == write:
			if overwritten[c.inode] == nil {
				overwritten[c.inode] = make([]bool, len(n.Data))
			}
			kept = c.durable || c.survives(n.Data, overwritten[c.inode])
		case c.kind == truncate:
			if c.durable || int64(len(n.Data)) == c.number || slices.Contains(overwritten[c.inode], true) {
				return lost
			}
		default:
			kept = reached || at(c.path) == c.inode || c.kind != rename && c.kind != link
		}
		if !kept {
			lost = append(lost, c)
		}
	}
	return lost
}

// survives reports whether each byte of a write is still in the file or was overwritten later. If so, it marks the
// write's byte range as overwritten.
func (c *tracedChange) survives(file []byte, overwritten []bool) bool {
	if c.number+int64(len(c.data)) > int64(len(file)) {
		return false
	}
	file, overwritten = file[c.number:], overwritten[c.number:]
	for i, b := range c.data {
		if file[i] != b && !overwritten[i] {
			return false
		}
	}
	for i := range c.data {
		overwritten[i] = true
	}
	return true
}

// A fileWrite describes one write to a file in a trace.
type fileWrite struct {
	offset int64
	data   []byte
}

// Describe shows the data as text, with escapes unless all of it is printable.
func (w fileWrite) Describe() nodes.Description {
	const shown = 8 << 10 // bytes; more than a trace keeps of a body
	text := strings.TrimSuffix(string(w.data[:min(len(w.data), shown)]), "\n")
	binary := func(r rune) bool { return r == utf8.RuneError || !unicode.IsPrint(r) && r != '\n' }
	if strings.ContainsFunc(text, binary) {
		text = strconv.Quote(text)
	}
	line := fmt.Sprintf("%d bytes at offset %d: %s", len(w.data), w.offset, strings.ReplaceAll(text, "\n", `\n`))
	return nodes.Description{Text: line, Body: text}
}
