package crashfs

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
)

// ErrUnsuitable is the error of a Corruption that would not change a file at the given offset. The caller should try
// another offset.
var ErrUnsuitable = errors.New("the fault would not change the file at this offset")

// A Corruption is a way in which a disk damages stored data.
type Corruption func(f Contents, at, size int64, random *rand.Rand) (description string, err error)

// CorruptionNamed returns the corruption "bit-flip", "torn", "truncate" or "misdirect", or nil for any other name.
func CorruptionNamed(name string) Corruption {
	return map[string]Corruption{
		"bit-flip": flipBit, "torn": zeroRestOfPage, "truncate": cutOff, "misdirect": misdirect,
	}[name]
}

// Apply damages a file at an offset, and describes the damage. It returns ErrUnsuitable if the sector at the offset holds
// only zeros, as preallocated space does.
func (c Corruption) Apply(f Contents, at int64, random *rand.Rand) (description string, err error) {
	size, err := f.Size()
	if err != nil {
		return "", err
	}
	sector := make([]byte, SectorSize)
	if err := readAt(f, sector, at/SectorSize*SectorSize); err != nil {
		return "", err
	}
	if at >= size || slices.Max(sector) == 0 {
		return "", ErrUnsuitable
	}
	return c(f, at, size, random)
}

func flipBit(f Contents, at, _ int64, random *rand.Rand) (string, error) {
	b := make([]byte, 1)
	if err := readAt(f, b, at); err != nil {
		return "", err
	}
	bit := random.IntN(8)
	b[0] ^= 1 << bit
	_, err := f.WriteAt(b, at)
	return fmt.Sprintf("bit %d of byte %d has flipped", bit, at), err
}

func zeroRestOfPage(f Contents, at, size int64, _ *rand.Rand) (string, error) {
	from, to := at/SectorSize*SectorSize, min(size, (at/PageSize+1)*PageSize)
	_, err := f.WriteAt(make([]byte, to-from), from)
	return fmt.Sprintf("bytes %d to %d were zeroed, as by a torn write", from, to), err
}

func cutOff(f Contents, at, size int64, _ *rand.Rand) (string, error) {
	return fmt.Sprintf("truncated to %d bytes from %d", at, size), f.Truncate(at)
}

// misdirect overwrites the page at the offset with another page of the file.
func misdirect(f Contents, at, size int64, random *rand.Rand) (string, error) {
	pages := (size + PageSize - 1) / PageSize
	to, from := at/PageSize*PageSize, random.Int64N(pages)*PageSize
	if from == to {
		from = (to + PageSize) % (pages * PageSize)
	}
	if from == to {
		return "", ErrUnsuitable
	}
	data := make([]byte, min(PageSize, size-from, size-to))
	if err := readAt(f, data, from); err != nil {
		return "", err
	}
	_, err := f.WriteAt(data, to)
	return fmt.Sprintf("the data for offset %d was written at offset %d", from, to), err
}
