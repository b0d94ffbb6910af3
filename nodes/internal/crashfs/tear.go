package crashfs

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
)

// loseData undoes a file's unsynced changes. If random is not nil, parts of the changes survive.
// loseData returns a description of the loss, which is empty if the file is unchanged.
func (d *Disk) loseData(ino Inode, random *rand.Rand) (string, error) {
	f := d.state.Files[ino]
	t := tear{Contents: d.store.Contents(ino)}
	before := t.size()
	for n, old := range f.Failed {
		t.write(old, n*PageSize)
	}
	if d.mode == Ext4 && len(f.Epochs) > 0 {
		d.loseOnExt4(ino, &t, random)
	} else {
		for i, e := range slices.Backward(f.Epochs) {
			if i > 0 || e.Resized || random == nil {
				t.undo(e)
			} else {
				t.overwrites(e, random)
				t.appended(e.Size, random)
			}
		}
	}
	var what []string
	if after := t.size(); after != before {
		what = append(what, fmt.Sprintf("size reset from %d to %d bytes", before, after))
	}
	for _, part := range []struct {
		label string
		count int64
	}{
		{"overwritten pages reverted or torn", t.reverted},
		{"appended bytes that are zeros", t.zeros},
		{"appended bytes that are garbage", t.garbage},
		{"pages dropped by a failed fsync", int64(len(f.Failed))},
	} {
		if part.count > 0 {
			what = append(what, fmt.Sprintf("%s: %d", part.label, part.count))
		}
	}
	return strings.Join(what, "; "), t.err
}

// loseOnExt4 leaves each sector of a file with contents that the sector once had, and the file with a size that ext4
// could have journaled.
func (d *Disk) loseOnExt4(ino Inode, t *tear, random *rand.Rand) {
	// ext4 journals a size or a block after all earlier changes, so either is lost if one of those changes is.
	committed := uint64(math.MaxUint64)
	if journal := d.state.Journal; len(journal) > 0 {
		committed = journal[0].Number
	}
	epochs := d.state.Files[ino].Epochs
	oldest, lastPageTorn := epochs[0], false
	lastPage := t.page(oldest.Size / PageSize)
	for i, e := range slices.Backward(epochs) {
		if i > 0 && !e.Resized {
			t.truncate(pagesIn(e.Size) * PageSize)
		}
		if e.Truncated {
			t.truncate(e.FreedFrom * PageSize)
		}
		for _, n := range slices.Sorted(maps.Keys(e.Pages)) {
			before, length := t.page(n), len(e.Pages[n])
			written, fresh := e.Fresh[n]
			if random == nil || fresh && written > committed {
				t.write(padded(e.Pages[n], PageSize), n*PageSize)
			} else if !t.tearPage(e, n, random) {
				continue
			}
			if !bytes.Equal(before[:length], t.page(n)[:length]) {
				t.reverted++
			}
			lastPageTorn = lastPageTorn || i == 0 && n == oldest.Size/PageSize
			if fresh {
				d.editBlocks(ino, func(b *blocks) { b.Holes.add(n, n+1) })
			}
		}
	}
	size := oldest.Size
	if random != nil {
		size = journaledSize(oldest, committed, random)
	}
	if lastPageTorn {
		torn := t.page(oldest.Size / PageSize)
		for at := oldest.Size; at < min(size, pagesIn(oldest.Size)*PageSize); at++ {
			if torn[at%PageSize] != lastPage[at%PageSize] {
				t.zeros++
			}
		}
	}
	// The pages that the appends added keep a prefix of their sectors.
	if intact := pagesIn(oldest.Size) * PageSize; intact < size {
		switch {
		case lastPageTorn:
		case random.IntN(2) == 0:
			intact = size
		default:
			intact += random.Int64N(size-intact) / SectorSize * SectorSize
		}
		t.truncate(intact)
		t.zeros += size - intact
	}
	t.truncate(size)
	d.editBlocks(ino, func(b *blocks) { b.Reserved.remove(pagesIn(size), math.MaxInt64) })
}

// journaledSize returns a random size for a file whose oldest epoch is e: the size before or after one of the appends
// that precede the change with the number committed, or a page boundary in between.
func journaledSize(e *epoch, committed uint64, random *rand.Rand) int64 {
	sizes := []int64{e.Size}
	for _, end := range e.Ends {
		if end.Changes <= committed {
			sizes = append(sizes, end.Size)
		}
	}
	switch largest := slices.Max(sizes); random.IntN(4) {
	case 0:
		return max(e.Size, (e.Size+random.Int64N(largest-e.Size+1))/PageSize*PageSize)
	case 1:
		return sizes[random.IntN(len(sizes))]
	default:
		return largest
	}
}

