package crashfs

import (
	"errors"
	"math"
	"slices"
)

// This file implements the calls that change a file's size or blocks without writing data. Each call has a record in
// the journal. The record does not make earlier writes durable.

// Truncate sets the size of a file. Report O_TRUNC only for a file that already existed.
func (d *Disk) Truncate(ino Inode, size int64) error {
	contents := d.store.Contents(ino)
	old, err := contents.Size()
	if err != nil || size == old && d.mode == Strict {
		return err
	}
	e, err := d.openEpoch(ino)
	if err != nil {
		return err
	}
	if size > old { // first, because it may fail
		if err := contents.Truncate(size); err != nil {
			return err
		}
	}
	d.editBlocks(ino, func(b *blocks) {
		if b.Holes.add(pagesIn(old), pagesIn(size)); size <= old {
			b.Holes.remove(pagesIn(size), math.MaxInt64)
			b.Reserved.remove(pagesIn(size), math.MaxInt64)
		}
		b.Emptied = b.Emptied || size == 0 && d.mode == Ext4
	})
	if size > old && d.mode == Strict {
		return nil
	}
	end := max(size, old)
	if size == old && size%PageSize != 0 { // ext4 still clears the rest of the last page, and writes that page
		end++
	}
	next, err := d.split(ino, e, old, size, size, end)
	if err != nil {
		return err
	}
	e.Truncated, e.keptSize, next.Ends = true, size == old, nil
	return errors.Join(contents.Truncate(size), d.journalResize(ino, e, next))
}

// Allocate reserves blocks for the bytes from..to of a file, as fallocate does. Unless keepSize is set, it extends the
// file to include those bytes.
func (d *Disk) Allocate(ino Inode, from, to int64, keepSize bool) error {
	contents := d.store.Contents(ino)
	old, err := contents.Size()
	if err != nil {
		return err
	}
	atLeast := to
	if keepSize {
		atLeast = 0
	}
	if d.mode == Strict {
		return d.Truncate(ino, max(old, atLeast))
	}
	e, err := d.openEpoch(ino)
	if err == nil && atLeast > old {
		err = contents.Truncate(atLeast)
	}
	if err != nil {
		return err
	}
	d.editBlocks(ino, func(b *blocks) {
		b.Holes.add(pagesIn(old), pagesIn(atLeast))
		b.Reserved.add(from/PageSize, pagesIn(to))
	})
	next, err := d.split(ino, e, old, max(e.Size, atLeast), 0, 0)
	if err != nil {
		return err
	}
	return d.journalResize(ino, e, next)
}

// Punch records that the bytes from..to of a file become a hole, and calls the function discard to make the hole.
func (d *Disk) Punch(ino Inode, from, to int64, discard func() error) error {
	size, err := d.store.Contents(ino).Size()
	if err != nil {
		return err
	}
	if from >= size {
		return discard()
	}
	e, err := d.openEpoch(ino)
	if err != nil {
		return err
	}
	to = min(to, pagesIn(size)*PageSize)
	if d.mode == Strict {
		if err := d.savePages(ino, e, d.storedPages(ino, from, min(to, e.Size))); err != nil {
			return err
		}
		return discard()
	}
	// Only whole pages are freed. The rest of the range is overwritten with zeros.
	first, end := pagesIn(from), to/PageSize
	e.Rewritten = true
	for _, n := range slices.Compact([]int64{from / PageSize, (to - 1) / PageSize}) {
		if (n < first || n >= end) && n*PageSize < e.Size {
			if err := d.savePages(ino, e, []int64{n}); err != nil {
				return err
			}
		}
	}
	d.editBlocks(ino, func(b *blocks) {
		b.Holes.add(first, end)
		b.Reserved.remove(first, end)
	})
	if to := min(to, size); to > e.Size { // ext4 first journals a size that includes the hole
		e.Ends = append(e.Ends, fileEnd{to, d.state.Changes})
	}
	next, err := d.split(ino, e, size, e.Size, first*PageSize, end*PageSize)
	if err != nil {
		return err
	}
	return errors.Join(discard(), d.journalResize(ino, e, next))
}

// split prepares a change that journals the given size and discards the bytes from..to of a file that had old bytes.
// It leaves in the open epoch e only what is needed to undo that change, and returns an epoch with the writes that
// remain unsynced.
func (d *Disk) split(ino Inode, e *epoch, old, size, from, to int64) (*epoch, error) {
	if n := e.Size / PageSize; old > e.Size && n*PageSize < e.Size && e.Pages[n] == nil {
		if err := d.savePages(ino, e, []int64{n}); err != nil {
			return nil, err
		}
	}
	next := &epoch{
		Size: size, Since: e.Since, WriteBack: e.WriteBack, Rewritten: e.Rewritten,
		Pages: map[int64][]byte{}, Versions: map[int64][][]byte{}, Fresh: map[int64]uint64{},
	}
	for _, end := range e.Ends {
		if end.Size > size {
			next.Ends = append(next.Ends, end)
		}
	}
	touched := func(n int64) bool { return from < to && from/PageSize <= n && n*PageSize < to }
	freed := func(n int64) bool { return touched(n) && from <= n*PageSize }
	fit := func(page []byte, n int64) []byte { return padded(page, int(min(PageSize, size-n*PageSize))) }
	for n, changes := range e.Fresh {
		if !freed(n) {
			if next.Fresh[n] = changes; n*PageSize < size {
				next.Pages[n] = fit(e.Pages[n], n)
			}
		}
	}
	for n, page := range e.Pages {
		switch {
		case !touched(n):
			next.Pages[n], next.Versions[n] = fit(page, n), e.Versions[n]
			delete(e.Pages, n)
			delete(e.Versions, n)
		case !freed(n) && d.mode == Strict: // ext4 writes the page at the new end before it commits a truncation
			next.Pages[n] = fit(page, n)
		}
	}
	e.Resized, e.FreedFrom = true, pagesIn(from)
	if from >= to {
		return next, nil
	}
	return next, d.savePages(ino, e, d.storedPages(ino, from, min(to, e.Size)))
}

// journalResize closes the epoch e after [Disk.split], and continues with the epoch next.
func (d *Disk) journalResize(ino Inode, e, next *epoch) error {
	if f := d.state.Files[ino]; len(next.Pages)+len(next.Fresh)+len(next.Ends) > 0 {
		f.Epochs = append(f.Epochs, next)
	}
	return d.closeEpoch(ino, e, d.state.Now)
}

// storedPages returns the numbers of the pages that overlap the bytes from..to and may have data on the disk.
func (d *Disk) storedPages(ino Inode, from, to int64) []int64 {
	from = from / PageSize * PageSize
	pages := dataPages(d.store.Contents(ino), from, to)
	for n := range d.state.Files[ino].Failed {
		if from <= n*PageSize && n*PageSize < to {
			pages = append(pages, n)
		}
	}
	slices.Sort(pages)
	return slices.Compact(pages)
}

// zeroPage is shared, and must not be changed.
var zeroPage = make([]byte, PageSize)

// padded returns a page that is cut or extended with zeros to the given length. The result must not be changed.
func padded(page []byte, length int) []byte {
	switch {
	case len(page) == 0:
		return zeroPage[:length]
	case len(page) >= length:
		return page[:length]
	}
	return slices.Concat(page, zeroPage[:length-len(page)])
}
