package host

import (
	"encoding/binary"
	"fmt"
	"os"
	"syscall"
)

// Snapshot implements nodes.Log. It writes a new generation (file) of the log, which gets its final name once it is
// complete.
func (l *log) Snapshot(upTo uint64, data []byte) {
	d := l.d
	d.limit()
	if upTo+1 < l.first {
		panic(fmt.Sprintf("cannot snapshot log %s up to record %d: an earlier snapshot already covers record %d",
			l.stem, upTo, l.first-1))
	}
	l.discardDraft()
	l.markDirty()
	d.flush() // all logs, so that a kill keeps the earlier writes
	if d.err != nil {
		return
	}
	d.fail("snapshot", l.replace(upTo, data))
}

func (l *log) replace(upTo uint64, data []byte) error {
	if len(data) > dataSizeMax {
		return fmt.Errorf("a snapshot of %d bytes is too large", len(data))
	}
	if l.d.faults.Full {
		return syscall.ENOSPC
	}
	gone := int(min(upTo+1-l.first, uint64(len(l.frames))))
	head := appendFrame(nil, l.salt, 's', upTo, data)
	rest, err := l.tail(gone)
	if err != nil {
		return err
	}
	name := logName(l.d.dir, l.stem, l.gen+1)
	file, err := os.OpenFile(name+tmpSuffix, os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o666)
	if err != nil {
		return err
	}
	_, err = file.Write(append(head, rest...))
	if err == nil {
		err = os.Rename(name+tmpSuffix, name)
	}
	if err != nil {
		file.Close()
		return err
	}
	at := int64(frameSize + len(data))
	frames := make([]int64, 0, len(l.frames)-gone)
	for len(rest) > 0 {
		frames = append(frames, at)
		n := frameSize + int(binary.LittleEndian.Uint32(rest))
		at, rest = at+int64(n), rest[n:]
	}
	l.advance(file, at, upTo, frames)
	return nil
}

// advance makes file the log's next generation. Its snapshot replaces the records up to upTo.
func (l *log) advance(file *os.File, size int64, upTo uint64, frames []int64) {
	l.old = append(l.old, generation{l.file, logName(l.d.dir, l.stem, l.gen)})
	l.gen++
	l.file, l.size = file, size
	l.first, l.frames = upTo+1, frames
	l.bad = -1
	l.fresh = true
}

// ReadSnapshot returns a part of the log's snapshot. It does not verify the checksum.
func (l *log) ReadSnapshot(offset, size int) []byte {
	l.d.limit()
	from := frameSize + int64(offset)
	part, err := l.read(from, from+int64(size))
	l.d.fail("read a snapshot", err)
	return part
}

// tail returns the encoded frames of the records, starting at the given index. In a damaged log, some of them may lie
// before the damage, and others may have been appended after it.
func (l *log) tail(gone int) ([]byte, error) {
	rest := l.frames[gone:]
	behind := 0
	for behind < len(rest) && rest[behind] < l.bad {
		behind++
	}
	var frames []byte
	if behind > 0 {
		before, err := l.read(rest[0], l.bad)
		if err != nil {
			return nil, err
		}
		frames, rest = before, rest[behind:]
	}
	if len(rest) == 0 {
		return frames, nil
	}
	after, err := l.read(rest[0], l.size)
	return append(frames, after...), err
}
