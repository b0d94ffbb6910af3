package tracing

import (
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"faultlab/internal/tracetext"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/payload"
)

// A File reports the writes and fsyncs of one file or directory.
type File struct {
	machine  *Machine
	contents io.ReaderAt
	decoder  payload.File
	unsynced []write
	from, to int64 // the range that has all unsynced writes
}

// A write records one file write that is not yet durable. Its checksums are used to determine whether the data survived
// a power loss.
type write struct {
	id           nodes.ActionID
	name         string
	offset, size int64
	overlaps     bool // it may have replaced an unsynced write
	failed       bool // an fsync has failed to store it, and later ones do not try again

	old, own, latest uint32 // of its range: before the write, after it, and before the power loss
}

// File returns a [File] that traces the writes and fsyncs of a file with the given contents.
func (m *Machine) File(contents io.ReaderAt) *File { return &File{machine: m, contents: contents} }

// Changed records a change to a file other than a write, such as "removed".
func (m *Machine) Changed(name, what string) {
	if !m.client {
		m.files.Changed(name, what)
		m.record(nodes.Action{Kind: nodes.ActionFile, Name: name, Detail: what, Cause: m.cause()})
	}
}

// Used records that a program has opened a file, or has not found it, if that is news; see [tracetext.Opened]. written says
// that a program has written to the file, possibly under another name.
func (m *Machine) Used(name, what string, written bool) {
	if !m.client && m.files.FirstUse(name, written) {
		m.record(nodes.Action{Kind: nodes.ActionFile, Name: name, Detail: what, Cause: m.input})
	}
}

// cause returns the likely cause of a change to the disk.
func (m *Machine) cause() nodes.ActionID {
	if m.down {
		return m.crash
	}
	return m.input
}

// checksum returns the checksum of a range, in which bytes after the end of the file count as zeros.
func (f *File) checksum(w *write) uint32 {
	data := make([]byte, w.size)
	_, _ = f.contents.ReadAt(data, w.offset) // the only error is the end of the file
	return crc32.ChecksumIEEE(data)
}

// Write records a write, before it changes the contents.
func (f *File) Write(name string, data []byte, offset int64) {
	m := f.machine
	if m.client {
		return
	}
	m.files.Changed(name, "")
	s := f.decoder.Write(data)
	s.Type = "write"
	w := write{name: name, offset: offset, size: int64(len(data))}
	w.id = m.record(nodes.Action{
		Kind: nodes.ActionWrite, Name: name, Body: m.cluster.describe(s, false), Cause: m.cause(),
		Detail: fmt.Sprintf("%s at offset %d", payload.Size(len(data)), offset),
	})
	if w.id == 0 {
		return
	}
	w.old, w.own = f.checksum(&w), crc32.ChecksumIEEE(data)
	if len(f.unsynced) == 0 {
		f.from, f.to = offset, offset
	}
	w.overlaps = offset < f.to && offset+w.size > f.from
	f.from, f.to, f.unsynced = min(f.from, offset), max(f.to, offset+w.size), append(f.unsynced, w)
}

// A Sync is an fsync in progress.
type Sync struct {
	machine *Machine
	files   []*File
	name    string
	request nodes.ActionID
}

// Sync records the start of an fsync of one file, or of all files if name is "".
func (m *Machine) Sync(name string, files ...*File) *Sync {
	s := &Sync{machine: m, files: files, name: name}
	if !m.client {
		s.request = m.record(nodes.Action{Kind: nodes.ActionSync, Name: name, Cause: m.input})
	}
	return s
}

// Finish records the end of the fsync, which covers the writes before its start.
func (s *Sync) Finish(failed bool) {
	if s.request == 0 {
		return
	}
	done := nodes.Action{Kind: nodes.ActionSynced, Name: s.name, Cause: s.request}
	var formerNames []string
	for _, f := range s.files {
		for i := range f.unsynced {
			if w := &f.unsynced[i]; w.id < s.request && !w.failed {
				done.Ref, w.failed = max(done.Ref, w.id), failed
				if s.name != "" && w.name != s.name && !slices.Contains(formerNames, w.name) {
					formerNames = append(formerNames, w.name)
				}
			}
		}
		f.unsynced = slices.DeleteFunc(f.unsynced, func(w write) bool { return w.id < s.request && !w.failed })
	}
	if failed {
		s.machine.record(nodes.Action{Kind: nodes.ActionFile, Name: s.name, Cause: s.request, Detail: tracetext.FsyncFailed})
		return
	}
	s.machine.record(done)
	for _, done.Name = range formerNames {
		done.Detail = "as " + s.name
		s.machine.record(done)
	}
}

// Settled notes that all writes have become durable without an fsync of the program.
func (f *File) Settled() { f.unsynced = nil }

// BeforePowerLoss notes the contents that a power loss may change.
func (f *File) BeforePowerLoss() {
	for i := range f.unsynced {
		f.unsynced[i].latest = f.checksum(&f.unsynced[i])
	}
}

// AfterPowerLoss records which unsynced writes the file lost in the power loss.
func (f *File) AfterPowerLoss() {
	for _, w := range f.unsynced {
		now, detail := f.checksum(&w), nodes.NotSynced
		switch {
		case now == w.own || now == w.latest:
			continue
		case w.failed:
			detail = "its fsync failed"
		case now != w.old && !w.overlaps && now != crc32.ChecksumIEEE(make([]byte, w.size)):
			detail = nodes.NotSynced + tracetext.Torn
		}
		f.machine.record(nodes.Action{Kind: nodes.ActionLost, Name: w.name, Cause: w.id, Detail: detail})
	}
	f.unsynced = nil
}
