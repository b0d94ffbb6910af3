package crashfs

import (
	"io"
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
	// Emptied is set from a truncation to zero until the next close.
	Emptied bool
}

// An epoch is a batch of consecutive changes to a file. A truncation or the start of write-back closes the epoch. A
// closed epoch has a record in the journal, and becomes durable together with that record.
type epoch struct {
	Size    int64            // of the file before the epoch
	Pages   map[int64][]byte // the previous contents of the changed pages below Size, by page number
	Since   time.Duration    // the time of the first change
	Changes uint64           // the value of state.Changes at the latest write
	Closed  bool
	Shrunk  bool // a truncation closed the epoch

	syncing  bool   // an fsync has begun, so the next change starts a new epoch
	closedBy uint64 // the number of the epoch's change in the journal
}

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

// WillChange must be called before the caller changes the bytes from..to of a file directly, as for fallocate. The
// change may extend the file, but must not shrink it.
func (d *Disk) WillChange(ino Inode, from, to int64) error { return d.save(ino, from, to, false) }

// Punch records that the bytes from..to of a file become a hole, and calls the function discard to make the hole.
func (d *Disk) Punch(ino Inode, from, to int64, discard func()) error {
	if err := d.save(ino, from, to, true); err != nil {
		return err
	}
	discard()
	return d.flush(ino, d.state.Now)
}

// save keeps the previous contents of the bytes from..to. If the change only discards data, holes need not be kept.
func (d *Disk) save(ino Inode, from, to int64, discards bool) error {
	if e := d.state.Files[ino].open(); e != nil && e.syncing {
		if err := d.flush(ino, d.state.Now); err != nil {
			return err
		}
	}
	contents := d.store.Contents(ino)
	f := d.state.Files[ino]
	if f == nil {
		f = &file{}
	}
	e := f.open()
	if e == nil {
		size, err := contents.Size()
		if err != nil {
			return err
		}
		e = &epoch{Size: size, Since: d.state.Now}
		f.Epochs = append(f.Epochs, e)
		d.state.Files[ino] = f
	}
	e.Changes = d.state.Changes
	if from >= to {
		return nil
	}
	start, end := from/PageSize*PageSize, min(to, e.Size)
	var pages []int64
	if discards {
		pages = dataPages(contents, start, end)
		for n := range f.Failed {
			if start <= n*PageSize && n*PageSize < end {
				pages = append(pages, n)
			}
		}
	} else {
		pages = allPages(start, end)
	}
	for _, n := range pages {
		old, failed := f.Failed[n]
		if e.Pages[n] != nil || !failed && from >= e.Size {
			continue
		}
		if !failed {
			old = make([]byte, min(PageSize, e.Size-n*PageSize))
			if err := readAt(contents, old, n*PageSize); err != nil {
				return err
			}
		}
		delete(f.Failed, n) // the page is dirty again, so the next fsync writes all of it
		if e.Pages == nil {
			e.Pages = map[int64][]byte{}
		}
		e.Pages[n] = old
	}
	return nil
}

// Truncate sets the size of a file.
func (d *Disk) Truncate(ino Inode, size int64) error {
	contents := d.store.Contents(ino)
	old, err := contents.Size()
	if err != nil || size == old {
		return err
	}
	if err := d.save(ino, size, old, true); err != nil {
		return err
	}
	if err := contents.Truncate(size); err != nil || size > old {
		return err
	}
	f := d.state.Files[ino]
	f.open().Shrunk = true
	f.Emptied = f.Emptied || size == 0
	return d.flush(ino, d.state.Now)
}

// FlushesOnClose reports whether Closed would have an effect: ext4 starts write-back when a program closes a file that
// it has truncated to zero.
func (d *Disk) FlushesOnClose(ino Inode) bool {
	return d.mode == Ext4 && d.Dirty(ino) && d.state.Files[ino].Emptied
}

// Closed records that a program closed a file that it had opened for writing.
func (d *Disk) Closed(ino Inode) error {
	if !d.FlushesOnClose(ino) {
		return nil
	}
	d.state.Files[ino].Emptied = false
	return d.flush(ino, d.state.Now)
}

// flush starts the write-back of a file. It closes the current batch of unsynced changes, if there is one, and adds a
// record for the batch to the journal.
func (d *Disk) flush(ino Inode, at time.Duration) error {
	e := d.state.Files[ino].open()
	if e == nil {
		return nil
	}
	e.Closed, e.closedBy = true, d.state.Changes
	return d.addAt(change{Inode: ino, Bytes: int64(len(e.Pages)) * PageSize}, at)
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
	zeros := make([]byte, PageSize) // shared by the appended pages
	for _, n := range dataPages(contents, e.Size, size) {
		page := zeros[:min(PageSize, size-n*PageSize)]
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
}

// grown reports whether the current batch of unsynced changes has made the file longer.
func (d *Disk) grown(ino Inode) (bool, error) {
	e := d.state.Files[ino].open()
	if e == nil {
		return false, nil
	}
	size, err := d.store.Contents(ino).Size()
	return size > e.Size, err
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
