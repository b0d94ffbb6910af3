package crashfs

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// loseData undoes a file's unsynced changes. If random is not nil, parts of the oldest batch of changes survive.
// loseData returns a description of the loss, which is empty if the file is unchanged.
func (d *Disk) loseData(ino Inode, random *rand.Rand) (string, error) {
	f := d.state.Files[ino]
	t := tear{Contents: d.store.Contents(ino)}
	before := t.size()
	for n, old := range f.Failed {
		t.write(old, n*PageSize)
	}
	for i, e := range slices.Backward(f.Epochs) {
		if i > 0 || e.Shrunk || random == nil {
			t.undo(e)
			continue
		}
		t.overwrites(e, random)
		// ext4 journals the new size after all earlier changes, so the size is lost if one of them is.
		if journal := d.state.Journal; d.mode == Ext4 && len(journal) > 0 && journal[0].Number < e.Changes {
			t.truncate(e.Size)
		} else {
			t.appended(e.Size, d.mode, random)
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

// overwrites keeps or reverts each overwritten page, or some of its sectors.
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

// appended damages the data beyond the file's durable size. A prefix of that data survives. The file either ends after
// the prefix, or is longer because its new size reached the disk before the rest of the data.
func (t *tear) appended(from int64, mode Mode, random *rand.Rand) {
	to := t.size()
	if to <= from {
		return
	}
	intact := from + random.Int64N(to-from+1)
	switch outcome := random.IntN(4); {
	case outcome < 2:
		t.truncate(intact)
	case mode == Ext4 || outcome == 2:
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
