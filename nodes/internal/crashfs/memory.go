package crashfs

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"io"
	"iter"
	"maps"
	"path"
	"slices"
	"strings"
)

// Root is the inode of a Memory's root directory.
const Root Inode = 1

// A Memory is an in-memory file system that can simulate a power loss. Its methods do not validate their arguments: the
// caller checks each operation against the rules of its own interface, and returns its own error codes.
type Memory struct {
	*Disk
	nodes map[Inode]*Node
	last  Inode
	used  int64
}

// A Node is a file or directory of a Memory. Change it through the Memory, unless the Memory has deleted it.
type Node struct {
	Inode    Inode
	Dir      bool
	Entries  map[string]Inode // of a directory
	Data     []byte           // of a file
	Links    int              // the number of entries that refer to the node
	Modified int64            // the time given to Advance before the last change, in nanoseconds
}

// NewMemory returns an empty file system.
func NewMemory(mode Mode) *Memory {
	m := &Memory{nodes: map[Inode]*Node{Root: {Inode: Root, Dir: true, Links: 1}}, last: Root}
	m.Disk = New(mode, memoryStore{m})
	return m
}

// Node returns the file or directory with the given inode, or nil if it has been deleted. A node is deleted once it has
// no directory entry and no power loss can restore an entry.
func (m *Memory) Node(ino Inode) *Node { return m.nodes[ino] }

// Lookup returns the node at a clean path relative to the root, or nil.
func (m *Memory) Lookup(name string) *Node {
	n := m.nodes[Root]
	for part := range strings.SplitSeq(name, "/") {
		if n != nil && part != "." {
			n = m.nodes[n.Entries[part]]
		}
	}
	return n
}

// All yields every path and its node, with a directory before its entries and the entries in sorted order.
func (m *Memory) All() iter.Seq2[string, *Node] {
	return func(yield func(string, *Node) bool) { m.walk(".", m.nodes[Root], yield) }
}

func (m *Memory) walk(name string, n *Node, yield func(string, *Node) bool) bool {
	more := yield(name, n)
	for _, entry := range slices.Sorted(maps.Keys(n.Entries)) {
		more = more && m.walk(path.Join(name, entry), m.nodes[n.Entries[entry]], yield)
	}
	return more
}

// Used returns the total size of the files that have an entry, in bytes.
func (m *Memory) Used() int64 { return m.used }

// Create makes an empty file or directory at an unused entry.
func (m *Memory) Create(at Entry, dir bool) error {
	m.last++
	m.nodes[m.last] = &Node{Inode: m.last, Dir: dir, Modified: int64(m.state.Now)}
	m.set(at, m.last)
	return m.Created(at, m.nodes[m.last].target())
}

// Link points an unused entry at a node.
func (m *Memory) Link(at Entry, ino Inode) error {
	m.set(at, ino)
	return m.Linked(at, m.nodes[ino].target())
}

// Unlink removes the entry of a file or an empty directory.
func (m *Memory) Unlink(at Entry) error { return m.Unlinked(at, m.set(at, 0).target()) }

// Rename moves a node to another entry, which may refer to a different file or empty directory.
func (m *Memory) Rename(from, to Entry) error {
	moved := m.set(from, 0)
	return m.Renamed(from, to, moved.target(), m.set(to, moved.Inode).target())
}

// Write writes to a file.
func (m *Memory) Write(ino Inode, data []byte, offset int64) (int, error) {
	defer m.changed(m.nodes[ino], len(m.nodes[ino].Data))
	return m.Disk.Write(ino, data, offset)
}

// Truncate sets the size of a file.
func (m *Memory) Truncate(ino Inode, size int64) error {
	defer m.changed(m.nodes[ino], len(m.nodes[ino].Data))
	return m.Disk.Truncate(ino, size)
}

// Sync makes a file or directory durable, as fsync does, or as fdatasync does if dataOnly is set.
func (m *Memory) Sync(ino Inode, dataOnly bool) error {
	return m.Disk.Sync(ino, KindOfSync(m.nodes[ino].Dir, dataOnly))
}

