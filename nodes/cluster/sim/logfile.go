package sim

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
)

// This file defines the format of a log on a real disk. All numbers are little-endian, and all checksums are CRC-32C.
//
//	file   = header, at most one snapshot, records
//	header = "lablog1\n"  synced uint64  checksum uint32 of the 16 bytes before it
//	frame  = length uint32 of data  checksum uint32 of all that follows  kind byte ('s' or 'r')  number uint64  data
//
// A snapshot's number is that of the last record that it replaces. Records follow without a gap, starting at 1 if there is no
// snapshot. synced, the sync mark, is the length of the file that a completed fsync is known to cover. A corrupt or truncated
// frame before the mark is damage to durable data. After the mark it is a torn tail, which the reader truncates.
//
// A writer appends frames, calls fsync, and then rewrites the header in place. After a crash the mark may thus be too low,
// but never too high. A snapshot is written to a new file, which is renamed over the old one at the next fsync.

const (
	logMagic    = "lablog1\n"
	headerSize  = 20
	frameSize   = 17 // without data
	dataSizeMax = 1 << 30
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// ErrDamaged is wrapped by errors about a log whose synced data cannot be read.
var ErrDamaged = errors.New("synced data is corrupt")

// A LogFile is the content of a log's file.
type LogFile struct {
	Snapshot []byte // nil if there is none
	First    uint64 // number of the first record after the snapshot
	Records  [][]byte
	Synced   int   // the number of records that are known to be durable
	Torn     int64 // bytes after the last whole frame, to be truncated
	Damaged  bool  // for WriteLog: synced data after these records was lost
}

// WriteLog writes a log in the format of this file. A negative l.Synced means that not even the snapshot is durable.
func WriteLog(w io.Writer, l LogFile) error {
	snapshot, synced := l.Snapshot != nil || l.First > 1, headerSize
	if snapshot && l.Synced >= 0 {
		synced += frameSize + len(l.Snapshot)
	}
	for _, r := range l.Records[:min(max(l.Synced, 0), len(l.Records))] {
		synced += frameSize + len(r)
	}
	if l.Damaged {
		synced++
	}
	out := bufio.NewWriter(w) // it keeps its first error for Flush
	head := binary.LittleEndian.AppendUint64([]byte(logMagic), uint64(synced))
	out.Write(binary.LittleEndian.AppendUint32(head, crc32.Checksum(head, castagnoli)))
	if snapshot {
		writeFrame(out, 's', l.First-1, l.Snapshot)
	}
	for i, r := range l.Records {
		writeFrame(out, 'r', l.First+uint64(i), r)
	}
	if err := out.Flush(); err != nil {
		return fmt.Errorf("log file: write: %w", err)
	}
	return nil
}

func writeFrame(out *bufio.Writer, kind byte, number uint64, data []byte) {
	head := binary.LittleEndian.AppendUint32(out.AvailableBuffer(), uint32(len(data)))
	head = binary.LittleEndian.AppendUint64(append(head, 0, 0, 0, 0, kind), number)
	binary.LittleEndian.PutUint32(head[4:], crc32.Update(crc32.Checksum(head[8:], castagnoli), castagnoli, data))
	out.Write(head)
	out.Write(data)
}

// ReadLog parses the bytes of a file. The result shares memory with file. An empty file is an empty log. If data before the
// sync mark is damaged, ReadLog returns the data before the damage, and an error that wraps ErrDamaged.
func ReadLog(file []byte) (LogFile, error) {
	l := LogFile{First: 1}
	if len(file) == 0 {
		return l, nil
	}
	if len(file) < headerSize || string(file[:8]) != logMagic ||
		crc32.Checksum(file[:16], castagnoli) != binary.LittleEndian.Uint32(file[16:]) {
		return l, fmt.Errorf("log file: header: %w", ErrDamaged)
	}
	mark := binary.LittleEndian.Uint64(file[8:])
	at := headerSize
	for at < len(file) {
		kind, number, data, ok := readFrame(file[at:])
		switch {
		case ok && kind == 's' && at == headerSize:
			l.Snapshot, l.First = data, number+1
		case ok && kind == 'r' && number == l.First+uint64(len(l.Records)):
			l.Records = append(l.Records, data)
		default:
			ok = false
		}
		if !ok {
			break
		}
		at += frameSize + len(data)
		if kind == 'r' && uint64(at) <= mark {
			l.Synced = len(l.Records)
		}
	}
	l.Torn = int64(len(file) - at)
	if uint64(at) < mark {
		return l, fmt.Errorf("log file: at byte %d of %d synced: %w", at, mark, ErrDamaged)
	}
	return l, nil
}

func readFrame(b []byte) (kind byte, number uint64, data []byte, ok bool) {
	if len(b) < frameSize {
		return 0, 0, nil, false
	}
	n := binary.LittleEndian.Uint32(b)
	if n > dataSizeMax || len(b)-frameSize < int(n) {
		return 0, 0, nil, false
	}
	b = b[: frameSize+int(n) : frameSize+int(n)]
	if crc32.Checksum(b[8:], castagnoli) != binary.LittleEndian.Uint32(b[4:]) {
		return 0, 0, nil, false
	}
	return b[8], binary.LittleEndian.Uint64(b[9:]), b[frameSize:], true
}
