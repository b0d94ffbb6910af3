package host

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"os"
)

// verifyInlineMax is the size of the largest log that Verify reads on the event loop.
const verifyInlineMax = 4 << 20

// Verify returns an error if the log is damaged. A large log is read in a goroutine, and done is then false until a
// later call has the result.
func (l *log) Verify() (done bool, err error) {
	l.d.limit()
	if l.size <= verifyInlineMax || l.bad >= 0 || l.d.faults.IOError {
		l.verdict = nil
		_, _, _, err = l.Read()
		return true, err
	}
	if l.verdict == nil {
		l.flush()
		file, err := os.Open(l.name())
		if err != nil {
			return true, err
		}
		verdict, size := make(chan error, 1), l.size
		l.verdict = verdict
		go func() {
			defer file.Close()
			verdict <- verifyFrames(file, size, l.salt)
		}()
	}
	select {
	case err = <-l.verdict:
		l.verdict = nil
		return true, err
	default:
		return false, nil
	}
}

// verifyFrames checks the checksums and the numbers of the frames in the first size bytes of a file, in constant memory.
func verifyFrames(file *os.File, size int64, salt uint32) error {
	in, head := bufio.NewReaderSize(file, 1<<16), make([]byte, frameSize)
	for at, next := int64(0), uint64(1); at < size; next++ {
		_, err := io.ReadFull(in, head)
		length, number := int64(binary.LittleEndian.Uint32(head)), binary.LittleEndian.Uint64(head[9:])
		sum := crc32.Update(salt, castagnoli, head[8:])
		for left := length; left > 0 && err == nil; {
			var piece []byte
			piece, err = in.Peek(int(min(left, int64(in.Size()))))
			sum = crc32.Update(sum, castagnoli, piece)
			n, _ := in.Discard(len(piece)) // those bytes are buffered
			left -= int64(n)
		}
		if at == 0 && head[8] == 's' {
			next = number
		}
		if err != nil || number != next || sum != binary.LittleEndian.Uint32(head[4:]) {
			return fmt.Errorf("host: disk: %s at byte %d: %w", file.Name(), at, ErrDamaged)
		}
		at += frameSize + length
	}
	return nil
}
