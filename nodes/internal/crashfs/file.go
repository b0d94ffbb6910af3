package crashfs

import (
	"io"
	"maps"
	"math"
	"slices"
	"time"
)

// A file records how the data of a dirty file differs from what the disk holds.
type file struct {
	// Epochs are the batches of changes that are not yet durable, oldest first. All except the last are closed to
	// further changes.
	Epochs []*epoch
	// Failed holds the disk's version of each page that a failed fsync dropped, by page number.
	Failed map[int64][]byte
}

// An epoch is a batch of consecutive changes to a file. A truncation, fallocate or write-back closes the
// epoch. A closed epoch has a record in the journal, and becomes durable together with that record.
type epoch struct {
	Size  int64            // of the file before the epoch
	Pages map[int64][]byte // the previous contents of the changed pages below Size, by page number
	// Versions holds the contents that those pages had between two changes, oldest first. Strict mode keeps none.
	Versions map[int64][][]byte
	// Fresh has the written pages that had no block on the disk, each with the value of state.Changes at its first write.
	Fresh map[int64]uint64
	Ends  []fileEnd     // the sizes that appends gave the file, oldest first; Strict mode keeps none
	Since time.Duration // the time of the first change
	// WriteBack is zero unless [Disk.flushDelayed] has begun to write the epoch, at the time Since. The write-back ends
	// after the changes in the journal whose numbers are below WriteBack.
	WriteBack uint64
	// Rewritten is set if the file has been written since that write-back began. The epoch then stays open.
	Rewritten bool

	Closed bool
	// Resized is set if [Disk.split] has moved the unsynced writes to the next epoch. The pages in Pages from FreedFrom
	// on were then freed. Truncated is set if all later pages were freed too.
	Resized, Truncated bool
	FreedFrom          int64

	syncing  bool   // an fsync has begun, so the next change starts a new epoch
	keptSize bool   // a truncation to the file's own size closes the epoch, and fdatasync does not wait for its record
	closedBy uint64 // the number of the epoch's change in the journal
}

// A fileEnd is a size that a file had, and the value of state.Changes when the file reached that size.
type fileEnd struct {
	Size    int64
	Changes uint64
}

// maxVersions limits the length of each list in epoch.Versions.
const maxVersions = 8

// open returns the batch of unsynced changes ([epoch]) that new changes are added to, or nil if there is none.
func (f *file) open() *epoch {
	if f == nil || len(f.Epochs) == 0 || f.Epochs[len(f.Epochs)-1].Closed {
		return nil
	}
	return f.Epochs[len(f.Epochs)-1]
}

// Dirty reports whether a power loss could change the file's data.
func (d *Disk) Dirty(ino Inode) bool { return d.state.Files[ino] != nil }

// Write writes to a file.
func (d *Disk) Write(ino Inode, data []byte, offset int64) (int, error) {
	if err := d.WillChange(ino, offset, offset+int64(len(data))); err != nil {
		return 0, err
	}
	return d.store.Contents(ino).WriteAt(data, offset)
}

// WillChange must be called before the caller writes the bytes from..to of a file directly.
func (d *Disk) WillChange(ino Inode, from, to int64) error {
	e, err := d.openEpoch(ino)
	if err != nil || from >= to {
		return err
	}
	size, err := d.store.Contents(ino).Size()
	if err != nil {
		return err
	}
	e.Rewritten = true
	d.editBlocks(ino, func(b *blocks) {
		for n := from / PageSize; n < pagesIn(to); n++ {
			if n >= pagesIn(size) || b.Holes.has(n) {
				e.Fresh[n] = d.state.Changes
			}
		}
		b.Holes.add(pagesIn(size), from/PageSize)
		b.Holes.remove(from/PageSize, pagesIn(to))
	})
	if d.mode == Ext4 && to > size {
		e.Ends = append(e.Ends, fileEnd{to, d.state.Changes})
	}
	if d.mode == Strict && from >= e.Size && d.state.Files[ino].Failed[from/PageSize] == nil {
		return nil
	}
	return d.savePages(ino, e, allPages(from/PageSize*PageSize, min(to, e.Size)))
}