// tearPage leaves page n with one of its versions, or with sectors of two consecutive versions. It reports whether any
// sector was reverted.
func (t *tear) tearPage(e *epoch, n int64, random *rand.Rand) (reverted bool) {
	versions := append([][]byte{e.Pages[n]}, e.Versions[n]...)
	if !e.Resized || n < e.FreedFrom {
		if random.IntN(3) == 0 {
			return false
		}
		versions = append(versions, nil) // stands for the present contents
	} else {
		versions = append(versions, versions[len(versions)-1])
	}
	i := random.IntN(len(versions) - 1)
	older, newer := padded(versions[i], PageSize), versions[i+1]
	whole := random.IntN(2) == 0
	for at := 0; at < PageSize; at += SectorSize {
		offset := n*PageSize + int64(at)
		switch {
		case whole || random.IntN(2) == 0:
			t.write(older[at:at+SectorSize], offset)
			reverted = true
			whole = whole || offset+SectorSize > e.Size // only a prefix of an append survives
		case newer != nil:
			t.write(padded(newer, PageSize)[at:at+SectorSize], offset)
			reverted = true
		}
	}
	return reverted
}

// A tear applies a power loss to one file. It stops at the first error.
type tear struct {
	Contents
	err error

	reverted       int64 // pages
	zeros, garbage int64 // bytes
}

func (t *tear) size() (size int64) {
	if t.err == nil {
		size, t.err = t.Size()
	}
	return size
}

// page returns page n, with zeros after the end of the file.
func (t *tear) page(n int64) []byte {
	page := make([]byte, PageSize)
	if t.err == nil {
		t.err = readAt(t, page, n*PageSize)
	}
	return page
}

func (t *tear) write(data []byte, offset int64) {
	if t.err == nil {
		_, t.err = t.WriteAt(data, offset)
	}
}

func (t *tear) truncate(size int64) {
	if t.err == nil {
		t.err = t.Truncate(size)
	}
}

// undo reverts one batch of changes to the file.
func (t *tear) undo(e *epoch) {
	t.truncate(e.Size)
	for n, old := range e.Pages {
		t.write(old, n*PageSize)
	}
	t.reverted += int64(len(e.Pages))
}

// overwrites keeps or reverts each overwritten page, or some of its sectors, in Strict mode.
func (t *tear) overwrites(e *epoch, random *rand.Rand) {
	for _, n := range slices.Sorted(maps.Keys(e.Pages)) {
		outcome := random.IntN(4)
		if outcome == 0 {
			continue
		}
		t.reverted++
		offset := n * PageSize
		for sector := range slices.Chunk(e.Pages[n], SectorSize) {
			if outcome > 1 || random.IntN(2) == 0 {
				t.write(sector, offset)
			}
			offset += SectorSize
		}
	}
}

// appended damages the data beyond the file's durable size, in Strict mode. A prefix of that data survives. The file
// either ends after the prefix, or is longer because its new size reached the disk before the rest of the data.
func (t *tear) appended(from int64, random *rand.Rand) {
	to := t.size()
	if to <= from {
		return
	}
	intact := from + random.Int64N(to-from+1)
	switch outcome := random.IntN(4); {
	case outcome < 2:
		t.truncate(intact)
	case outcome == 2:
		t.truncate(intact)
		t.truncate(to)
		t.zeros += to - intact
	default:
		t.scramble(intact, to, random)
	}
}

// scramble leaves garbage in the first written sector of a range, and data, zeros or garbage in each later one.
// Sectors that hold only zeros stay as they are, because a hole or preallocated space never exposes old blocks.
func (t *tear) scramble(from, to int64, random *rand.Rand) {
	for _, n := range dataPages(t.Contents, from, to) {
		t.scramblePage(max(from, n*PageSize), min(to, (n+1)*PageSize), random)
	}
}

func (t *tear) scramblePage(from, to int64, random *rand.Rand) {
	buf := make([]byte, SectorSize)
	for at := from; at < to && t.err == nil; at += SectorSize - at%SectorSize {
		sector := buf[:min(SectorSize-at%SectorSize, to-at)]
		if t.err = readAt(t, sector, at); slices.Max(sector) == 0 {
			continue
		}
		switch outcome := random.IntN(3); {
		case outcome == 0 || t.garbage == 0:
			for i := range sector {
				sector[i] = byte(random.Uint32())
			}
			t.garbage += int64(len(sector))
		case outcome == 1:
			clear(sector)
			t.zeros += int64(len(sector))
		}
		t.write(sector, at)
	}
}
