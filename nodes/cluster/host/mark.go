package host

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
)

// This file defines the format of the file "synced". For each log, it records the generation and the length that completed
// fsyncs are known to cover. It is written after an fsync and is not synced at once, so after a crash it may understate the
// durable data, but never overstate it.
//
//	file = slot, slot at markSlot    slot = number uint64  length uint32  checksum uint32 of all else  content
//
// The writer alternates between the slots, so that one is always intact. The slot with the higher number is current.
// A slot that is longer than markSlot continues in every second stripe of that size. If the content has several marks
// for a log, the last one counts. A power loss can tear a slot of several sectors, so the next fsync includes such a
// slot before the other one is overwritten.

const (
	markName   = "synced"
	markSlot   = 1 << 20
	markHead   = 16
	markAtomic = 512 // bytes of a sector

	recentMax = 128 // changed marks after which a marker encodes all marks again
)

// A mark records the durable part of one log.
type mark struct {
	gen  uint64 // the generation, counted from 1
	size int64  // the durable length of its file
	bad  int64  // the offset at which synced data was found damaged; -1 if none was
}

type marks map[string]mark // by the stem of the log's files

func (m marks) append(b []byte) []byte {
	for _, stem := range slices.Sorted(maps.Keys(m)) {
		x := m[stem]
		b = binary.AppendUvarint(b, uint64(len(stem)))
		b = append(b, stem...)
		b = binary.AppendUvarint(b, x.gen)
		b = binary.AppendUvarint(b, uint64(x.size))
		b = binary.AppendUvarint(b, uint64(x.bad+1))
	}
	return b
}

// sealSlot fills in the head of a slot.
func sealSlot(b []byte, number uint64) {
	binary.LittleEndian.PutUint64(b, number)
	binary.LittleEndian.PutUint32(b[8:], uint32(len(b)-markHead))
	binary.LittleEndian.PutUint32(b[12:], markSum(b))
}

func markSum(slot []byte) uint32 {
	return crc32.Update(crc32.Checksum(slot[:12], castagnoli), castagnoli, slot[markHead:])
}

// decodeMarks decodes one of the two slots of the file "synced".
func decodeMarks(slot []byte) (m marks, number uint64, ok bool) {
	if len(slot) < markHead {
		return nil, 0, false
	}
	n := binary.LittleEndian.Uint32(slot[8:])
	if int64(n) > int64(len(slot)-markHead) {
		return nil, 0, false
	}
	slot = slot[:markHead+int(n)]
	if markSum(slot) != binary.LittleEndian.Uint32(slot[12:]) {
		return nil, 0, false
	}
	m = marks{}
	rest := slot[markHead:]
	next := func() uint64 {
		v, n := binary.Uvarint(rest)
		if n <= 0 {
			rest = nil
			return 0
		}
		rest = rest[n:]
		return v
	}
	for len(rest) > 0 {
		n := next()
		if n > uint64(len(rest)) {
			return nil, 0, false
		}
		stem := string(rest[:n])
		rest = rest[n:]
		gen, size, bad := next(), next(), next()
		m[stem] = mark{gen, int64(size), int64(bad) - 1}
	}
	return m, binary.LittleEndian.Uint64(slot), true
}

var errMarks = errors.New("every slot of the file is corrupt")

// readMarks returns the sync marks (the durable length of each log) of a folder, and their sequence number. A folder
// without the file "synced" has no marks. The error errMarks means that the marks are unreadable.
func readMarks(dir string) (m marks, number uint64, err error) {
	file, err := os.ReadFile(filepath.Join(dir, markName))
	if errors.Is(err, fs.ErrNotExist) {
		return marks{}, 0, nil
	}
	if err != nil {
		return nil, 0, err
	}
	found := false
	var slots [2][]byte
	for i, stripe := range slices.Collect(slices.Chunk(file, markSlot)) {
		slots[i%2] = append(slots[i%2], stripe...)
	}
	for _, slot := range slots {
		x, n, ok := decodeMarks(slot)
		if ok && (!found || n > number) {
			m, number, found = x, n, true
		}
	}
	if !found {
		return nil, 0, errMarks
	}
	return m, number, nil
}

// A marker writes the file "synced", which records the durable length of each log. A node may have thousands of idle
// logs, so a slot starts with a base that seldom changes, and ends with the marks that have changed since.
type marker struct {
	file   *os.File
	number uint64
	quick  bool // see disk.quick

	all, recent marks
	base        []byte // room for the head, and all marks when recent was empty
	stale       int    // the number of slots that lack the base
	tearable    bool   // the last slot is longer than markAtomic
}

// openMarker atomically replaces the file "synced", and returns a marker that continues after the given sequence
// number. The marker keeps m.
func openMarker(dir string, m marks, number uint64) (*marker, error) {
	w := &marker{all: m, number: number + number%2} // a new file has only the first slot, so the next write is odd
	w.rebase()
	sealSlot(w.base, w.number)
	name := filepath.Join(dir, markName)
	content := bytes.Join(slices.Collect(slices.Chunk(w.base, markSlot)), make([]byte, markSlot))
	// A power loss may reset the file to this size, which must not cut off a later, longer version of the first slot.
	err := writeWhole(name, append(content, make([]byte, max(0, markAtomic-len(content)))...))
	if err == nil {
		w.file, err = os.OpenFile(name, os.O_RDWR, 0)
	}
	return w, err
}

func (w *marker) rebase() {
	w.base = w.all.append(make([]byte, markHead))
	w.recent = marks{}
	w.stale = 2
}

// write records the marks that have changed.
func (w *marker) write(changed marks) error {
	maps.Copy(w.all, changed)
	maps.Copy(w.recent, changed)
	if len(w.recent) > recentMax {
		w.rebase()
	}
	w.number++
	slot := w.recent.append(w.base)
	w.base = slot[:len(w.base)]
	sealSlot(slot, w.number)
	if len(slot) > markAtomic && !w.tearable { // this write can tear, so the other slot must be durable first
		if err := w.file.Sync(); err != nil {
			return err
		}
	}
	w.tearable = len(slot) > markAtomic
	if w.stale > 0 || len(w.base) < os.Getpagesize() {
		w.stale = max(w.stale-1, 0)
		return w.writeFrom(0, slot)
	}
	return errors.Join(w.writeFrom(len(w.base), slot), w.writeFrom(0, slot[:markHead]))
}

// writeFrom writes the bytes of the current slot from an offset on.
func (w *marker) writeFrom(at int, slot []byte) error {
	for at < len(slot) {
		stripe := at / markSlot
		offset := int64(at) + (int64(stripe)+int64(w.number%2))*markSlot
		n, err := writeAt(w.quick, w.file, slot[at:min(len(slot), (stripe+1)*markSlot)], offset)
		if err != nil {
			return err
		}
		at += n
	}
	return nil
}

// writeWhole writes a file atomically: it writes under a temporary name, syncs and renames.
func writeWhole(name string, content []byte) error {
	file, err := os.Create(name + tmpSuffix)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err == nil {
		err = file.Sync()
	}
	if e := file.Close(); err == nil {
		err = e
	}
	if err == nil {
		err = os.Rename(name+tmpSuffix, name)
	}
	return err
}