func (m *Memory) changed(n *Node, oldSize int) {
	n.Modified = int64(m.state.Now)
	if n.Links > 0 {
		m.used += int64(len(n.Data) - oldSize)
	}
}

// set points an entry at an inode, or removes it if the inode is zero. It returns the entry's previous node, or nil.
func (m *Memory) set(at Entry, ino Inode) *Node {
	dir := m.nodes[at.Dir]
	old := m.nodes[dir.Entries[at.Name]]
	if old != nil {
		if old.Links--; old.Links == 0 {
			m.used -= int64(len(old.Data))
		}
		delete(dir.Entries, at.Name)
	}
	if n := m.nodes[ino]; n != nil {
		m.countLink(n)
		if dir.Entries == nil {
			dir.Entries = map[string]Inode{}
		}
		dir.Entries[at.Name] = ino
	}
	return old
}

func (m *Memory) countLink(n *Node) {
	if n.Links++; n.Links == 1 {
		m.used += int64(len(n.Data))
	}
}

// memoryStore is the Store of a Memory.
type memoryStore struct{ m *Memory }

func (s memoryStore) Contents(ino Inode) Contents { return s.m.nodes[ino] }

func (s memoryStore) Release(ino Inode) error {
	if s.m.nodes[ino].Links == 0 {
		delete(s.m.nodes, ino)
		s.m.Forget(ino)
	}
	return nil
}

func (s memoryStore) Restore(links []Link) error {
	m := s.m
	for _, l := range links {
		m.set(l.Entry, l.Inode)
	}
	m.used = 0
	for _, n := range m.nodes {
		n.Links = 0
	}
	for _, n := range m.All() {
		m.countLink(n)
	}
	maps.DeleteFunc(m.nodes, func(_ Inode, n *Node) bool { return n.Links == 0 })
	maps.DeleteFunc(m.state.Blocks, func(ino Inode, _ blocks) bool { return m.nodes[ino] == nil })
	return nil
}

func (n *Node) target() Target {
	if n == nil {
		return Target{}
	}
	return Target{n.Inode, n.Dir, int64(len(n.Data))}
}

// ReadAt implements io.ReaderAt.
func (n *Node) ReadAt(buf []byte, offset int64) (int, error) {
	read := copy(buf, n.Data[min(offset, int64(len(n.Data))):])
	if read < len(buf) {
		return read, io.EOF
	}
	return read, nil
}

// WriteAt implements io.WriterAt.
func (n *Node) WriteAt(data []byte, offset int64) (int, error) {
	n.grow(offset + int64(len(data)))
	return copy(n.Data[offset:], data), nil
}

// Truncate implements Contents.
func (n *Node) Truncate(size int64) error {
	n.grow(size)
	if n.Data = n.Data[:size]; size < int64(cap(n.Data)/4) {
		n.Data = append([]byte(nil), n.Data...) // frees the rest
	}
	return nil
}

func (n *Node) grow(size int64) {
	n.Data = append(n.Data, make([]byte, max(0, size-int64(len(n.Data))))...)
}

// Size implements Contents.
func (n *Node) Size() (int64, error) { return int64(len(n.Data)), nil }

// An image is the encoded form of a Memory.
type image struct {
	Nodes map[Inode]*Node
	Last  Inode
	Used  int64
	State state
}

// Snapshot encodes the file system, including the record of what is not durable. The encoding is not a stable format.
func (m *Memory) Snapshot() ([]byte, error) {
	var b bytes.Buffer
	if err := gob.NewEncoder(&b).Encode(image{m.nodes, m.last, m.used, m.state}); err != nil {
		return nil, fmt.Errorf("encode file system: %w", err)
	}
	return b.Bytes(), nil
}

// LoadMemory decodes a Snapshot.
func LoadMemory(mode Mode, snapshot []byte) (*Memory, error) {
	m := NewMemory(mode)
	saved := image{State: m.state} // supplies the maps that the encoding omits when they are empty
	if err := gob.NewDecoder(bytes.NewReader(snapshot)).Decode(&saved); err != nil {
		return nil, fmt.Errorf("decode file system: %w", err)
	}
	m.nodes, m.last, m.used, m.state = saved.Nodes, saved.Last, saved.Used, saved.State
	return m, nil
}
