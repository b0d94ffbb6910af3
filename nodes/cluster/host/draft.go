package host

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"sync/atomic"
	"syscall"

	"faultlab/nodes/internal/filelog"
)

var _ filelog.Log = (*log)(nil)

// draftSyncBytes is the most unsynced data in a draft. A file system may make the fsyncs of the logs wait for that data.
const draftSyncBytes = 4 << 20

// A draft is the next generation of a log, which a goroutine writes to a temporary file while the node continues. It
// holds a snapshot, and a copy of the records that the snapshot does not replace.
type draft struct {
	upTo      uint64
	discarded atomic.Bool
	awaited   atomic.Bool   // the node waits, so the goroutine no longer syncs
	done      chan struct{} // the goroutine owns the remaining fields until it closes this channel

	file   *os.File
	size   int64
	sum    uint32 // checksum of the snapshot's frame
	copied int64  // the offset in the current generation up to which records have been copied
	err    error
	crash  *Crash
}

// PrepareSnapshot starts to write a snapshot that will replace the records up to upTo. It calls write in another
// goroutine. The log does not change until CommitSnapshot, and another snapshot before then discards this one. The log
// must be undamaged, and upTo must be one of its records, or the last record of its snapshot.
func (l *log) PrepareSnapshot(upTo uint64, write func(io.Writer)) {
	l.d.limit()
	l.discardDraft()
	l.use()
	d := &draft{upTo: upTo, done: make(chan struct{}), copied: l.size}
	if kept := l.frames[upTo+1-l.first:]; len(kept) > 0 {
		d.copied = kept[0]
	}
	d.file, d.err = os.Create(logName(l.d.dir, l.stem, l.gen+1) + tmpSuffix)
	l.draft = d
	go d.run(l.salt, write, l.file)
}

func (d *draft) run(salt uint32, write func(io.Writer), current *os.File) {
	defer close(d.done)
	defer func() {
		if what := recover(); what != nil {
			d.crash = crashed(what)
		}
	}()
	head := appendFrame(nil, salt, 's', d.upTo, nil)
	_, _ = d.Write(head)
	d.sum = binary.LittleEndian.Uint32(head[4:])
	write(d)
	if d.size-frameSize > dataSizeMax {
		d.err = fmt.Errorf("a snapshot of %d bytes is too large", d.size-frameSize)
	}
	binary.LittleEndian.PutUint32(head, uint32(d.size-frameSize))
	binary.LittleEndian.PutUint32(head[4:], d.sum)
	_, err := d.file.WriteAt(head, 0)
	d.err = cmp.Or(d.err, err)
	for range 2 { // the second round copies the records that were appended during the first
		d.copyRecords(current)
	}
}

// Write appends to the file. It records an error in place of returning it.
func (d *draft) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0 && d.err == nil && !d.discarded.Load(); {
		piece := rest[:min(len(rest), draftSyncBytes-int(d.size%draftSyncBytes))]
		rest = rest[len(piece):]
		d.sum = crc32.Update(d.sum, castagnoli, piece)
		d.size += int64(len(piece))
		_, d.err = d.file.Write(piece)
		if d.err == nil && d.size%draftSyncBytes == 0 && !d.awaited.Load() {
			d.err = d.file.Sync()
		}
	}
	return len(p), nil
}

// copyRecords appends the bytes that the current generation has gained.
func (d *draft) copyRecords(current *os.File) {
	info, err := current.Stat()
	if err == nil && info.Size() > d.copied {
		_, err = io.Copy(d, io.NewSectionReader(current, d.copied, info.Size()-d.copied))
		d.copied = info.Size()
	}
	d.err = cmp.Or(d.err, err)
}

// SnapshotPrepared reports whether CommitSnapshot would return without waiting.
func (l *log) SnapshotPrepared() bool {
	select {
	case <-l.draft.done:
		return true
	default:
		return false
	}
}

// CommitSnapshot waits for the prepared snapshot, and then has the effect of Snapshot. It repeats a panic of the
// function that wrote the snapshot.
func (l *log) CommitSnapshot() {
	l.d.limit()
	l.draft.awaited.Store(true)
	<-l.draft.done
	if l.draft.crash != nil {
		panic(l.draft.crash)
	}
	l.markDirty()
	l.d.flush() // all logs, so that a kill keeps the earlier writes
	if l.d.err == nil {
		l.d.fail("snapshot", l.commitDraft())
	}
}

func (l *log) commitDraft() error {
	d := l.draft
	d.copyRecords(l.file)
	switch {
	case l.d.faults.Full:
		return syscall.ENOSPC
	case l.d.faults.IOError:
		return syscall.EIO
	case d.err != nil:
		return d.err
	}
	if err := os.Rename(d.file.Name(), logName(l.d.dir, l.stem, l.gen+1)); err != nil {
		return err
	}
	var frames []int64
	for _, at := range l.frames[d.upTo+1-l.first:] {
		frames = append(frames, at+d.size-l.size)
	}
	l.draft = nil
	l.advance(d.file, d.size, d.upTo, frames)
	return nil
}

// discardDraft stops the log's draft, if there is one, and deletes its file.
func (l *log) discardDraft() {
	d := l.draft
	if d == nil {
		return
	}
	l.draft = nil
	d.discarded.Store(true)
	<-d.done
	if d.file != nil {
		l.d.fail("discard a snapshot", generation{d.file, d.file.Name()}.remove())
	}
}