// openEpoch returns the epoch that the next change to a file belongs to.
func (d *Disk) openEpoch(ino Inode) (*epoch, error) {
	if e := d.state.Files[ino].open(); e != nil && e.syncing {
		if err := d.flush(ino, d.state.Now); err != nil {
			return nil, err
		}
	}
	f := d.state.Files[ino]
	if f == nil {
		f = &file{}
	}
	e := f.open()
	if e == nil {
		size, err := d.store.Contents(ino).Size()
		if err != nil {
			return nil, err
		}
		e = &epoch{Size: size, Since: d.state.Now}
		f.Epochs = append(f.Epochs, e)
		d.state.Files[ino] = f
	}
	if e.Pages == nil { // as in a new epoch; a snapshot may also omit any empty map
		e.Pages = map[int64][]byte{}
	}
	if e.Versions == nil {
		e.Versions = map[int64][][]byte{}
	}
	if e.Fresh == nil {
		e.Fresh = map[int64]uint64{}
	}
	return e, nil
}

// savePages keeps the contents of pages that are about to change. Each page must start below e.Size.
func (d *Disk) savePages(ino Inode, e *epoch, pages []int64) error {
	f, contents := d.state.Files[ino], d.store.Contents(ino)
	for _, n := range pages {
		old, failed := f.Failed[n]
		_, fresh := e.Fresh[n]
		switch {
		case failed:
			delete(f.Failed, n) // the page is dirty again, so the next fsync writes all of it
			e.Pages[n] = old
		case e.Pages[n] == nil:
			e.Pages[n] = make([]byte, min(PageSize, e.Size-n*PageSize))
			if err := readAt(contents, e.Pages[n], n*PageSize); err != nil {
				return err
			}
		case d.mode == Ext4 && !fresh && len(e.Versions[n]) < maxVersions:
			version := make([]byte, PageSize)
			if err := readAt(contents, version, n*PageSize); err != nil {
				return err
			}
			e.Versions[n] = append(e.Versions[n], version)
		}
	}
	return nil
}

// FlushesOnClose reports whether Closed would have an effect: ext4 may start write-back when a program closes a file
// that it has truncated to zero.
func (d *Disk) FlushesOnClose(ino Inode) bool { return d.state.Blocks[ino].Emptied }

// Closed records that a program closed a file that it had opened for writing.
func (d *Disk) Closed(ino Inode) error {
	if !d.FlushesOnClose(ino) {
		return nil
	}
	d.editBlocks(ino, func(b *blocks) { b.Emptied = false })
	return d.flushDelayed(ino, 0)
}

// flushDelayed is ext4's auto_da_alloc. It starts write-back only if a written page awaits delayed allocation, which an
// overwritten or preallocated page does not. The file's size is journaled at once, but a commit does not wait for the
// data. The caller is about to add the given number of changes to the journal.
func (d *Disk) flushDelayed(ino Inode, changes uint64) error {
	e, delayed := d.state.Files[ino].open(), false
	if e == nil {
		return nil
	}
	for n := range e.Fresh {
		delayed = delayed || !d.state.Blocks[ino].Reserved.has(n)
	}
	if !delayed {
		return nil
	}
	e, err := d.openEpoch(ino)
	if err != nil {
		return err
	}
	size, err := d.store.Contents(ino).Size()
	if err != nil {
		return err
	}
	next, err := d.split(ino, e, size, size, 0, 0)
	if err != nil {
		return err
	}
	clear(next.Fresh)
	next.Rewritten = false
	next.Since, next.WriteBack, d.state.WritingBack = d.state.Now, d.state.Changes+1+changes, true
	return d.journalResize(ino, e, next)
}

// finishWriteBack closes each epoch whose write-back began at least WriteBackTime ago.
func (d *Disk) finishWriteBack() error {
	s := &d.state
	if !s.WritingBack {
		return nil
	}
	s.WritingBack = false
	for _, ino := range slices.Sorted(maps.Keys(s.Files)) {
		switch e := s.Files[ino].open(); {
		case e == nil || e.WriteBack == 0 || e.Rewritten:
		case s.Now-e.Since < WriteBackTime:
			s.WritingBack = true
		default:
			if err := d.flush(ino, e.Since); err != nil {
				return err
			}
		}
	}
	return nil
}

// flush closes a file's current batch of unsynced changes, if there is one. The next commit makes the batch durable.
func (d *Disk) flush(ino Inode, at time.Duration) error {
	if e := d.state.Files[ino].open(); e != nil {
		return d.closeEpoch(ino, e, at)
	}
	return nil
}

// closeEpoch adds the record of an epoch to the journal.
func (d *Disk) closeEpoch(ino Inode, e *epoch, at time.Duration) error {
	e.Closed, e.closedBy = true, d.state.Changes
	layout := e.Resized && !e.keptSize || e.WriteBack > 0 || len(e.Fresh)+len(e.Ends) > 0
	return d.addAt(change{Inode: ino, Layout: layout, Bytes: int64(len(e.Pages)) * PageSize}, at)
}

// FailSync records an fsync that returns EIO. As on Linux, the file's dirty pages are marked clean without being
// written. Programs still read the new data, but no later fsync writes a page unless the page changes again. The file's
// size becomes durable.
func (d *Disk) FailSync(ino Inode) error {
	f := d.state.Files[ino]
	e := f.open()
	if e == nil {
		return nil
	}
	contents := d.store.Contents(ino)
	size, err := contents.Size()
	if err != nil {
		return err
	}
	if f.Failed == nil {
		f.Failed = map[int64][]byte{}
	}
	for n, old := range e.Pages {
		f.Failed[n] = old
	}
	for _, n := range dataPages(contents, e.Size, size) {
		page := zeroPage[:min(PageSize, size-n*PageSize)]
		if n*PageSize < e.Size { // the page in which the append starts
			page = slices.Clone(page)
			if old := f.Failed[n]; old != nil {
				copy(page, old)
			} else if err := readAt(contents, page[:e.Size-n*PageSize], n*PageSize); err != nil {
				return err
			}
		}
		f.Failed[n] = page
	}
	f.Epochs = f.Epochs[:len(f.Epochs)-1]
	d.dropEpochs(ino, 0)
	return nil
}

// Forget discards the Disk's record of a file that has no directory entry left and has been passed to Store.Release.
func (d *Disk) Forget(ino Inode) {
	s := &d.state
	if f := s.Files[ino]; f != nil && len(f.Epochs) > 0 && f.Epochs[0].Closed {
		s.Journal = slices.DeleteFunc(s.Journal, func(c change) bool {
			if c.resolves(ino) {
				s.Bytes -= c.Bytes
			}
			return c.resolves(ino)
		})
	}
	delete(s.Files, ino)
	delete(s.Blocks, ino)
}

const allEpochs = math.MaxInt

// dropEpochs records that the file's n oldest batches of changes are durable.
func (d *Disk) dropEpochs(ino Inode, n int) {
	f := d.state.Files[ino]
	if f == nil {
		return
	}
	f.Epochs = slices.Delete(f.Epochs, 0, min(n, len(f.Epochs)))
	if len(f.Epochs) == 0 && len(f.Failed) == 0 {
		delete(d.state.Files, ino)
	}
}

// allPages returns the numbers of the pages that overlap the bytes from..to.
func allPages(from, to int64) (pages []int64) {
	for n := from / PageSize; from < to && n*PageSize < to; n++ {
		pages = append(pages, n)
	}
	return pages
}

// dataPages is like [allPages], but omits the holes of a [Sparse] file.
func dataPages(contents Contents, from, to int64) []int64 {
	if sparse, ok := contents.(Sparse); ok {
		return sparse.DataPages(from, to)
	}
	return allPages(from, to)
}

// readAt reads into buf until buf is full or the file ends.
func readAt(r io.ReaderAt, buf []byte, offset int64) error {
	if _, err := r.ReadAt(buf, offset); err != io.EOF {
		return err
	}
	return nil
}
